/**
 * The requests that wait until a majority has confirmed this master. A member confirms a check by
 * responding to a frame or a heartbeat that was sent after the check began. Frames come first,
 * because their stream is already open.
 *
 * A linearizable read also waits for its length to be committed; a plain leadership check does
 * not. Each kind has its own queue, so that a check never waits behind an uncommitted read.
 */

import type { Rejection } from '../rejection.ts';
import type { Cluster } from '../replication/cluster.ts';
import { type ConfirmEnd, ReadIndex, type ReadWait } from './read-index.ts';

export type CheckKind = 'read' | 'leadership';
/** A wait that has no id yet. */
export type CheckRequest = Omit<ReadWait, 'checkId'>;

/**
 * How long a check relies on frames before heartbeats are sent too, in ms. An ack can wait for a
 * slow disk, an injected delay or a backoff; the response to a heartbeat does not.
 */
export const HEARTBEAT_FALLBACK_MS = 5;

type Confirmations = Pick<Cluster, 'heartbeatNow' | 'confirmedCheck'>;

export class LeadershipChecks {
  readonly #queues = { read: new ReadIndex(), leadership: new ReadIndex() };
  readonly #cluster: Confirmations;
  readonly #waitingMax: number;
  /** The id of the newest check. Ids count from 1. */
  #lastId = 0;
  /** The newest check that a majority had confirmed at the last `settle`. */
  #confirmedId = 0;
  /** Heartbeats are sent at this time, unless this check is confirmed by then. */
  #fallback: { readonly checkId: number; readonly at: number } | null = null;

  /** @param waitingMax the maximum number of pending requests of each kind */
  constructor(cluster: Confirmations, waitingMax: number) {
    this.#cluster = cluster;
    this.#waitingMax = waitingMax;
  }

  /** See `Demand.awaitedCheck`. */
  get awaitedId(): number {
    return this.#lastId > this.#confirmedId && this.#isWaiting ? this.#lastId : 0;
  }

  get #isWaiting(): boolean {
    return this.#queues.read.waiting + this.#queues.leadership.waiting > 0;
  }

  /** When `tick` is next due, in ms; Infinity for never. */
  get nextAt(): number {
    const { read, leadership } = this.#queues;
    const fallbackAt = this.#fallback?.at ?? Number.POSITIVE_INFINITY;
    return Math.min(read.nextDeadline, leadership.nextDeadline, fallbackAt);
  }

  /** Queues a request, or rejects it if its queue is full. The caller must call `settle` next. */
  add(kind: CheckKind, request: CheckRequest, now: number): ReadWait | Rejection {
    const queue = this.#queues[kind];
    const limit = this.#waitingMax;
    if (queue.waiting >= limit) return { kind: 'rejected', problem: 'overloaded', limit };
    this.#lastId += 1;
    const wait = { ...request, checkId: this.#lastId };
    queue.add(wait);
    this.#scheduleFallback(now);
    return wait;
  }

  #scheduleFallback(now: number): void {
    this.#fallback ??= { checkId: this.#lastId, at: now + HEARTBEAT_FALLBACK_MS };
  }

  /** Removes the pending read of a client that has disconnected. */
  cancelRead(wait: ReadWait): void {
    this.#queues.read.cancel(wait);
  }

  /** Ends the waits that are now confirmed. Runs on every append, so the idle case is cheap. */
  settle(committed: number): void {
    if (!this.#isWaiting) return;
    const confirmedId = Math.min(this.#cluster.confirmedCheck(), this.#lastId);
    this.#confirmedId = confirmedId;
    if (confirmedId === this.#lastId) this.#fallback = null;
    this.#queues.read.settle(confirmedId, committed);
    this.#queues.leadership.settle(confirmedId, committed);
  }

  /** Ends the waits whose deadline has passed, and schedules heartbeats for a check that is overdue. */
  tick(now: number): void {
    this.#queues.read.expire(now);
    this.#queues.leadership.expire(now);
    const fallback = this.#fallback;
    if (fallback === null || now < fallback.at) return;
    this.#fallback = null;
    if (this.awaitedId === 0) return;
    if (this.#confirmedId < fallback.checkId) this.#cluster.heartbeatNow(now);
    else this.#scheduleFallback(now);
  }

  /** Ends all waits with this outcome. */
  endAll(end: ConfirmEnd): void {
    this.#queues.read.endAll(end);
    this.#queues.leadership.endAll(end);
  }
}
