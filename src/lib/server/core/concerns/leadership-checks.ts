/**
 * The requests that wait until a majority has confirmed this master by responding to a heartbeat.
 * A linearizable read also waits for its length to be committed; a plain leadership check does
 * not. Each kind has its own queue, so that a check never waits behind an uncommitted read.
 */

import type { Rejection } from '../rejection.ts';
import type { Cluster } from '../replication/cluster.ts';
import { type ConfirmEnd, ReadIndex, type ReadWait } from './read-index.ts';

export type CheckKind = 'read' | 'leadership';
/** A wait that has not been assigned to a round of heartbeats yet. */
export type CheckRequest = Omit<ReadWait, 'heartbeatId'>;

type HeartbeatRounds = Pick<Cluster, 'heartbeatIds' | 'heartbeatNow' | 'confirmedByComplete'>;

export class LeadershipChecks {
  readonly #queues = { read: new ReadIndex(), leadership: new ReadIndex() };
  readonly #cluster: HeartbeatRounds;
  readonly #waitingMax: number;

  /** @param waitingMax the maximum number of pending requests of each kind */
  constructor(cluster: HeartbeatRounds, waitingMax: number) {
    this.#cluster = cluster;
    this.#waitingMax = waitingMax;
  }

  /** The earliest deadline; Infinity if there is none. */
  get nextDeadline(): number {
    const { read, leadership } = this.#queues;
    return Math.min(read.nextDeadline, leadership.nextDeadline);
  }

  /** Queues a request and schedules a round of heartbeats, or rejects it if its queue is full. */
  add(kind: CheckKind, request: CheckRequest, now: number): ReadWait | Rejection {
    const queue = this.#queues[kind];
    const limit = this.#waitingMax;
    if (queue.waiting >= limit) return { kind: 'rejected', problem: 'overloaded', limit };
    const wait = { ...request, heartbeatId: this.#cluster.heartbeatIds.last };
    queue.add(wait);
    this.#cluster.heartbeatNow(now);
    return wait;
  }

  /** Removes the pending read of a client that has disconnected. */
  cancelRead(wait: ReadWait): void {
    this.#queues.read.cancel(wait);
  }

  /** Ends the waits that are now confirmed. Runs on every append, so the idle case is cheap. */
  settle(committed: number): void {
    const { read, leadership } = this.#queues;
    if (read.waiting + leadership.waiting === 0) return;
    const { heartbeatId } = this.#cluster.confirmedByComplete();
    read.settle(heartbeatId, committed);
    leadership.settle(heartbeatId, committed);
  }

  /** Ends the waits whose deadline has passed. */
  expire(now: number): void {
    this.#queues.read.expire(now);
    this.#queues.leadership.expire(now);
  }

  /** Ends all waits with this outcome. */
  endAll(end: ConfirmEnd): void {
    this.#queues.read.endAll(end);
    this.#queues.leadership.endAll(end);
  }
}
