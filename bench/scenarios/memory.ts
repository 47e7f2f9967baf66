/** Resident memory per message on every node. */
import { fill, startCluster } from '../measure/cluster.ts';
import { restingBytes } from '../measure/memory.ts';
import { readResidentBytes } from '../measure/usage.ts';
import { listFigures } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const { messages } = settings;
const REST_MS = settings.isQuick ? 500 : 3000;

export const memory: Scenario = {
  name: 'memory',
  shows: `resident bytes per message, with ${messages.toLocaleString('en-US')} messages of 100 bytes`,
  async run() {
    const { master, pids } = await startCluster(2);
    const nodes = Object.entries(pids).map(([id, pid]) => ({
      id,
      pid,
      emptyBytes: readResidentBytes(pid),
    }));
    await fill(master, messages, 3);
    const growth = nodes.map(async ({ id, pid, emptyBytes }) => [
      id,
      ((await restingBytes(pid, REST_MS)) - emptyBytes) / messages,
    ]);
    const byNode = Object.fromEntries(await Promise.all(growth));
    return {
      tables: [listFigures(memory.shows, { 'resident memory per message, bytes': byNode })],
    };
  },
};
