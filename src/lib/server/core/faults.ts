/**
 * Fault injection, for demonstrating replication. Every frame passes through here before a
 * secondary applies it. A frame can be delayed, overtaken by the next frame, or failed before or
 * after it is applied.
 */
import { copyMessages, packMessages } from './log/messages.ts';
import { frameEvent, type LogEvent, type Rejection } from './rejection.ts';
import type { Frame } from './rpc.ts';

/** Limit on the bytes of delayed frames. Further frames are rejected. */
export const DELAYED_BYTES_MAX = 64 * 1024 * 1024;
/** Bytes charged per delayed frame in addition to its messages, so that empty frames count too. */
export const FRAME_OVERHEAD_BYTES = 512;
/**
 * How long a frame waits to be overtaken before it is applied anyway, in ms. Long enough for a
 * person to append twice, and short enough that the master does not time out the stream
 * (`REPLICATION_TIMEOUT_MS`).
 */
const OVERTAKEN_MS_MAX = 8000;
/** The arrival time given to a frame that skips the delay. */
const LONG_AGO = Number.NEGATIVE_INFINITY;
const NO_MESSAGES = { messages: packMessages([]), keys: [], traces: [] };

/** The injected faults; see the settings of the same names. */
export interface Faults {
  /** Delay from a frame's arrival until it is applied, in ms. */
  readonly delayMs: number;
  /** Probability (0..1) of failing before a frame is applied. */
  readonly errorRate: number;
  /** Probability (0..1) of failing after a frame is applied. */
  readonly errorAfterApplyRate: number;
  /**
   * Whether every second frame with messages is overtaken by the next one, and applied `delayMs`
   * after it. Omitted when off.
   */
  readonly reorder?: boolean;
}

/** Two random numbers in [0, 1), one for each error rate, generated when the frame arrives. */
export type FaultRolls = readonly [before: number, after: number];

/** A queued frame. `reply` is the secondary's handle for responding to it. */
interface Delayed<Reply> {
  readonly frame: Frame;
  /** When the frame's delay starts. */
  readonly arrivedAt: number;
  readonly rolls: FaultRolls;
  readonly reply: Reply;
}

export class FaultInjector<Reply> {
  faults: Faults;
  /** In the order in which they will be applied. */
  readonly delayed: Delayed<Reply>[] = [];
  #delayedBytes = 0;
  /** The last queued frame, if it is waiting to be overtaken. */
  #overtaken: Delayed<Reply> | null = null;
  /** The first seq of the last frame that was stripped of its messages. */
  #strippedFrom = 0;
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

  /**
   * Queues a frame, or rejects it if the queue is full. Copies its bytes unless it is due
   * immediately.
   */
  admit(arrived: Frame, rolls: FaultRolls, now: number, reply: Reply): Rejection | null {
    const { delayMs, reorder } = this.faults;
    const frame = reorder ? this.#stripFirstFrame(arrived) : arrived;
    const bytes = estimateBytes(frame);
    if (this.#delayedBytes + bytes > DELAYED_BYTES_MAX && this.delayed.length > 0) {
      return { kind: 'rejected', problem: 'overloaded', limit: DELAYED_BYTES_MAX };
    }
    const isDue = this.delayed.length === 0 && delayMs === 0 && !reorder;
    const retained = isDue ? frame : { ...frame, messages: copyMessages(frame.messages) };
    const delayed = { frame: retained, arrivedAt: now, rolls, reply };
    this.#delayedBytes += bytes;
    if (reorder) this.#reorder(delayed);
    else this.delayed.push(delayed);
    return null;
  }

  /** When the next frame is due, in ms; Infinity if the queue is empty. */
  get nextAt(): number {
    const [first] = this.delayed;
    if (first === undefined) return Number.POSITIVE_INFINITY;
    return first.arrivedAt + (first === this.#overtaken ? OVERTAKEN_MS_MAX : this.faults.delayMs);
  }

  /** Takes the next frame out of the queue. */
  shift(): Delayed<Reply> {
    const next = this.delayed.shift() as Delayed<Reply>;
    if (next === this.#overtaken) this.#overtaken = null;
    this.#delayedBytes -= estimateBytes(next.frame);
    return next;
  }

  /**
   * The error to inject before the frame is applied, or after if `applied` is true; null for none.
   */
  injectError(
    { frame, rolls: [before, after] }: Delayed<Reply>,
    applied: boolean,
  ): Rejection | null {
    const { errorRate, errorAfterApplyRate } = this.faults;
    if (applied ? after >= errorAfterApplyRate : before >= errorRate) return null;
    const event = applied ? 'fault-after-apply' : 'fault-before-apply';
    this.#logEvent(frameEvent(frame, event, { from: frame.from }));
    return { kind: 'rejected', problem: 'injected-fault', applied };
  }

  /**
   * The first frame of a stream (the one with epochs) cannot be overtaken, because the master waits
   * for its ack before sending more. It is therefore applied without its messages, which the master
   * resends in the next frame.
   */
  #stripFirstFrame(frame: Frame): Frame {
    const isFirst = frame.epochs !== null && frame.messages.ends.length > 0;
    if (!isFirst || this.#overtaken !== null || frame.from === this.#strippedFrom) return frame;
    this.#strippedFrom = frame.from;
    this.#logEvent(frameEvent(frame, 'fault-sent-back'));
    return { ...frame, ...NO_MESSAGES };
  }

  /**
   * Holds back every second frame with messages until the next frame arrives, and applies that one
   * first.
   */
  #reorder(delayed: Delayed<Reply>): void {
    const { frame, arrivedAt } = delayed;
    const immediate = { ...delayed, arrivedAt: LONG_AGO };
    const overtaken = this.#overtaken;
    if (overtaken !== null) {
      this.#overtaken = null;
      // Keep the gap open for the configured delay, so that it can be observed.
      this.delayed.splice(-1, 1, immediate, { ...overtaken, arrivedAt });
    } else if (frame.epochs !== null || frame.messages.ends.length === 0) {
      this.delayed.push(immediate);
    } else {
      this.#overtaken = delayed;
      this.delayed.push(delayed);
      this.#logEvent(frameEvent(frame, 'fault-reorder'));
    }
  }
}

/** The approximate memory use of a delayed frame, in bytes. */
function estimateBytes({ messages, keys, epochs }: Frame): number {
  const parts = 1 + keys.length + (epochs?.length ?? 0);
  return messages.bytes.length + parts * FRAME_OVERHEAD_BYTES;
}
