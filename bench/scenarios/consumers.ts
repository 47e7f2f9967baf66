/**
 * Consumers: throughput beside Redis and NATS, order per key, idle consumers, delivery time and
 * memory, each beside its aim. `docs/benchmark.md` describes the method.
 */
import { measureOnDisk } from '../consumers/on-disk.ts';
import { measureThroughput } from '../consumers/throughput.ts';
import { measureWaiting } from '../consumers/waiting.ts';
import { requireDiskSpace } from '../large-log/plan.ts';
import { endAll } from '../measure/cleanup.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

/** Even a quick run must seal a segment. */
const MESSAGES_ON_DISK = settings.isQuick ? 200_000 : 1_000_000;

export const consumers: Scenario = {
  name: 'consumers',
  shows: 'workers that share and acknowledge 100-byte messages, on three nodes in memory',
  // Starting the servers takes as long in a quick run as in a full one.
  timeoutFactor: settings.isQuick ? 5 : 1,
  async run({ peers }) {
    requireDiskSpace(settings.diskDirectory, MESSAGES_ON_DISK);
    const parts = [await measureThroughput(peers)];
    await endAll();
    parts.push(...(await measureWaiting()));
    await endAll();
    parts.push(await measureOnDisk(MESSAGES_ON_DISK));
    const summary = {
      title: consumers.shows,
      columns: ['', 'measured', 'aim'],
      rows: parts.flatMap(({ aims }) => aims),
    };
    return { tables: [summary, ...parts.flatMap(({ tables }) => tables)] };
  },
};
