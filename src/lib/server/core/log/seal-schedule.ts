/**
 * When the open segment is sealed before it is full. A trim deletes only whole sealed segments, so
 * a slow log would otherwise keep trimmed text on disk indefinitely. Both rules use only the log:
 * they need no retention setting, and no state that a restart would lose.
 */
import type { Log } from './log.ts';
import type { PackedMessages } from './messages.ts';

/** Each rule seals at most once in this time, in ms. A failed seal is retried after it. */
export const SEAL_INTERVAL_MS = 10_000;
/** A segment may always span this much time, in ms. */
export const SEGMENT_SPAN_MS_MIN = 10 * 60_000;
/**
 * A segment spans at most this fraction of the oldest message's age. With retention that makes about
 * nine segments. Without it, segments get longer as the log ages: ten years need about 100.
 */
const SEGMENT_SPAN_SHARE = 1 / 8;

export class SealSchedule {
  readonly #log: Log;
  /** The earliest time for the next seal after a trim, on the core's clock. */
  #notBefore = Number.NEGATIVE_INFINITY;
  /** The timestamp of the append at which the span was last checked. */
  #checkedTime = 0;

  constructor(log: Log) {
    this.#log = log;
  }

  /** When the open segment is to be sealed because it has trimmed entries; Infinity if it has none. */
  get nextAt(): number {
    const { cold, coldLength, start } = this.#log;
    return cold !== null && start > coldLength + 1 ? this.#notBefore : Number.POSITIVE_INFINITY;
  }

  /** Whether `nextAt` has come. If so, the caller must try to seal. */
  takeDue(now: number): boolean {
    if (now < this.nextAt) return false;
    this.#notBefore = now + SEAL_INTERVAL_MS;
    return true;
  }

  /** Whether the open segment would span too much time with these messages, by their timestamps. */
  exceedsSpan({ times }: PackedMessages): boolean {
    const time = times?.at(-1)?.[1] ?? 0;
    // Not at every append, because the oldest timestamp may have to be loaded from disk.
    if (Math.abs(time - this.#checkedTime) < SEAL_INTERVAL_MS) return false;
    this.#checkedTime = time;
    const log = this.#log;
    const firstSeq = Math.max(log.start, log.coldLength + 1);
    if (log.cold === null || firstSeq > log.length) return false;
    const firstTime = log.newestTimeAt(firstSeq);
    const spanMs = time - firstTime;
    if (firstTime === 0 || spanMs < SEGMENT_SPAN_MS_MIN) return false;
    return spanMs >= SEGMENT_SPAN_SHARE * (time - log.newestTimeAt(log.start));
  }
}
