/** The operations of the `queues` and `traffic` scenarios, which all compared systems implement. */
import type { OnMessage, Workers } from '../consumers/queue.ts';
import type { Untyped } from '../peers/libraries.ts';

export const QUEUE = 'jobs';
/** 100 bytes as JSON. */
export const JOB = { text: 'x'.repeat(89) };

/** One server that syncs a job to disk before it acknowledges the enqueue. */
export interface JobQueue {
  readonly name: string;
  enqueue(): Promise<unknown>;
  /** The id with which the worker reports the job, from the result of `enqueue`. */
  readId(result: Untyped): number | string;
  /** Enqueues a backlog in bulk. */
  add(count: number): Promise<unknown>;
  /** Leaves no job to deliver. */
  clear(): Promise<unknown>;
  startWorker(concurrency: number, onMessage: OnMessage): Workers;
}
