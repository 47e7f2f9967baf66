/** The cost of forwarding: clients append to any member, which forwards to the master. */

import { listPids, startMembers } from '../measure/cluster.ts';
import { loadTable, variantOf } from '../measure/load-table.ts';
import { alternate, appending } from '../measure/targets.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const AT_MASTER = 'to an elected master, on disk';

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
    const at = (port: number, variant: string) =>
      appending('w=2', { port, pids }, { w: 2, variant });
    const targets = [at(master.port, AT_MASTER), at(other, 'forwarded by another member')];
    const repetitions = await alternate(load, targets, settings.times);
    return {
      tables: [loadTable(anywhere.shows, repetitions, { ratio: variantOf(AT_MASTER) })],
    };
  },
};
