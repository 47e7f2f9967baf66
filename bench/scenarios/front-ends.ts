/**
 * Whether throughput grows when clients spread their appends over all nodes and each node has its
 * own CPU.
 */

import { startMembers, startSecondary } from '../measure/cluster.ts';
import { loadTable, variantOf } from '../measure/load-table.ts';
import { limitCpu } from '../measure/quota.ts';
import { alternate, appending } from '../measure/targets.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const MEMBERS = 5;
const READERS = 6;
/** The share of a core that each node gets. */
const SHARE = 0.1;
const AT_MASTER = 'at the master';
/** Slow nodes must not be treated as down. */
const LONG_TIMEOUTS = { ELECTION_TIMEOUT_MS: 30_000, HEARTBEAT_TIMEOUT_MS: 10_000 };

export const frontEnds: Scenario = {
  name: 'front-ends',
  shows: `100-byte appends, w=2, to ${MEMBERS} members and ${READERS} read replicas with ${SHARE} of a core each`,
  // Throttled nodes take as long to respond in a quick run as in a full one.
  timeoutFactor: settings.isQuick ? 3 : 1,
  async run({ load }) {
    if (process.getuid?.() !== 0) return { tables: [] };
    const members = await startMembers(MEMBERS, LONG_TIMEOUTS);
    const { process: master, url } = await members.waitUntilHealthy();
    const nodes = members.nodes.map(({ process }) => process);
    for (let number = 1; number <= READERS; number += 1) {
      nodes.push(await startSecondary(number, { NODE_ID: `r${number}`, JOIN: url }));
    }
    const ports = nodes.map(({ port }) => port);
    const server = { port: master.port, pids: { master: master.pid } };
    const targets = [64, 256].flatMap((connections) => {
      const at = (variant: string) =>
        appending(`${connections} connections`, server, { w: 2, variant, connections });
      return [at(AT_MASTER), { ...at('at all nodes'), ports }];
    });
    // Warm up the JIT first. With a tenth of a core that would take minutes.
    await alternate(load, targets, {
      ...settings.times,
      rounds: 0,
      firstMs: 3 * settings.times.firstMs,
    });
    const releases = nodes.map(({ pid }) => limitCpu(pid, SHARE));
    try {
      const { warmUpMs, measureMs } = settings.times;
      const times = {
        ...settings.times,
        rounds: 3,
        warmUpMs: 6 * warmUpMs,
        measureMs: 3 * measureMs,
      };
      const rounds = await alternate(load, targets, times);
      const baselines = { 'to the master': variantOf(AT_MASTER) };
      return { tables: [loadTable(frontEnds.shows, rounds, baselines)] };
    } finally {
      for (const release of releases) release();
    }
  },
};
