/**
 * Artificial faults, which make replication visible. Every frame passes here before a secondary applies it, and may be
 * delayed, overtaken by the next one, or fail before or after it is applied.
 */
import { copyMessages, packMessages } from './log/messages.ts';
import type { Frame } from './protocol.ts';
import { frameEvent, type LogEvent, type Refusal } from './refusal.ts';

/** Bytes of frames that may wait for their delay; further frames are refused. */
export const DELAYED_BYTES_MAX = 64 * 1024 * 1024;
/** Bytes that a delayed frame counts beside its messages, so that empty frames are not free. */
export const FRAME_OVERHEAD_BYTES = 512;
/**
 * How long a frame waits for another one to overtake it, in ms; then it is applied, though none has come. People must
 * be able to append twice meanwhile, and a master must not give up the stream (`REPLICATION_TIMEOUT_MS`).
 */
const OVERTAKEN_MS_MAX = 8000;
/** The arrival of a frame that waits for no delay. */
const LONG_AGO = Number.NEGATIVE_INFINITY;
const NO_MESSAGES = { messages: packMessages([]), keys: [], traces: [] };

/** The artificial faults; see the configuration of the same names. */
export interface Faults {
  /** Wait before a frame is applied, from its arrival, in ms. */
  readonly delayMs: number;
  /** Probability, 0..1, to fail before applying a frame. */
  readonly errorRate: number;
  /** Probability, 0..1, to apply a frame and fail then. */
  readonly errorAfterApplyRate: number;
  /**
   * Whether every other frame with messages is overtaken by the next one; `delayMs` says then how long after that it is
   * applied. Only there while it is on, because older nodes refuse fields that they do not know.
   */
  readonly reorder?: boolean;
}

/** Two numbers in [0, 1), one for each rate, drawn when the frame arrived. */
export type FaultDraws = readonly [before: number, after: number];

/** A frame on its way to the secondary; `reply` is what that needs to answer it. */
interface Delayed<Reply> {
  readonly frame: Frame;
  /** From when its delay counts. */
  readonly arrivedAt: number;
  readonly draws: FaultDraws;
  readonly reply: Reply;
}

export class FaultInjector<Reply> {
  faults: Faults;
  /** In the order in which they will be applied. */
  readonly delayed: Delayed<Reply>[] = [];
  #delayedBytes = 0;
  /** The last of them, if it waits for the next frame to overtake it. */
  #overtaken: Delayed<Reply> | null = null;
  /** Where the last frame began whose messages were sent back. */
  #sentBack = 0;
  readonly #logEvent: (event: LogEvent) => void;

  constructor(faults: Faults, logEvent: (event: LogEvent) => void) {
    this.faults = faults;
    this.#logEvent = logEvent;
  }

  set(faults: Partial<Faults>): void {
    const { reorder = false, ...others } = { ...this.faults, ...faults };
    this.faults = reorder ? { ...others, reorder } : others;
    if (!reorder) this.#overtaken = null;
    this.#logEvent({ level: 'info', event: 'faults-set', fields: { ...this.faults } });
  }

  /** Queues a frame, or refuses it if too much waits. Its bytes are copied unless it is due at once. */
  admit(arrived: Frame, draws: FaultDraws, now: number, reply: Reply): Refusal | null {
    const { delayMs, reorder } = this.faults;
    const frame = reorder ? this.#sentBackOnce(arrived) : arrived;
    const bytes = costOf(frame);
    if (this.#delayedBytes + bytes > DELAYED_BYTES_MAX && this.delayed.length > 0) {
      return { kind: 'refused', problem: 'overloaded', limit: DELAYED_BYTES_MAX };
    }
    const isDue = this.delayed.length === 0 && delayMs === 0 && !reorder;
    const own = isDue ? frame : { ...frame, messages: copyMessages(frame.messages) };
    const delayed = { frame: own, arrivedAt: now, draws, reply };
    this.#delayedBytes += bytes;
    if (reorder) this.#mix(delayed);
    else this.delayed.push(delayed);
    return null;
  }

  /** When the next frame is due, in ms; Infinity if none waits. */
  get nextAt(): number {
    const [first] = this.delayed;
    if (first === undefined) return Number.POSITIVE_INFINITY;
    return first.arrivedAt + (first === this.#overtaken ? OVERTAKEN_MS_MAX : this.faults.delayMs);
  }

  /** Takes the next frame out of the queue. */
  shift(): Delayed<Reply> {
    const next = this.delayed.shift() as Delayed<Reply>;
    if (next === this.#overtaken) this.#overtaken = null;
    this.#delayedBytes -= costOf(next.frame);
    return next;
  }

  /** The error that the draws inject before a frame is applied, or after; null for none. */
  errorOf({ frame, draws: [before, after] }: Delayed<Reply>, applied: boolean): Refusal | null {
    const { errorRate, errorAfterApplyRate } = this.faults;
    if (applied ? after >= errorAfterApplyRate : before >= errorRate) return null;
    const event = applied ? 'fault-after-apply' : 'fault-before-apply';
    this.#logEvent(frameEvent(frame, event, { from: frame.from }));
    return { kind: 'refused', problem: 'injected-fault', applied };
  }

  /**
   * A master sends nothing behind the first frame of a stream, the one with epochs, before that is answered: nothing can
   * overtake it. So it is taken without its messages, and they come again in the next one.
   */
  #sentBackOnce(frame: Frame): Frame {
    const isFirst = frame.epochs !== null && frame.messages.ends.length > 0;
    if (!isFirst || this.#overtaken !== null || frame.from === this.#sentBack) return frame;
    this.#sentBack = frame.from;
    this.#logEvent(frameEvent(frame, 'fault-sent-back'));
    return { ...frame, ...NO_MESSAGES };
  }

  /** Every other frame with messages waits until the next one has come, which is applied at once. */
  #mix(delayed: Delayed<Reply>): void {
    const { frame, arrivedAt } = delayed;
    const atOnce = { ...delayed, arrivedAt: LONG_AGO };
    const overtaken = this.#overtaken;
    if (overtaken !== null) {
      this.#overtaken = null;
      // The gap stays for as long as the delay says, so that it can be seen.
      this.delayed.splice(-1, 1, atOnce, { ...overtaken, arrivedAt });
    } else if (frame.epochs !== null || frame.messages.ends.length === 0) {
      this.delayed.push(atOnce);
    } else {
      this.#overtaken = delayed;
      this.delayed.push(delayed);
      this.#logEvent(frameEvent(frame, 'fault-reorder'));
    }
  }
}

/** Bytes of memory that a delayed frame takes, roughly. */
function costOf({ messages, keys, epochs }: Frame): number {
  const parts = 1 + keys.length + (epochs?.length ?? 0);
  return messages.bytes.length + parts * FRAME_OVERHEAD_BYTES;
}
