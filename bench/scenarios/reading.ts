/**
 * Reading a whole log in one response: time compared with prepared buffers, memory, and the effect
 * on appends.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { readAll, requestAndStall } from '../load/large-read.ts';
import { fill, startCluster } from '../measure/cluster.ts';
import { loadTable } from '../measure/load-table.ts';
import { memoryDuring } from '../measure/memory.ts';
import { type MeasuredProcess, startScript } from '../measure/processes.ts';
import { computeSpread, median } from '../measure/statistics.ts';
import { alternate, appending, type Target } from '../measure/targets.ts';
import type { Table } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Context, Scenario } from './scenario.ts';

const { messages } = settings;
const STALLED = 20;
const STALL_MS = 1000;
/** The log grows during the measurement. The limit keeps the response constant. */
const PATH = `/messages?limit=${messages}`;

export const reading: Scenario = {
  name: 'reading',
  shows: `GET /messages of ${messages.toLocaleString('en-US')} messages of 100 bytes`,
  async run(context) {
    const cluster = await startCluster(2);
    await fill(cluster.master, messages, 3);
    const appendTarget = appending('w=1', { port: cluster.master.port, pids: cluster.pids });
    return {
      tables: [
        await times(cluster.master),
        await memory(cluster.master),
        await appends(context, { ...appendTarget, connections: 16 }),
      ],
    };
  },
};

async function times(master: MeasuredProcess): Promise<Table> {
  const prepared = await startScript('bench/targets/prepared.ts', { MESSAGES: messages });
  const ours: number[] = [];
  const theirs: number[] = [];
  for (let round = 0; round <= 2 * settings.repeats; round += 1) {
    const fromMaster = await readAll(master.port, PATH);
    const fromPrepared = await readAll(prepared.port, PATH);
    if (fromMaster.bytes !== fromPrepared.bytes)
      throw new Error(
        `the master returned ${fromMaster.bytes} bytes, expected ${fromPrepared.bytes}`,
      );
    if (round === 0) continue;
    ours.push(fromMaster.ms);
    theirs.push(fromPrepared.ms);
  }
  const ratios = theirs.map((ms, i) => ms / (ours[i] as number));
  return {
    title: `${reading.shows}, compared with the same bytes from prepared buffers`,
    columns: ['server', 'ms', 'as fast as prepared'],
    rows: [
      ['prepared', computeSpread(theirs), 1],
      ['master', computeSpread(ours), computeSpread(ratios)],
    ],
  };
}

async function memory({ pid, port }: MeasuredProcess): Promise<Table> {
  const growth: number[] = [];
  for (let round = 0; round < settings.repeats; round += 1) {
    const { beforeBytes, mostBytes } = await memoryDuring(pid, () => readAll(port, PATH));
    growth.push(mostBytes - beforeBytes);
  }
  const stalled = await memoryDuring(pid, async () => {
    const sockets = Array.from({ length: STALLED }, () => requestAndStall(port, PATH));
    await sleep(STALL_MS);
    for (const socket of sockets) socket.destroy();
  });
  const MEBIBYTE = 2 ** 20;
  return {
    title: "growth of the master's resident memory during the read",
    columns: ['readers', 'MiB'],
    rows: [
      ['one that reads', median(growth) / MEBIBYTE],
      [`${STALLED} that do not read`, (stalled.mostBytes - stalled.beforeBytes) / MEBIBYTE],
    ],
  };
}

async function appends({ load }: Context, target: Target): Promise<Table> {
  const kind = { kind: target.kind, variant: 'no reader' };
  const targets = [
    { ...target, ...kind },
    { ...target, variant: 'one reads on and on', background: () => readAll(target.port, PATH) },
  ];
  const rounds = await alternate(load, targets, settings.times);
  const title = 'appends of 100 bytes, w=1, 16 connections, while the log is read from the master';
  return loadTable(title, rounds, { 'to no reader': () => kind });
}
