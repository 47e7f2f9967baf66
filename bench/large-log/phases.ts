/** The measurements of the `large-log` scenario that are the same for both systems. */
import { setTimeout as sleep } from 'node:timers/promises';
import { newKey } from '../../src/lib/sdk/client/append/idempotency-key.ts';
import { median } from '../measure/statistics.ts';
import { readCpuMs, readPeakResidentBytes, readResidentBytes } from '../measure/usage.ts';
import { settings } from '../settings.ts';
import { type DiskLog, MESSAGE } from './disk-log.ts';
import { scatteredSeqs } from './plan.ts';

const CONCURRENT_APPENDS = 1000;
const STARTS = 2;
const REST_MS = settings.isQuick ? 100 : 500;
const WARM_UP_READS = settings.isQuick ? 100 : 2000;
export const MEBIBYTE = 2 ** 20;

export interface Start {
  readonly cpuMs: number;
  readonly residentMiB: number;
}

/** The cost of one operation, such as an append, averaged over a phase. */
export interface Cost {
  readonly cpuMs: number;
  readonly elapsedMs: number;
  /** The peak resident memory of the process since its start. */
  readonly peakMiB: number;
}

export interface Figures {
  /** The key of the oldest message. */
  readonly firstKey: string;
  readonly emptyStart: Start;
  readonly start: Start;
  readonly append: Cost;
  readonly randomRead: Cost;
  readonly sequentialRead: Cost;
  /** The whole catch-up; `cpuMs` includes both sides. */
  readonly catchUp: Cost & { readonly secondaryPeakMiB: number };
}

/** Fills an empty log with `messages`, and measures it. */
export async function measureLog(log: DiskLog, messages: number): Promise<Figures> {
  const emptyStart = await measureStarts(log, null);
  const firstKey = newKey();
  await log.append(firstKey);
  const append = await measureAppends(log, messages - 1);
  const starts: Start[] = [];
  const randomReads: Cost[] = [];
  for (let repetition = 1; repetition < STARTS; repetition += 1) {
    starts.push(await measureStart(log, firstKey));
    randomReads.push(await measureRandomReads(log, messages));
  }
  starts.push(await measureStart(log, firstKey));
  const sequentialRead = await measureCost(log, messages, () => log.read(messages));
  return {
    firstKey,
    emptyStart,
    start: medians(starts),
    append,
    randomRead: medians(randomReads),
    sequentialRead,
    catchUp: await measureCatchUp(log, messages),
  };
}

/** The median of several restarts. `firstKey` is null if the log is empty. */
export async function measureStarts(log: DiskLog, firstKey: string | null): Promise<Start> {
  const starts: Start[] = [];
  for (let repetition = 0; repetition < STARTS; repetition += 1)
    starts.push(await measureStart(log, firstKey));
  return medians(starts);
}

function measureAppends(log: DiskLog, count: number): Promise<Cost> {
  let left = count;
  const append = async () => {
    while (left > 0) {
      left -= 1;
      if (await log.append(newKey())) throw new Error('a new key was reported as a duplicate');
    }
  };
  return measureCost(log, count, () =>
    Promise.all(Array.from({ length: CONCURRENT_APPENDS }, append)),
  );
}

/** Includes a retry of the oldest append, so a server gains nothing by loading its keys lazily. */
async function measureStart(log: DiskLog, firstKey: string | null): Promise<Start> {
  await log.restart();
  if (firstKey !== null && !(await log.append(firstKey))) {
    throw new Error('the oldest idempotency key was forgotten after a restart');
  }
  const cpuMs = readCpuMs(log.pid);
  await sleep(REST_MS);
  return { cpuMs, residentMiB: readResidentBytes(log.pid) / MEBIBYTE };
}

async function measureRandomReads(log: DiskLog, length: number): Promise<Cost> {
  // The newest message warms up the code and the connection, but no old block.
  for (let i = 0; i < WARM_UP_READS; i += 1) await log.get(length);
  const seqs = scatteredSeqs(length);
  return measureCost(log, seqs.length, async () => {
    for (const seq of seqs) {
      if ((await log.get(seq)) !== MESSAGE) throw new Error(`message ${seq} has the wrong text`);
    }
  });
}

async function measureCatchUp(log: DiskLog, length: number): Promise<Figures['catchUp']> {
  const { pids, run } = await log.prepareSecondary();
  const before = new Map(pids.map((pid) => [pid, readCpuMs(pid)]));
  const start = performance.now();
  const secondary = await run(length);
  const usedMs = (pid: number) => readCpuMs(pid) - (before.get(pid) ?? 0);
  return {
    elapsedMs: performance.now() - start,
    cpuMs: usedMs(log.pid) + usedMs(secondary),
    peakMiB: readPeakResidentBytes(log.pid) / MEBIBYTE,
    secondaryPeakMiB: readPeakResidentBytes(secondary) / MEBIBYTE,
  };
}

async function measureCost(
  { pid }: DiskLog,
  count: number,
  work: () => Promise<unknown>,
): Promise<Cost> {
  const beforeMs = readCpuMs(pid);
  const start = performance.now();
  await work();
  return {
    elapsedMs: (performance.now() - start) / count,
    cpuMs: (readCpuMs(pid) - beforeMs) / count,
    peakMiB: readPeakResidentBytes(pid) / MEBIBYTE,
  };
}

/** The median of each field. */
function medians<Sample extends Record<keyof Sample, number>>(samples: readonly Sample[]): Sample {
  const names = Object.keys(samples[0] as Sample) as (keyof Sample)[];
  const fields = names.map((name) => [name, median(samples.map((sample) => sample[name]))]);
  return Object.fromEntries(fields) as Sample;
}
