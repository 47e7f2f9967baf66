/**
 * Parks reads until an entry becomes visible on this node: reads with `minSeq`, and tails. It
 * reuses `WriteConcernTracker` as a cluster of two, with the visible length as one node and the
 * committed length as the other. Wake-ups can be spurious, so callers must check again.
 */
import {
  type ReadConcern,
  type VisibleLengths,
  visibleLengthFor,
} from '../../../protocol/reads/read-concern.ts';
import { type WaitEnd, type Waiter, WriteConcernTracker } from './write-concern.ts';

/** Why a read stopped waiting. A truncation of the log also ends the wait with `timeout`. */
export type ReadEnd = Exclude<WaitEnd, 'fenced'>;

/**
 * The visible length is the larger of the two, so it is reached at w = 1; the committed length at w
 * = 2.
 */
const RANKS = { local: 1, majority: 2 } as const;

export class ReadBarrier {
  readonly #tracker = new WriteConcernTracker(2);
  #length = 0;
  #committed = 0;
  #revision = 0;
  #isStopped = false;

  /** When `expire` is next due, in ms; Infinity for never. */
  get nextDeadline(): number {
    return this.#tracker.nextDeadline;
  }

  /**
   * Waits until `seq` is visible at this read concern, or until `deadline` (ms). Calls `onEnd`
   * once, asynchronously. After `stop`, returns null and never calls `onEnd`.
   */
  await(
    seq: number,
    concern: ReadConcern,
    deadline: number,
    now: number,
    onEnd: (end: ReadEnd) => void,
  ): Waiter | null {
    if (this.#isStopped) return null;
    const waiter = { seq, w: RANKS[concern], deadline, since: now, onEnd } as Waiter;
    this.#tracker.add(waiter);
    return waiter;
  }

  /** Removes the waiter of a client that has disconnected. */
  cancel(waiter: Waiter): void {
    this.#tracker.remove(waiter);
  }

  /**
   * Sets the current lengths and the log's revision (see `Log`). If the log got shorter or the
   * revision changed, all waits end so that every read checks again.
   */
  update(lengths: VisibleLengths, revision: number): void {
    const { length } = lengths;
    const committed = visibleLengthFor(lengths, 'majority');
    const isRewritten = length < this.#length || revision !== this.#revision;
    if (isRewritten) this.#tracker.endAll('timeout');
    this.#revision = revision;
    if (length === this.#length && committed === this.#committed) return;
    this.#length = length;
    this.#committed = committed;
    this.#tracker.update([length, committed]);
  }

  /** Ends the waits whose deadline has passed. */
  expire(now: number): void {
    this.#tracker.expire(now);
  }

  /** Ends all waits and accepts no new ones. */
  stop(): void {
    this.#isStopped = true;
    this.#tracker.endAll('stopping');
  }
}
