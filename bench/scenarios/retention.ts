/**
 * Retention: memory and disk usage over very many appends, and the pause caused by one large trim.
 */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { endAll, temporaryDirectory } from '../measure/cleanup.ts';
import { fill, startCluster, startMaster } from '../measure/cluster.ts';
import { LoadGenerator } from '../measure/load.ts';
import { loadTable, variantOf } from '../measure/load-table.ts';
import { MEASURING_PAUSES, stopAndReadPauses } from '../measure/pauses.ts';
import { getRequest } from '../measure/requests.ts';
import { computeSpread } from '../measure/statistics.ts';
import { alternate, appending } from '../measure/targets.ts';
import { readResidentBytes } from '../measure/usage.ts';
import type { Cell, Table } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Outcome, Scenario, Series } from './scenario.ts';

const MEBIBYTE = 2 ** 20;
const RETAIN_BYTES = 64 * MEBIBYTE;
const MILLION = 1_000_000;
/** In millions. */
const STEPS = settings.isQuick ? [1, 2, 3] : [2, 10, 20, 30, 40, 50, 60, 70, 80, 90, 100];
const TRIMMED = settings.isQuick ? MILLION : 10 * MILLION;
const PROBE_EVERY_MS = 2;
const PANELS = ['memory', 'files'] as const;

export const retention: Scenario = {
  name: 'retention',
  shows: `memory and disk usage of nodes that retain ${RETAIN_BYTES / MEBIBYTE} MiB, while 100-byte messages are appended in batches of 1000`,
  // A slow machine appends 100 million messages to three disks in about 20 minutes.
  timeoutFactor: 3,
  async run({ load }) {
    const cost = await measureCost(load);
    await endAll();
    const flat = await manyMessages();
    await endAll();
    return { ...flat, tables: [cost, ...flat.tables, await trimAtOnce()] };
  },
};

/** Batches of 1000 with and without retention, in memory. */
async function measureCost(load: LoadGenerator): Promise<Table> {
  const all = await startCluster(2);
  const some = await startCluster(2, { environment: { RETAIN_BYTES } });
  const batch = { w: 3, messages: 1000, connections: 16 };
  const targets = [
    appending('w=3', { port: all.master.port, pids: all.pids }, { ...batch, variant: 'all' }),
    appending('w=3', { port: some.master.port, pids: some.pids }, { ...batch, variant: '64 MiB' }),
  ];
  const rounds = await alternate(load, targets, settings.times);
  const title = 'batches of 1000 in memory, by retention limit';
  return loadTable(title, rounds, { 'to all': variantOf('all') });
}

async function manyMessages(): Promise<Outcome> {
  const directory = temporaryDirectory(settings.diskDirectory);
  const { master, secondaries, pids } = await startCluster(2, {
    disks: directory,
    environment: { RETAIN_BYTES },
    execArgv: MEASURING_PAUSES,
  });
  const nodes = Object.entries(pids);
  const rows: Cell[][] = [];
  let before = 0;
  for (const millions of STEPS) {
    const start = performance.now();
    await fill(master, (millions - before) * MILLION, 2);
    const rate = ((millions - before) * MILLION * 1000) / (performance.now() - start);
    before = millions;
    const memory = nodes.map(([, pid]) => readResidentBytes(pid) / MEBIBYTE);
    const files = nodes.map(([name]) => sumFileSizes(join(directory, name)) / MEBIBYTE);
    rows.push([millions, rate, ...memory, ...files]);
  }
  const figures = PANELS.flatMap((panel) => nodes.map(([name]) => ({ panel, name })));
  const heads = figures.map(({ panel, name }) => `${name}, ${panel}, MiB`);
  const columns = ['million messages', 'messages/s', ...heads];
  const series = figures.map((figure, index): Series => {
    const points = rows.map((row) => {
      return { label: `${row[0]}M`, value: computeSpread([row[index + 2] as number]) };
    });
    return { ...figure, points };
  });
  const pauses = await Promise.all([master, ...secondaries].map(stopAndReadPauses));
  const longest = {
    title: 'the longest event loop pause of each node during the load, in ms',
    columns: ['', ...Object.keys(pids)],
    rows: [
      ['in all', ...pauses.map(({ total }) => total)],
      ['without waiting for a core', ...pauses.map(({ onCpu }) => onCpu)],
    ],
  };
  return { tables: [{ title: retention.shows, columns, rows }, longest], series };
}

/** The bytes of all files in a directory. */
function sumFileSizes(directory: string): number {
  const sizes = readdirSync(directory).map((name) => {
    return statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0;
  });
  return sizes.reduce((sum, size) => sum + size, 0);
}

/** The latency of other requests while nearly all of a large log is trimmed. */
async function trimAtOnce(): Promise<Table> {
  const master = await startMaster([]);
  await fill(master, TRIMMED, 1);
  const probe = new LoadGenerator();
  const livez = { port: master.port, request: getRequest('/livez'), connections: 1 };
  const paced = { everyMs: PROBE_EVERY_MS, warmUpMs: 100, measureMs: null };
  const rowOf = async (name: string, work: () => Promise<unknown>): Promise<Cell[]> => {
    const probing = await probe.begin({ ...livez, ...paced }, {});
    await work();
    await sleep(1000);
    const { p50, max } = await probing.end();
    return [name, p50, max];
  };
  const idle = await rowOf('nothing', async () => {});
  const trim = await rowOf('the trim', async () => {
    const url = `http://127.0.0.1:${master.port}/messages?before=${TRIMMED}`;
    const { status } = await fetch(url, { method: 'DELETE' });
    if (status !== 200) throw new Error(`the trim returned status ${status}`);
  });
  return {
    title: `${TRIMMED.toLocaleString('en-US')} messages trimmed at once, with a probe every ${PROBE_EVERY_MS} ms`,
    columns: ['during', 'probe p50 ms', 'probe max ms'],
    rows: [idle, trim],
  };
}
