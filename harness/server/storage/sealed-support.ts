/** Helpers for tests of sealed segments: damage, repair from another replica, and comparison. */
import assert from 'node:assert/strict';
import crypto from 'node:crypto';
import * as fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { packMessages } from '../../../src/lib/server/core/log/messages.ts';
import type { Replica } from '../../../src/lib/server/core/log/replica.ts';
import type { Disk } from '../../../src/lib/server/storage/disk.ts';
import type { FetchEntries, Repairer } from '../../../src/lib/server/storage/sealed/repair.ts';
import { Dice, textOf } from '../support.ts';
import { diskWith, filesIn } from './support.ts';

/** The callback form of a blocking call, which completes in the next event loop iteration. */
function deferred(call: (...args: never[]) => unknown) {
  return (...args: unknown[]): void => {
    const done = args.pop() as (error: unknown, result?: unknown) => void;
    try {
      setImmediate(done, null, call(...(args as never[])));
    } catch (error) {
      setImmediate(done, error);
    }
  };
}

/** Makes the hash keys of indexes repeatable until the test ends. They affect the file sizes. */
export function seedHashKeys(t: TestContext): void {
  const dice = new Dice(1);
  const { randomInt } = crypto;
  // A mock would record the stack of each call, which keeps the storage of every run in memory.
  Object.assign(crypto, { randomInt: (end: number) => dice.integer(0, end - 1) });
  syncBuiltinESMExports();
  t.after(() => {
    Object.assign(crypto, { randomInt });
    syncBuiltinESMExports();
  });
}

/**
 * The real disk without syncs, which are slow and matter only if the power fails, and without the
 * thread pool, so that the order of events is repeatable.
 */
export function quickDisk(calls: Partial<Disk> = {}): Disk {
  return diskWith({
    fsyncSync: () => {},
    fdatasyncSync: () => {},
    fsync: deferred(() => {}) as typeof fs.fsync,
    fdatasync: deferred(() => {}) as typeof fs.fdatasync,
    open: deferred(fs.openSync) as typeof fs.open,
    read: deferred(fs.readSync) as typeof fs.read,
    close: deferred(fs.closeSync) as typeof fs.close,
    unlink: deferred(fs.unlinkSync) as typeof fs.unlink,
    ...calls,
  });
}

/** The paths of a directory's index files, in order. */
export function indexPaths(path: string): string[] {
  const names = filesIn(path).filter((name) => name.startsWith('index'));
  return names.map((name) => join(path, name));
}

export function removeIndexes(path: string): void {
  for (const file of indexPaths(path)) fs.rmSync(file);
}

/** Inverts one bit of a file. A second call restores it. */
export function flipBit(file: string, offset: number): void {
  const bytes = fs.readFileSync(file);
  bytes[offset] = (bytes[offset] as number) ^ 1;
  fs.writeFileSync(file, bytes);
}

/** Fetches entries as another node with this replica would send them. */
export function fetchFrom({ log, keys }: Replica): FetchEntries {
  return async (from, to) => {
    const seqs = seqsOf(from, to);
    const texts = seqs.map((seq) => JSON.parse(textOf(log.textAt(seq))) as string);
    const times = seqs.map((seq) => [seq - from, log.timeAt(seq)] as const);
    const tags = seqs.map((seq) => log.tagsAt(seq));
    return [
      { from, messages: { ...packMessages(texts), times, tags }, keys: keys.within(from, to) },
    ];
  };
}

/** Verifies all sealed segments. */
export async function scrub(repairer: Repairer): Promise<void> {
  for (const segment of [...repairer.log.segments]) {
    for await (const _ of repairer.verify(segment));
  }
}

/** Finds and repairs all damage. Resolves with the number of repaired segments. */
export async function repairAll(repairer: Repairer, fetch: FetchEntries): Promise<number> {
  await scrub(repairer);
  const damaged = repairer.log.damagedSegments();
  for (const segment of damaged) await repairer.repair(segment, fetch);
  assert.deepEqual(repairer.log.damagedSegments(), []);
  return damaged.length;
}

export function seqsOf(from: number, to: number): number[] {
  return Array.from({ length: to + 1 - from }, (_, index) => from + index);
}
