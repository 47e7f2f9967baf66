/**
 * Reads the file of `backup --replace`, and checks its lines against the cluster. No error quotes a line,
 * because it may still have the secret.
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { type Entry, ProblemError, type ReplicatedLogClient, TrimmedError } from '../../client.ts';
import type { Replacements } from '../backup/replacements.ts';
import { parseJson } from '../sdk/events/codec.ts';
import { errorCode, isSystemError } from '../server/storage/disk.ts';
import { CommandError, EXIT, note } from './errors.ts';
import { InputLines } from './lines.ts';

/** All lines stay in memory during the backup. */
const FILE_BYTES_MAX = 256 * 1024 * 1024;
/** A text may grow up to the default of `MAX_MESSAGE_BYTES`. */
const TEXT_BYTES_MAX = 1024 * 1024;
const CONCURRENT_READS = 64;
/** Such a message has the lengths of its data, and a gateway ignores it if they are wrong. */
const GATEWAY_MESSAGE = /^streams\/\d+[ <|>]/;

/** @throws CommandError (65) for a file or a line that is unusable, also from `check` */
export async function readReplacements(
  file: string,
  client: ReplicatedLogClient,
): Promise<Replacements> {
  const edits = new Map<number, Entry>();
  // Of the lines, so that saving the file with other line ends does not change it.
  const digest = createHash('sha256');
  let number = 0;
  for await (const line of readLines(file)) {
    number += 1;
    if (line.trim() === '') continue;
    const edit = parseJson(line);
    if (!isEntry(edit)) {
      const form = 'a JSON object with a seq and a string as its message';
      throw reject(file, `line ${number} is not a line of read --json, which is ${form}`);
    }
    if (edits.has(edit.seq)) throw reject(file, `line ${number} repeats seq ${edit.seq}`);
    edits.set(edit.seq, edit);
    digest.update(`${line}\n`);
  }
  if (edits.size === 0) throw reject(file, 'has no lines');
  const check = (signal: AbortSignal) => checkEdits(file, edits, client, signal);
  return { edits, sha256: digest.digest('hex'), check };
}

async function* readLines(file: string): AsyncGenerator<string> {
  const lines = new InputLines();
  const stream = createReadStream(file);
  try {
    for await (const chunk of stream) {
      if (stream.bytesRead > FILE_BYTES_MAX) {
        const advice = 'keep only the edited lines, or replace them in several rounds';
        throw new CommandError(`has more than 256 MiB; ${advice}`, EXIT.badInput);
      }
      yield* lines.push(chunk);
    }
    yield* lines.end();
  } catch (error) {
    if (error instanceof CommandError) throw reject(file, error.message);
    throw isSystemError(error) ? reject(file, `cannot be read: ${errorCode(error)}`) : error;
  }
}

function isEntry(value: unknown): value is Entry {
  const { seq, message } = Object(value);
  return Number.isSafeInteger(seq) && seq >= 1 && typeof message === 'string';
}

async function checkEdits(
  file: string,
  edits: ReadonlyMap<number, Entry>,
  client: ReplicatedLogClient,
  outer: AbortSignal,
): Promise<void> {
  const counts = { changed: 0, unchanged: 0, trimmed: 0 };
  const failed = new AbortController();
  const signal = AbortSignal.any([outer, failed.signal]);
  // Neighbours are in one block of the node's disk.
  const queue = [...edits.values()].sort((a, b) => a.seq - b.seq).values();
  const checkRest = async () => {
    for (const edit of queue) {
      const stored = await client.get(edit.seq, { signal }).catch((error) => {
        if (error instanceof TrimmedError) return null;
        const isUnknown = error instanceof ProblemError && error.problem === 'not-found';
        throw isUnknown ? reject(file, `seq ${edit.seq} is not in the log`) : error;
      });
      const problem = findProblem(edit, stored);
      if (problem !== null) throw reject(file, `seq ${edit.seq} ${problem}`);
      if (stored === null) counts.trimmed += 1;
      else counts[stored.message === edit.message ? 'unchanged' : 'changed'] += 1;
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_READS }, checkRest)).finally(() =>
    failed.abort(),
  );
  const { changed, unchanged, trimmed } = counts;
  // A trimmed line does not show that the file was edited.
  if (changed === 0 && unchanged > 0)
    throw reject(file, 'changes no message; edit the texts, and save the file');
  note(`${file}: ${changed} changed, ${unchanged} unchanged, ${trimmed} trimmed`);
}

/**
 * Why the edit is rejected; null if it is valid.
 * @param stored null if the message is trimmed
 */
function findProblem(edit: Entry, stored: Entry | null): string | null {
  if (!edit.message.isWellFormed()) return 'has half of a surrogate pair';
  if (stored === null) return null;
  if (edit.time !== stored.time)
    return 'has another time than in the log; export it from this cluster, and edit only its message';
  if (!isDeepStrictEqual(edit.tags, stored.tags))
    return 'has other tags than in the log; only a trim removes a tag';
  if (edit.by !== stored.by)
    return 'has another writer (by) than in the log; edit only its message';
  if (GATEWAY_MESSAGE.test(stored.message) || GATEWAY_MESSAGE.test(edit.message))
    return 'is a message of a streams gateway, which cannot be edited; see docs/operate/remove-a-secret.md#streams';
  if (Buffer.byteLength(edit.message) > Math.max(TEXT_BYTES_MAX, Buffer.byteLength(stored.message)))
    return 'would be larger than 1 MiB, and than its old text';
  const before = parseStructure(stored.message);
  if (!before) return null;
  const after = parseStructure(edit.message);
  if (!after) return 'is JSON in the log, and must stay JSON; replace only the values in it';
  return isDeepStrictEqual(before.type, after.type) ? null : 'must keep the type in its JSON';
}

/** Parses a JSON object or array. Checks the first character first, because a failed parse is slow. */
function parseStructure(text: string): ReturnType<typeof parseJson> {
  return /^\s*[[{]/.test(text) ? parseJson(text) : undefined;
}

function reject(file: string, reason: string): CommandError {
  return new CommandError(`${file}: ${reason}`, EXIT.badInput);
}
