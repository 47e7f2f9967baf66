/**
 * The timestamps of a chunk's messages, run-length encoded, in ms since 1970. A message without a
 * timestamp stores the previous message's timestamp, negated. Absolute values never decrease, so a
 * lookup by time is a binary search.
 */
import { firstWhere } from '../binary-search.ts';

/** Capacity grows by this fraction, which keeps a run at 15 bytes or less. */
const GROWTH = 0.25;
const CAPACITY_MIN = 4;

export class ChunkTimes {
  /** The index of the first message of each run. */
  #from = new Uint32Array(CAPACITY_MIN);
  #times = new Float64Array(CAPACITY_MIN);
  #count = 0;

  /** The allocated memory. */
  get bytes(): number {
    return this.#from.byteLength + this.#times.byteLength;
  }

  /** Sets the timestamp of the messages from `index` on, replacing earlier values. */
  set(index: number, time: number): void {
    while (this.#count > 0 && (this.#from[this.#count - 1] as number) >= index) this.#count -= 1;
    if (this.#count > 0 && this.#times[this.#count - 1] === time) return;
    if (this.#count === this.#from.length) this.#grow();
    this.#from[this.#count] = index;
    this.#times[this.#count] = time;
    this.#count += 1;
  }

  #grow(): void {
    const capacity = Math.ceil(this.#count * (1 + GROWTH));
    const from = new Uint32Array(capacity);
    const times = new Float64Array(capacity);
    from.set(this.#from);
    times.set(this.#times);
    this.#from = from;
    this.#times = times;
  }

  /**
   * The stored timestamp of the message at `index`, which must exist; negated if it is inherited
   * from an earlier message.
   */
  at(index: number): number {
    return this.#times[this.#findRun(index)] as number;
  }

  /** The last index, at most `last`, that has the same timestamp as `index`. */
  endOf(index: number, last: number): number {
    const next = this.#findRun(index) + 1;
    return next < this.#count ? Math.min(last, (this.#from[next] as number) - 1) : last;
  }

  /** The run that covers `index`; -1 for none. */
  #findRun(index: number): number {
    const newest = this.#count - 1;
    // Most lookups are for the newest run.
    if ((this.#from[newest] as number) <= index) return newest;
    return firstWhere(0, this.#count, (run) => (this.#from[run] as number) > index) - 1;
  }

  /** A copy that covers only the first `count` messages. */
  shortened(count: number): ChunkTimes {
    const copy = new ChunkTimes();
    for (let run = 0; run < this.#count && (this.#from[run] as number) < count; run += 1) {
      copy.set(this.#from[run] as number, this.#times[run] as number);
    }
    return copy;
  }
}
