/** The operations of the `outbox` scenario, which both compared systems implement. */
import type { Pool, PoolClient } from 'pg';
import type { OnMessage, Workers } from '../consumers/queue.ts';
import { JOB } from '../queues/job-queue.ts';

/** A queue whose jobs commit with a transaction of the application. */
export interface TransactionalQueue {
  readonly name: string;
  add(tx: PoolClient, job: typeof JOB): Promise<unknown>;
  /** Starts all that a job needs to reach its handler. */
  startWorker(onMessage: OnMessage): Workers;
}

export async function createOrders(pool: Pool): Promise<void> {
  await pool.query('CREATE TABLE orders (id bigserial PRIMARY KEY, cents integer NOT NULL)');
}

/** Commits an order and its job. Returns the `performance.now()` at which it has sent `COMMIT`. */
export async function commitOrder(
  pool: Pool,
  queue: Pick<TransactionalQueue, 'add'>,
): Promise<number> {
  const tx = await pool.connect();
  await tx.query('BEGIN');
  await tx.query('INSERT INTO orders (cents) VALUES ($1)', [450]);
  await queue.add(tx, JOB);
  const sentAt = performance.now();
  await tx.query('COMMIT');
  tx.release();
  return sentAt;
}
