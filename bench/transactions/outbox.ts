/** Two copies of our outbox that add in turn, each with its relay; a typed worker; and one node with `FSYNC=always`. */
import type { Pool } from 'pg';
import { EventLog, event } from '../../src/events.ts';
import { Outbox } from '../../src/postgres.ts';
import { createClient } from '../consumers/log-queue.ts';
import { CONCURRENCY, runUntilStopped } from '../consumers/queue.ts';
import { temporaryDirectory } from '../measure/cleanup.ts';
import { startCluster } from '../measure/cluster.ts';
import { type JOB, QUEUE } from '../queues/job-queue.ts';
import { settings } from '../settings.ts';
import type { TransactionalQueue } from './transactional-queue.ts';

export async function startOutbox(pool: Pool): Promise<TransactionalQueue> {
  const disks = temporaryDirectory(settings.diskDirectory);
  const { master } = await startCluster(0, { disks, environment: { FSYNC: 'always' } });
  const log = createClient(master.port);
  const tags = [`to:${QUEUE}`];
  const events = new EventLog(log, { job: event<typeof JOB>(() => tags) });
  const copies = [new Outbox(pool, log), new Outbox(pool, createClient(master.port))] as const;
  await copies[0].migrate();
  let adds = 0;
  return {
    name: 'replicated-log',
    add: async (tx, job) =>
      copies[adds++ % 2]?.add(tx, await events.encode({ type: 'job', ...job })),
    startWorker: (onMessage) =>
      runUntilStopped((signal) => {
        const options = { tags, concurrency: CONCURRENCY, signal };
        const worker = events.work(QUEUE, options, { job: async ({ seq }) => onMessage(seq) });
        return Promise.all([worker, ...copies.map((outbox) => relayOrFail(outbox, signal))]);
      }),
  };
}

/** Rejects at the first error, which the relay itself would retry. */
export function relayOrFail(outbox: Outbox, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    outbox.relay({ signal, onError: reject }).then(resolve, reject);
  });
}
