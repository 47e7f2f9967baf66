/**
 * How costs grow with a log on disk: the same operations on two logs, one ten times as long as the
 * other. `docs/benchmark.md` describes the method.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { BusyConsumer, KEY_MESSAGES, PAGE, ReplayedKeys } from '../growth/busy-consumer.ts';
import { OrdinaryLog } from '../growth/ordinary-log.ts';
import { buildPackage } from '../large-log/master.ts';
import { MEBIBYTE } from '../large-log/phases.ts';
import { requireDiskSpace } from '../large-log/plan.ts';
import { computeSpread, median } from '../measure/statistics.ts';
import { readCpuMs, readPreciseCpuMs, readResidentBytes } from '../measure/usage.ts';
import { type Cell, numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import { Comparison } from '../tags/compare.ts';
import type { Scenario } from './scenario.ts';

const SHORT = settings.isQuick ? 60_000 : 500_000;
const LONG = settings.isQuick ? 300_000 : 10 * SHORT;
const REST_MS = settings.isQuick ? 100 : 1000;
const BULK = 1000;
const REPAIR_STEPS = settings.isQuick ? 5 : 10;
/** The long log begins as a copy of the short one, so each has its keys in another topic. */
const SHORT_KEYS = new ReplayedKeys(1, SHORT);
const LONG_KEYS = new ReplayedKeys(2, LONG);

type Logs = readonly [short: OrdinaryLog, long: OrdinaryLog];

export const growth: Scenario = {
  name: 'growth',
  shows: `a log on disk with ${numberText(LONG)} messages to one with ${numberText(SHORT)}; each message has a random key and a unique tag`,
  timeoutFactor: 3,
  async run() {
    // Tags and lookup files make a message half as large again.
    requireDiskSpace(settings.diskDirectory, 1.5 * (SHORT + LONG));
    buildPackage();
    const findKey = (index: number) => SHORT_KEYS.findKey(index) ?? LONG_KEYS.findKey(index);
    const logs: Logs = [new OrdinaryLog(findKey), new OrdinaryLog(findKey)];
    const [short, long] = logs;
    await short.fillTo(SHORT);
    long.copyFrom(short);
    await long.fillTo(LONG);
    const columns = ['', ...logs.map(({ length }) => numberText(length)), 'ratio', 'aim'];
    const rows = [
      ...(await measureStarts(logs)),
      await compare(logs, 'unless on a new tag', '1.5', 300, 1, (log) => log.append(1, true)),
      await compare(logs, 'the same in bulk', '1.5', 2, BULK, (log) => log.append(BULK, true)),
      await compare(logs, 'a new key in bulk', null, 2, BULK, (log) => log.append(BULK)),
      ...(await measureMetrics(logs)),
      ...(await measureRepairs(logs)),
    ];
    for (const log of logs) await log.stop();
    return { tables: [{ title: growth.shows, columns, rows }] };
  },
};

/** A row from the samples of each log, which were taken in the same rounds. */
function buildRow(name: string, aim: string | null, [short = [], long = []]: number[][]): Cell[] {
  const ratios = long.map((value, round) => value / (short[round] as number));
  return [name, median(short), median(long), computeSpread(ratios), aim];
}

/** Restarts the logs in turn, and returns what `measure` found after each start, by log. */
async function afterStarts<Sample>(logs: Logs, measure: (log: OrdinaryLog) => Promise<Sample>) {
  const samples = logs.map((): Sample[] => []);
  for (let round = 0; round < settings.repeats; round += 1) {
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
    buildRow('start: CPU s', '1.5', pick('cpuS')),
    buildRow('resident MiB after the start', '1.2', pick('residentMiB')),
  ];
}

/** The consumer has a filter, and has acknowledged nothing. */
async function measureMetrics(logs: Logs): Promise<Cell[][]> {
  for (const { master } of logs)
    await master.send('/consumers/topic', { tags: ['topic:7'] }, 'PUT');
  const scrape = ({ master }: OrdinaryLog) => master.send('/metrics');
  const firstMs = await measureFirstMs(logs, scrape);
  return [
    buildRow('the first /metrics with a filtered consumer behind: CPU ms', '1.2', firstMs),
    await compare(logs, 'later ones', '1.2', 50, 1, scrape),
  ];
}

async function measureRepairs(logs: Logs): Promise<Cell[][]> {
  const short = new BusyConsumer(logs[0], SHORT_KEYS);
  const long = new BusyConsumer(logs[1], LONG_KEYS);
  for (const consumer of [short, long]) await consumer.create();
  const pick = (log: OrdinaryLog) => (log === logs[0] ? short : long);
  const compareCall = (name: string, call: 'replayKey' | 'listPage' | 'listKey') =>
    compare(logs, name, '1.5', REPAIR_STEPS, 1, (log) => pick(log)[call]());
  return [
    await compareCall(`a page of ${PAGE} pending messages`, 'listPage'),
    await compareCall(`a replay of one key with ${KEY_MESSAGES} messages`, 'replayKey'),
    await compareCall('the pending messages of that key', 'listKey'),
    buildRow(
      'the first replay of a key after a start: CPU ms',
      null,
      await measureFirstMs(logs, (log) => pick(log).replayKey()),
    ),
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
  aim: string | null,
  steps: number,
  operations: number,
  step: (log: OrdinaryLog) => Promise<unknown>,
): Promise<Cell[]> {
  const contenders = logs.map((log) => ({ name, pid: log.master.pid, step: () => step(log) }));
  const result = await Comparison.run(contenders, steps, operations);
  const samples = contenders.map((contender) => result.values(contender, 'cpuUs'));
  return buildRow(`${name}: CPU µs`, aim, samples);
}
