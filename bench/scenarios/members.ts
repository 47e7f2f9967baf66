/** The cost of elections: throughput compared with a fixed master, and idle CPU time. */

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { endAll, temporaryDirectory } from '../measure/cleanup.ts';
import { startCluster } from '../measure/cluster.ts';
import { loadTable, variantOf } from '../measure/load-table.ts';
import { Members } from '../measure/members.ts';
import { alternate, appending, type Target } from '../measure/targets.ts';
import { cpuMsOf } from '../measure/usage.ts';
import type { Table } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const IDLE_MS = settings.isQuick ? 2000 : 20_000;

export const members: Scenario = {
  name: 'members',
  shows: '100-byte appends, w=2, 64 connections, three nodes on disk: fixed or elected master',
  async run({ load }) {
    const directory = temporaryDirectory(settings.diskDirectory);
    const fixed = await startCluster(2, (node) => ({ DATA_DIR: join(directory, node) }));
    const elected = await Members.start(3, directory);
    const master = await elected.untilHealthy();
    const [fixedPort, electedPort] = [fixed.master.port, master.process.port];
    const targets: Target[] = [
      appending('w=2', { port: fixedPort, pids: fixed.pids }, { w: 2, variant: 'fixed' }),
      appending('w=2', { port: electedPort, pids: elected.pids }, { w: 2, variant: 'elected' }),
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
  const five = await Members.start(5, temporaryDirectory(settings.diskDirectory));
  const { id } = await five.untilHealthy();
  const used = () => Object.values(five.pids).map(cpuMsOf);
  await sleep(IDLE_MS / 4); // let startup work finish
  const before = used();
  await sleep(IDLE_MS);
  const after = used();
  const percentOf = (index: number) =>
    (100 * ((after[index] ?? 0) - (before[index] ?? 0))) / IDLE_MS;
  return {
    title: 'five idle members',
    columns: ['member', '% of a core'],
    rows: five.list.map((member, i) => [
      member.id === id ? `${member.id}, the master` : member.id,
      percentOf(i),
    ]),
  };
}
