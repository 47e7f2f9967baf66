/**
 * A master that counts its work in each turn of the event loop. On SIGUSR2 it logs the largest
 * counts since the previous signal as the event `work-counted`.
 *
 * Each blocking read advances its clock by 1 ms, as on a slow disk. Work that is sliced by time then
 * has an upper bound on its reads, however fast the machine is.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { TagSearch } from '../../../src/lib/server/core/tags/tag-search.ts';
import { SealedLog } from '../../../src/lib/server/storage/sealed/sealed-log.ts';
import type { Work, WorkReport } from './work.ts';

const READ_MS = 1;

const noWork = (): Work => ({ blocks: 0, blockingReads: 0, searchSteps: 0 });
let turn = noWork();
let largest = noWork();
let total = noWork();
let sealed: SealedLog | undefined;
let blocksBefore = 0;
let addedMs = 0;

/** Calls `onCall` before each call of a method. */
function observe<Owner extends object>(
  owner: Owner,
  name: keyof Owner,
  onCall: (self: Owner) => void,
): void {
  const original = owner[name] as (...args: unknown[]) => unknown;
  Object.assign(owner, {
    [name](this: Owner, ...args: unknown[]) {
      onCall(this);
      return original.apply(this, args);
    },
  });
}

function endTurn(): void {
  const blocks = sealed?.reader.reads ?? 0;
  turn.blocks = blocks - blocksBefore;
  blocksBefore = blocks;
  for (const name of Object.keys(turn) as (keyof Work)[]) {
    largest[name] = Math.max(largest[name], turn[name]);
    total[name] += turn[name];
  }
  turn = noWork();
}

/** An immediate that is not referenced runs once in each turn, but does not cause one. */
function watchTurns(): void {
  endTurn();
  setImmediate(watchTurns).unref();
}

observe(SealedLog.prototype, 'add', (self) => {
  sealed = self;
});
observe(TagSearch.prototype, 'step', () => {
  turn.searchSteps += 1;
});
observe(fs, 'readSync', () => {
  turn.blockingReads += 1;
  addedMs += READ_MS;
});
syncBuiltinESMExports();
const now = performance.now.bind(performance);
performance.now = () => now() + addedMs;

process.on('SIGUSR2', () => {
  endTurn();
  const report: WorkReport = { largest, total };
  process.stdout.write(`${JSON.stringify({ level: 'info', event: 'work-counted', ...report })}\n`);
  largest = noWork();
  total = noWork();
});
watchTurns();
await import('../../../src/master.ts');
