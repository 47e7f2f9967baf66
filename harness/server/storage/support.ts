/** Storage for tests: real directories, disks that fail on demand, and a reference model of a log. */

import * as fs from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { crc32 } from 'node:zlib';
import { ConsumerReplica } from '../../../src/lib/server/consumers/table/replica.ts';
import { type Ballot, NO_BALLOT, newerBallot } from '../../../src/lib/server/core/ballot.ts';
import { packMessages } from '../../../src/lib/server/core/log/messages.ts';
import type { Replica, Restored } from '../../../src/lib/server/core/log/replica.ts';
import type { Disk, StorageError } from '../../../src/lib/server/storage/disk.ts';
import {
  machineRun,
  openStorage,
  type Storage,
  type StorageOptions,
} from '../../../src/lib/server/storage/storage.ts';

export const FIRST: Ballot = { epoch: 1, writer: 'first' };
export const SECOND: Ballot = { epoch: 2, writer: 'second' };

/** The same for all starts of a test, also on an OS without a boot id. */
const BOOT_ID = machineRun();

/** An open directory with its replica. */
export interface Opened {
  readonly storage: Storage;
  readonly replica: ConsumerReplica;
}

export async function open(path: string, options: Partial<StorageOptions> = {}): Promise<Opened> {
  const storage = await openStorage(path, {
    fsync: 'never',
    machineRun: BOOT_ID,
    onFailed: (error) => {
      throw error;
    },
    ...options,
    // As on a node, a durable trim takes effect in memory, which frees its files.
    onSynced: () => {
      replica.settleTrim();
      options.onSynced?.();
    },
  });
  const replica = new ConsumerReplica(storage.journal, storage.restored);
  return { storage, replica };
}

/** Opens storage until the test ends, and records the reported failures. */
export async function watched(t: TestContext, path: string, options: Partial<StorageOptions> = {}) {
  const failures: StorageError[] = [];
  const onFailed = (error: Error) => failures.push(error as StorageError);
  const opened = await open(path, { ...options, onFailed });
  t.after(() => opened.storage.close());
  return { ...opened, path, failures };
}

type Work<Result> = (opened: Opened) => Result | Promise<Result>;

/** Opens storage, runs `work`, and closes it. */
export async function using<Result>(
  path: string,
  ...[first, second]: [Work<Result>] | [Partial<StorageOptions>, Work<Result>]
): Promise<Result> {
  const [options, work] = second === undefined ? [{}, first as Work<Result>] : [first, second];
  const opened = await open(path, options as Partial<StorageOptions>);
  try {
    return await work(opened);
  } finally {
    await opened.storage.close();
  }
}

/** Appends messages, first creating log L if there is no log. */
export function append(
  replica: ConsumerReplica,
  messages: readonly string[],
  ballot: Ballot = FIRST,
  key?: string,
): boolean {
  if (replica.logId === null) replica.begin('L');
  const first = replica.log.length + 1;
  const keys = key === undefined ? [] : messages.map((_, i) => [first + i, key] as const);
  return replica.append(packMessages(messages), ballot, keys);
}

/** Expects opening to fail, and returns the error. */
export async function openError(path: string, options?: Partial<StorageOptions>) {
  let opened: Opened;
  try {
    opened = await open(path, options);
  } catch (error) {
    return error as StorageError;
  }
  await opened.storage.close();
  throw new Error('expected opening the storage to fail');
}

/** The real disk, with some calls replaced. */
export function diskWith(calls: Partial<Disk>): Disk {
  return { ...fs, ...calls };
}

export function failure(code: string): NodeJS.ErrnoException {
  return Object.assign(new Error(code), { code, syscall: 'test' });
}

/** A disk call that always throws `code`. */
export function failing(code: string): () => never {
  return () => {
    throw failure(code);
  };
}

/** Lists a directory, without the lock, owner, reserve and checkpoint files. */
export function filesIn(path: string): string[] {
  const isUsual = (name: string) => /^(lock-|owner-|reserve$|checkpoint)/.test(name);
  return fs
    .readdirSync(path)
    .filter((name) => !isUsual(name))
    .sort();
}

