/**
 * When a client may be answered. THE ACK RULE: an entry holds at write concern w when the w-th largest acked
 * length has reached its seq, the master's own length counting as one of them. Lengths decide, not
 * counts of acks, so a repeated ack or a node that comes back empty can never be counted wrongly.
 * The model is hashicorp/raft's `commitment.go`.
 */
import { majorityOf } from '../quorum.ts';
import { WaitQueue } from './wait-queue.ts';

/** How many nodes must hold a message, the master included. */
export type WriteConcern = number | 'majority' | 'all';

/** The number of nodes that `w` asks for in a cluster of `nodes`. */
export function nodesRequired(w: WriteConcern, nodes: number): number {
  if (w === 'all') return nodes;
  return w === 'majority' ? majorityOf(nodes) : w;
}

/**
 * Why a wait ended: w nodes hold the entry, its deadline has passed, the node stops, there is a newer master, or the entry
 * was trimmed before w nodes held it.
 */
export type WaitEnd = 'holds' | 'time-is-up' | 'stopping' | 'fenced' | 'trimmed';

/** A client that waits until the entry at `seq` is on `w` nodes. */
export interface Waiter {
  readonly seq: number;
  /** How many nodes that is now: a majority, or all, follow the size of the cluster. */
  w: number;
  readonly concern: WriteConcern;
  /** When to stop waiting, on the core's clock in ms; Infinity for never. */
  readonly deadline: number;
  /** When it began to wait, on the same clock. */
  readonly since: number;
  /** Set by the tracker when the wait has ended, or the waiter was removed. */
  isOver?: true;
  /** Called exactly once, unless the waiter was removed. */
  readonly onEnd: (end: WaitEnd) => void;
}

export class WriteConcernTracker {
  /** Acked lengths, largest first; [w - 1] is the length that holds at write concern w. */
  readonly #lengths: number[] = [];
  /** [w - 1]: who waits for w nodes, by seq. */
  readonly #bySeq: WaitQueue<Waiter>[] = [];
  /** The waiters that have a deadline, by deadline. */
  readonly #byDeadline = new WaitQueue<Waiter>(({ deadline }) => deadline);

  constructor(nodes: number) {
    this.#setNodes(nodes);
  }

  get nodes(): number {
    return this.#lengths.length;
  }

  /** How many clients wait. */
  get waiting(): number {
    let count = 0;
    for (const waiters of this.#bySeq) count += waiters.size;
    return count;
  }

  /** When the oldest wait began; Infinity if nobody waits. */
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

  /** The smallest seq that anybody waits for; Infinity if nobody does. */
  get firstAwaited(): number {
    let seq = Number.POSITIVE_INFINITY;
    for (const waiters of this.#bySeq) seq = Math.min(seq, waiters.first?.seq ?? seq);
    return seq;
  }

  /** The largest seq that anybody waits for; 0 if nobody does. */
  get lastAwaited(): number {
    let seq = 0;
    for (const waiters of this.#bySeq) seq = Math.max(seq, waiters.last?.seq ?? 0);
    return seq;
  }

  /** Up to where the log is on at least `w` nodes, 1 to all of them. */
  lengthOn(w: number): number {
    return this.#lengths[w - 1] as number;
  }

  /** Whether the entry at `seq` is on at least `w` nodes. */
  isAckedBy(seq: number, w: number): boolean {
    return seq <= (this.#lengths[w - 1] ?? 0);
  }

  add(waiter: Waiter): void {
    this.#bySeq[waiter.w - 1]?.insert(waiter);
    if (waiter.deadline !== Number.POSITIVE_INFINITY) this.#byDeadline.insert(waiter);
  }

  /** Forgets a waiter that went away; its `onEnd` is not called. Does nothing if its wait is over. */
  remove(waiter: Waiter): void {
    if (waiter.isOver) return;
    waiter.isOver = true;
    this.#bySeq[waiter.w - 1]?.oneLeft();
    if (waiter.deadline !== Number.POSITIVE_INFINITY) this.#byDeadline.oneLeft();
  }

  /**
   * The cluster has so many nodes from now on. Who waits for a majority or all waits for those of the new size; who waits
   * for more nodes than there are waits no more.
   */
  resize(nodes: number): void {
    if (nodes === this.#lengths.length) return;
    const waiters = this.#bySeq.flatMap((list) => list.upTo());
    this.#setNodes(nodes);
    for (const waiter of waiters) {
      waiter.w = nodesRequired(waiter.concern, nodes);
      if (waiter.w <= nodes) this.#bySeq[waiter.w - 1]?.insert(waiter);
      else this.#end([waiter], 'time-is-up');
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

  /** Sets what every node holds now, and ends the waits whose write concern holds. */
  update(lengths: readonly number[]): void {
    this.#sort(lengths);
    for (let index = 0; index < this.#bySeq.length; index += 1) {
      const waiters = this.#bySeq[index] as WaitQueue<Waiter>;
      const acked = this.#lengths[index] as number;
      if (waiters.first === undefined || waiters.first.seq > acked) continue;
      this.#end(waiters.upTo(acked), 'holds');
    }
  }

  /** Sorts the lengths, largest first: by insertion and in place, because every append does it. */
  #sort(lengths: readonly number[]): void {
    for (let count = 0; count < lengths.length; count += 1) {
      const length = lengths[count] as number;
      let place = count;
      for (; place > 0 && (this.#lengths[place - 1] as number) < length; place -= 1) {
        this.#lengths[place] = this.#lengths[place - 1] as number;
      }
      this.#lengths[place] = length;
    }
  }

  /** Ends the wait of all whose deadline has come. */
  expire(now: number): void {
    this.#end(this.#byDeadline.upTo(now), 'time-is-up');
  }

  /** Ends every wait for an entry up to `seq`, for this reason; all waits without `seq`. */
  endAll(end: WaitEnd, seq = Number.POSITIVE_INFINITY): void {
    for (const waiters of this.#bySeq) this.#end(waiters.upTo(seq), end);
  }

  #end(waiters: readonly Waiter[], end: WaitEnd): void {
    for (const waiter of waiters) this.remove(waiter);
    for (const waiter of waiters) waiter.onEnd(end);
  }
}
