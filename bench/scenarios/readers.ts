/** The effect of read replicas, one of them slow, on append throughput. */
import { type Cluster, masterHealth, startCluster, startSecondary } from '../measure/cluster.ts';
import { loadTable, variantOf } from '../measure/load-table.ts';
import { until } from '../measure/processes.ts';
import { alternate, appending, type Target } from '../measure/targets.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const READERS = settings.isQuick ? 5 : 20;
const SLOW = { FAULT_INJECTION: true, FAULT_DELAY_MS: 200 };

export const readers: Scenario = {
  name: 'readers',
  shows: `100-byte appends, w=2 of three nodes, 64 connections, with 0 or ${READERS} read replicas, one delayed by ${SLOW.FAULT_DELAY_MS} ms`,
  async run({ load }) {
    const alone = await startCluster(2);
    const read = await startCluster(2);
    await join(read);
    const w2 = ({ master, pids }: Cluster, variant: string): Target =>
      appending('w=2', { port: master.port, pids }, { w: 2, variant });
    const targets = [w2(alone, 'no readers'), w2(read, `${READERS} readers`)];
    const rounds = await alternate(load, targets, settings.times);
    const baselines = { 'to no readers': variantOf('no readers') };
    return { tables: [loadTable(readers.shows, rounds, baselines)] };
  },
};

/** Starts the read replicas in sequence, and waits until the master replicates to all of them. */
async function join({ master }: Cluster): Promise<void> {
  const JOIN = `http://127.0.0.1:${master.port}`;
  for (let number = 1; number <= READERS; number += 1) {
    const NODE_ID = `r${number}`;
    await startSecondary(number, { NODE_ID, JOIN, ...(number === 1 ? SLOW : {}) });
  }
  await until('all read replicas', async () => {
    const { readers: joined = [] } = await masterHealth(master);
    return joined.filter(({ status }) => status === 'Healthy').length === READERS;
  });
}
