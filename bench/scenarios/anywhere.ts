/** The cost of forwarding: clients append to any member, which forwards to the master. */

import { listPids, startMembers } from '../measure/cluster.ts';
import { loadTable, variantOf } from '../measure/load-table.ts';
import { alternate, appending, type Target } from '../measure/targets.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const AT_MASTER = 'at the master';

export const anywhere: Scenario = {
  name: 'anywhere',
  shows:
    '100-byte appends, w=2, three members on disk: sent to the master, or forwarded by other members',
  async run({ load }) {
    const members = await startMembers(3);
    const pids = listPids(members);
    const master = await members.waitUntilHealthy();
    const ports = members.nodes.map(({ port }) => port);
    const other = ports.find((port) => port !== master.port) as number;
    const at = (port: number, variant: string, connections: number): Target =>
      appending(`${connections} connections`, { port, pids }, { w: 2, variant, connections });
    const targets = [
      at(master.port, AT_MASTER, 1),
      at(other, 'at another member', 1),
      at(master.port, AT_MASTER, 64),
      at(other, 'at another member', 64),
      { ...at(other, 'at all members', 64), ports },
    ];
    const rounds = await alternate(load, targets, settings.times);
    return {
      tables: [loadTable(anywhere.shows, rounds, { 'to the master': variantOf(AT_MASTER) })],
    };
  },
};
