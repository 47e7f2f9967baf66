/**
 * The file through which a program snoozes its message or fails permanently. Exit codes and stdout cannot do that, because
 * existing programs use them freely. The file exists only if the program creates it, so other programs are not affected.
 */
import { randomUUID } from 'node:crypto';
import { accessSync, closeSync, constants, openSync, readSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, resolve } from 'node:path';
import { PermanentError, Snooze } from '../../../client.ts';
import { UNITS_MS } from '../../protocol/encoding/parse-time.js';
import { decodeText } from '../../server/wire/text.ts';
import { parseDuration } from '../duration.ts';

/** How much of the file is read. It is enough for the longest error of a dead letter. */
const BYTES_MAX = 4096;
/** How much of an invalid outcome its error quotes, in characters. */
const QUOTE_LENGTH_MAX = 60;
/** A snooze of more than 50 years is a Unix time that was written by mistake. */
const UNIX_TIME_MS_MIN = 50 * 365 * UNITS_MS.d;

/** A path for one run of the program. It is random, so that another user cannot create the file first. */
export function chooseOutcomePath(): string {
  // A container with a read-only file system can still write to /dev/shm.
  const directory = [tmpdir(), '/dev/shm'].find(isWritable) ?? tmpdir();
  return resolve(directory, `replicated-log-${randomUUID()}`);
}

function isWritable(directory: string): boolean {
  try {
    accessSync(directory, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** Reads and deletes the file. Returns what the handler must throw, or null if the exit code decides. */
export function takeOutcome(path: string): Error | null {
  let file: number | null = null;
  try {
    // Opening a FIFO would otherwise block the worker.
    file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    return parseOutcome(readText(file));
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    if (['ENOENT', 'ENOTDIR'].includes(code) || !isWritable(dirname(path))) return null;
    return new Error(`cannot read $REPLICATED_LOG_OUTCOME: ${message}`);
  } finally {
    if (file !== null) closeSync(file);
    removeOutcome(path);
  }
}

/** Reads the whole characters among the first `BYTES_MAX` bytes. */
function readText(file: number): string {
  const bytes = Buffer.alloc(BYTES_MAX + 1);
  let end = Math.min(readSync(file, bytes), BYTES_MAX);
  while (end > BYTES_MAX - 3 && isContinuationByte(bytes[end] as number)) end -= 1;
  return decodeText(bytes.subarray(0, end), (reason) => new Error(`the file ${reason}`));
}

function isContinuationByte(byte: number): boolean {
  return (byte & 0xc0) === 0x80;
}

function removeOutcome(path: string): void {
  try {
    unlinkSync(path);
  } catch {
    // The program has not created it, or has done so as another user.
  }
}

/** Invalid text is an ordinary failure, so that a mistyped snooze does not acknowledge its message. */
export function parseOutcome(content: string): Error | null {
  const text = content.trim();
  if (text === '') return null;
  const permanent = /^permanent(?:[\s:]+(.*))?$/s.exec(text);
  if (permanent !== null) return new PermanentError(permanent[1] || 'permanent failure');
  // A wait that a script computes is negative once its time has passed.
  const [, sign, duration = ''] = /^snooze\s+(-?)(\S.*)$/.exec(text) ?? [];
  const ms = parseDuration(duration);
  if (ms !== null && (sign || ms <= UNIX_TIME_MS_MIN)) return new Snooze(sign ? 0 : ms);
  const quote = text.slice(0, QUOTE_LENGTH_MAX).replace(/\s/g, ' ');
  if (ms !== null)
    return new Error(
      `snooze takes a wait, not a time; got '${quote}', which is more than 50 years`,
    );
  return new Error(
    `$REPLICATED_LOG_OUTCOME must contain 'snooze DURATION', such as 'snooze 30m', or 'permanent [REASON]'; got '${quote}'`,
  );
}
