/**
 * How costs grow with a log on disk: the same operations on two logs, one ten times as long as the
 * other. `bench/README.md` describes the method.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { OrdinaryLog } from '../growth/ordinary-log.ts';
import { buildPackage } from '../large-log/master.ts';
import { MEBIBYTE } from '../large-log/phases.ts';
import { requireDiskSpace } from '../large-log/plan.ts';
import { Comparison } from '../measure/compare.ts';
import { computeRatios, median } from '../measure/statistics.ts';
import { readCpuMs, readPreciseCpuMs, readResidentBytes } from '../measure/usage.ts';
import { type Cell, numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const SHORT = settings.isQuick ? 60_000 : 150_000;
const LONG = settings.isQuick ? 300_000 : 10 * SHORT;
const REST_MS = settings.isQuick ? 100 : 500;
const STARTS = settings.isQuick ? 2 : 3;
const BULK = 1000;

type Logs = readonly [short: OrdinaryLog, long: OrdinaryLog];

export const growth: Scenario = {
  name: 'growth',
  shows: `a log on disk with ${numberText(LONG)} messages to one with ${numberText(SHORT)}; each message has a random key and a unique tag`,
  async run() {
    // Tags and lookup files make a message half as large again.
    requireDiskSpace(settings.diskDirectory, 1.5 * (SHORT + LONG));
    buildPackage();
    const logs: Logs = [new OrdinaryLog(), new OrdinaryLog()];
    const [short, long] = logs;
    await short.fillTo(SHORT);
    long.copyFrom(short);
    await long.fillTo(LONG);
    const columns = ['', ...logs.map(({ length }) => `${numberText(length)} messages`), 'ratio'];
    const rows = [
      ...(await measureStarts(logs)),
      await compare(logs, 'unless on a new tag', 300, 1, (log) => log.append(1, true)),
      await compare(logs, 'the same in bulk', 2, BULK, (log) => log.append(BULK, true)),
      await compare(logs, 'a new key in bulk', 2, BULK, (log) => log.append(BULK)),
      ...(await measureMetrics(logs)),
    ];
    for (const log of logs) await log.stop();
    return { tables: [{ title: growth.shows, columns, rows }] };
  },
};

/** A row from the samples of each log, which were taken in the same repetitions. */
function buildRow(name: string, [short = [], long = []]: number[][]): Cell[] {
  return [name, median(short), median(long), computeRatios(long, short)];
}

/** Restarts the logs in turn, and returns what `measure` found after each start, by log. */
async function afterStarts<Sample>(logs: Logs, measure: (log: OrdinaryLog) => Promise<Sample>) {
  const samples = logs.map((): Sample[] => []);
  for (let repetition = 0; repetition < STARTS; repetition += 1) {
    for (const [index, log] of logs.entries()) {
      await log.restart();
      samples[index]?.push(await measure(log));
      await log.stop();
    }
  }
  for (const log of logs) await log.restart();
  return samples;
}

async function measureStarts(logs: Logs): Promise<Cell[][]> {
  const starts = await afterStarts(logs, async ({ master: { pid } }) => {
    const cpuS = readCpuMs(pid) / 1000;
    await sleep(REST_MS);
    return { cpuS, residentMiB: readResidentBytes(pid) / MEBIBYTE };
  });
  const pick = (field: 'cpuS' | 'residentMiB') => starts.map((all) => all.map((it) => it[field]));
  return [
    buildRow('start: CPU s', pick('cpuS')),
    buildRow('resident MiB after the start', pick('residentMiB')),
  ];
}

/** The consumer has a filter, and has acknowledged nothing. */
async function measureMetrics(logs: Logs): Promise<Cell[][]> {
  for (const { master } of logs)
    await master.send('/consumers/topic', { tags: ['topic:7'] }, 'PUT');
  const scrape = ({ master }: OrdinaryLog) => master.send('/metrics');
  const firstMs = await measureFirstMs(logs, scrape);
  return [
    buildRow('the first /metrics with a filtered consumer behind: CPU ms', firstMs),
    await compare(logs, 'a later /metrics', 50, 1, scrape),
  ];
}

/** The CPU time of the first request after each start, by log. */
function measureFirstMs(logs: Logs, send: (log: OrdinaryLog) => Promise<unknown>) {
  return afterStarts(logs, async (log) => {
    const before = readPreciseCpuMs(log.master.pid);
    await send(log);
    return readPreciseCpuMs(log.master.pid) - before;
  });
}

/** @param operations the number of operations in one step */
async function compare(
  logs: Logs,
  name: string,
  steps: number,
  operations: number,
  step: (log: OrdinaryLog) => Promise<unknown>,
): Promise<Cell[]> {
  const contenders = logs.map((log) => ({ name, pid: log.master.pid, step: () => step(log) }));
  const result = await Comparison.run(contenders, steps, operations);
  const samples = contenders.map((contender) => result.values(contender, 'cpuUs'));
  return buildRow(`${name}: CPU µs`, samples);
}