/** Lists a directory's segment files, in order. */
export function logFiles(path: string): string[] {
  return filesIn(path).filter((name) => name.startsWith('log'));
}

/** The path of the active segment, or of the first one if there is none yet. */
export function logPath(path: string): string {
  return join(path, logFiles(path).at(-1) ?? 'log-000001-from-1.ndjson.unsynced');
}

export function readLines(path: string): string[] {
  return fs.readFileSync(path, 'utf8').split('\n').slice(0, -1);
}

/** Adds the correct checksum and a newline to a record. */
export function withChecksum(body: string, encoding: BufferEncoding = 'utf8'): string {
  const text = body.slice(0, -1);
  const sum = crc32(Buffer.from(text, encoding)).toString(16).padStart(8, '0');
  return `${text},"crc":"${sum}"}\n`;
}

/** The state of a log as plain values that can be compared. */
export interface Plain {
  logId: string | null;
  ballot: Ballot;
  isComplete: boolean;
  start: number;
  /** From `start` on. */
  entries: { text: string; key: string | null; epoch: number }[];
}

export function plain({ logId, ballot, isComplete, log, keys }: Restored | Replica): Plain {
  const { start, length } = log;
  const keyOf = new Map(keys.within(start, length));
  const entries = Array.from({ length: length + 1 - start }, (_, i) => ({
    text: JSON.parse(Buffer.from(log.textAt(start + i)).toString()) as string,
    key: keyOf.get(start + i) ?? null,
    epoch: log.epochAt(start + i),
  }));
  return { logId, ballot: { ...ballot }, isComplete, start, entries };
}

/** Converts a stored ballot, in which an empty writer is null. */
function ballotOf({ epoch, writer }: { epoch: number; writer: string | null }): Ballot {
  return { epoch, writer: writer ?? '' };
}

/** A naive reference parser for a single segment. By default it drops an incomplete last append. */
export function replay(text: string, withUnfinished = false): Plain {
  const state: Plain = { logId: null, ballot: NO_BALLOT, isComplete: false, start: 1, entries: [] };
  let runStart: number | null = null;
  for (const line of text.split('\n').slice(0, -1)) {
    const record = JSON.parse(line);
    if ('format' in record) state.logId = record.logId as string;
    else if ('ballot' in record) state.ballot = newerBallot(state.ballot, ballotOf(record.ballot));
    else if ('complete' in record) state.isComplete = true;
    else if ('start' in record) {
      state.entries.splice(0, record.start - state.start);
      state.start = record.start;
    } else if ('from' in record) {
      state.ballot = newerBallot(state.ballot, ballotOf(record));
    } else {
      if (record.more) runStart ??= state.entries.length;
      else runStart = null;
      const { message, key = null, epoch } = record;
      state.entries.push({ text: message, key, epoch });
    }
  }
  if (runStart !== null && !withUnfinished) state.entries.length = runStart;
  return state;
}

/** Writes a small single-segment log with a record of every kind, and returns its bytes. */
export async function sampleLog(path: string): Promise<Buffer> {
  await using(path, ({ replica }) => {
    replica.begin('L');
    replica.promise(FIRST);
    append(replica, ['one', 'zwei "2"\n', 'три']);
    append(replica, ['four', 'five', 'six'], FIRST, 'key-1');
    append(replica, ['seven'], SECOND, 'key-2');
    replica.trim(3);
    replica.promise({ epoch: 3, writer: '' });
    replica.beginEpoch({ epoch: 3, writer: 'third' });
    replica.becomeComplete();
    append(replica, ['eight'], { epoch: 3, writer: 'third' }, 'key "3"');
    append(replica, ['', '{"seq":1}'], { epoch: 3, writer: 'third' });
    append(replica, ['eleven', 'twelve', 'thirteen'], { epoch: 3, writer: 'third' }, 'key-4');
  });
  return fs.readFileSync(logPath(path));
}
