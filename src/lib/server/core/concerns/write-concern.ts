/**
 * Decides when an append may be acknowledged. An entry satisfies write concern w when the w-th
 * largest acked length, the master's own included, has reached its seq. The tracker compares
 * lengths instead of counting acks, so a duplicate ack or a node that restarts empty cannot be
 * miscounted. Modelled on `commitment.go` in hashicorp/raft.
 */

import type { WriteConcern } from '../../../protocol/appends/write-concern-value.ts';
import type { BlockedRange } from '../../../protocol/cluster/secondary-health.ts';
import { majorityOf } from '../quorum.ts';
import { EXAMINED_WAITERS_MAX, mergeBlockedRanges } from './blocked-ranges.ts';
import { WaitQueue } from './wait-queue.ts';

/** The number of nodes that `w` requires in a cluster of `nodes`. */
export function nodesRequired(w: WriteConcern, nodes: number): number {
  if (w === 'all') return nodes;
  return w === 'majority' ? majorityOf(nodes) : w;
}

/**
 * Why a wait ended: w nodes acknowledged the entry, the deadline passed, the node is stopping, a
 * newer master exists, or the entry was trimmed before w nodes acknowledged it. All values except
 * `acked` appear in log lines, as `reason`.
 */
export type WaitEnd = 'acked' | 'timeout' | 'stopping' | 'fenced' | 'trimmed';

/** A client that waits until the entry at `seq` is on `w` nodes. */
export interface Waiter {
  readonly seq: number;
  /** The number of entries of the append, which ends at `seq`; default 1. Only for reports. */
  readonly count?: number;
  /** `concern` as a number of nodes. For `majority` and `all` it follows the cluster size. */
  w: number;
  readonly concern: WriteConcern;
  /** When to stop waiting, on the core's clock in ms; Infinity for never. */
  readonly deadline: number;
  /** When the wait began, on the same clock. */
  readonly since: number;
  /** Set by the tracker when the wait ends or the waiter is removed. */
  isOver?: true;
  /** Called exactly once, unless the waiter was removed. */
  readonly onEnd: (end: WaitEnd) => void;
}

export class WriteConcernTracker {
  /**
   * Acked lengths in descending order: index w - 1 is the length that satisfies write concern w.
   */
  readonly #lengths: number[] = [];
  /** Index w - 1 has the waiters for w nodes, sorted by seq. */
  readonly #bySeq: WaitQueue<Waiter>[] = [];
  /** The waiters that have a deadline, sorted by deadline. */
  readonly #byDeadline = new WaitQueue<Waiter>(({ deadline }) => deadline);
  #lastAwaited = 0;

  constructor(nodes: number) {
    this.#setNodes(nodes);
  }

  get nodes(): number {
    return this.#lengths.length;
  }

