/** The cost of elections: throughput compared with a fixed master, and idle CPU time. */

import { setTimeout as sleep } from 'node:timers/promises';
import { endAll, temporaryDirectory } from '../measure/cleanup.ts';
import { listPids, startCluster, startMembers } from '../measure/cluster.ts';
import { loadTable, variantOf } from '../measure/load-table.ts';
import { alternate, appending, type Target } from '../measure/targets.ts';
import { readCpuMs } from '../measure/usage.ts';
import type { Table } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const IDLE_MS = settings.isQuick ? 2000 : 20_000;

export const members: Scenario = {
  name: 'members',
  shows: '100-byte appends, w=2, 64 connections, three nodes on disk: fixed or elected master',
  async run({ load }) {
    const fixed = await startCluster(2, { disks: temporaryDirectory(settings.diskDirectory) });
    const elected = await startMembers(3);
    const master = await elected.waitUntilHealthy();
    const targets: Target[] = [
      appending('w=2', { port: fixed.master.port, pids: fixed.pids }, { w: 2, variant: 'fixed' }),
      appending(
        'w=2',
        { port: master.port, pids: listPids(elected) },
        { w: 2, variant: 'elected' },
      ),
    ];
    const rounds = await alternate(load, targets, settings.times);
    return {
      tables: [loadTable(members.shows, rounds, { 'to fixed': variantOf('fixed') }), await idle()],
    };
  },
};

/** CPU time of five idle members, which only exchange heartbeats. */
async function idle(): Promise<Table> {
  await endAll();
  const five = await startMembers(5);
  const { id } = await five.waitUntilHealthy();
  const used = () => Object.values(listPids(five)).map(readCpuMs);
  await sleep(IDLE_MS / 4); // let startup work finish
  const before = used();
  await sleep(IDLE_MS);
  const after = used();
  const percentOf = (index: number) =>
    (100 * ((after[index] ?? 0) - (before[index] ?? 0))) / IDLE_MS;
  return {
    title: 'five idle members',
    columns: ['member', '% of a core'],
    rows: five.nodes.map((member, i) => [
      member.id === id ? `${member.id}, the master` : member.id,
      percentOf(i),
    ]),
  };
}