  /** The number of waiting clients. */
  get waiting(): number {
    let count = 0;
    for (const waiters of this.#bySeq) count += waiters.size;
    return count;
  }

  /** The newest ranges of seqs that clients wait for. */
  blockedRanges(): BlockedRange[] {
    return mergeBlockedRanges(this.#bySeq.map((waiters) => waiters.last(EXAMINED_WAITERS_MAX)));
  }

  /** When the oldest wait began; Infinity if there are no waiters. */
  get oldestSince(): number {
    let since = Number.POSITIVE_INFINITY;
    for (const waiters of this.#bySeq) {
      for (const waiter of waiters.upTo()) since = Math.min(since, waiter.since);
    }
    return since;
  }

  /** The earliest deadline of a waiter; Infinity if none has one. */
  get nextDeadline(): number {
    return this.#byDeadline.first?.deadline ?? Number.POSITIVE_INFINITY;
  }

  /** The smallest awaited seq; Infinity if there are no waiters. */
  get firstAwaited(): number {
    let seq = Number.POSITIVE_INFINITY;
    for (const waiters of this.#bySeq) seq = Math.min(seq, waiters.first?.seq ?? seq);
    return seq;
  }

  /** The largest seq that a client waits for or has waited for; 0 before the first wait. */
  get lastAwaited(): number {
    return this.#lastAwaited;
  }

  /** The largest write concern of a waiter; 0 if there are no waiters. */
  get largestW(): number {
    return this.#bySeq.findLastIndex(({ size }) => size > 0) + 1;
  }

  /** The length that at least `w` nodes have acknowledged, for `w` from 1 to `nodes`. */
  lengthOn(w: number): number {
    return this.#lengths[w - 1] as number;
  }

  /** Whether the entry at `seq` is on at least `w` nodes. */
  isAckedBy(seq: number, w: number): boolean {
    return seq <= (this.#lengths[w - 1] ?? 0);
  }

  add(waiter: Waiter): void {
    this.#lastAwaited = Math.max(this.#lastAwaited, waiter.seq);
    this.#bySeq[waiter.w - 1]?.insert(waiter);
    if (waiter.deadline !== Number.POSITIVE_INFINITY) this.#byDeadline.insert(waiter);
  }

  /** Removes a waiter without calling its `onEnd`. Does nothing if the wait has already ended. */
  remove(waiter: Waiter): void {
    if (waiter.isOver) return;
    waiter.isOver = true;
    this.#bySeq[waiter.w - 1]?.noteRemoval();
    if (waiter.deadline !== Number.POSITIVE_INFINITY) this.#byDeadline.noteRemoval();
  }

  /**
   * Changes the cluster size. Waiters for `majority` or `all` adapt to it; waiters for more nodes
   * than remain end with `timeout`.
   */
  resize(nodes: number): void {
    if (nodes === this.#lengths.length) return;
    const waiters = this.#bySeq.flatMap((list) => list.upTo());
    this.#setNodes(nodes);
    for (const waiter of waiters) {
      waiter.w = nodesRequired(waiter.concern, nodes);
      if (waiter.w <= nodes) this.#bySeq[waiter.w - 1]?.insert(waiter);
      else this.#end([waiter], 'timeout');
    }
  }

  #setNodes(nodes: number): void {
    this.#lengths.length = 0;
    this.#bySeq.length = 0;
    for (let w = 1; w <= nodes; w += 1) {
      this.#lengths.push(0);
      this.#bySeq.push(new WaitQueue<Waiter>(({ seq }) => seq));
    }
  }

  /**
   * Sets the acked length of every node, and ends the waits whose write concern is now satisfied.
   */
  update(lengths: readonly number[]): void {
    this.#sort(lengths);
    for (let index = 0; index < this.#bySeq.length; index += 1) {
      const waiters = this.#bySeq[index] as WaitQueue<Waiter>;
      const acked = this.#lengths[index] as number;
      if (waiters.first === undefined || waiters.first.seq > acked) continue;
      this.#end(waiters.upTo(acked), 'acked');
    }
  }

  /**
   * Insertion sort into `#lengths`, descending. It runs on every append, so it must not allocate.
   */
  #sort(lengths: readonly number[]): void {
    for (let count = 0; count < lengths.length; count += 1) {
      const length = lengths[count] as number;
      let slot = count;
      for (; slot > 0 && (this.#lengths[slot - 1] as number) < length; slot -= 1) {
        this.#lengths[slot] = this.#lengths[slot - 1] as number;
      }
      this.#lengths[slot] = length;
    }
  }

  /** Ends the waits whose deadline has passed. */
  expire(now: number): void {
    this.#end(this.#byDeadline.upTo(now), 'timeout');
  }

  /** Ends the waits for entries up to `seq` (default: all waits) with this outcome. */
  endAll(end: WaitEnd, seq = Number.POSITIVE_INFINITY): void {
    for (const waiters of this.#bySeq) this.#end(waiters.upTo(seq), end);
  }

  #end(waiters: readonly Waiter[], end: WaitEnd): void {
    for (const waiter of waiters) this.remove(waiter);
    for (const waiter of waiters) waiter.onEnd(end);
  }
}
