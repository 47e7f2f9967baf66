/**
 * The stream that is open to one secondary: which frames to send on it and when, and when it has been quiet for too
 * long. It is in one of two states, named as in etcd's raft: `Probe` until the first ack tells where the secondary is,
 * one frame at a time; then `Replicate`, a window of frames in which each continues the one before.
 */
import {
  countStarts,
  type EpochStart,
  type EpochsPart,
  indexOfEpoch,
  WHOLE,
} from '../log/epochs.ts';
import type { OutgoingFrame, Prepare } from '../protocol.ts';
import type { Status } from './failure-detector.ts';
import { frameEnd } from './frame-end.ts';
import { LINGER, lingerMs } from './linger.ts';
import { PauseExcuse } from './pause.ts';
import type { PeerContext } from './peer-ports.ts';
import type { Asked, Progress } from './progress.ts';

/** Epochs in one frame. A longer list is sent in several frames, of which only the last has messages. */
export const FRAME_EPOCHS_MAX = 2048;
/** Frames of one stream that may be without an ack. */
export const WINDOW_FRAMES_MAX = 8;
/** How long after the last frame a new committed length is sent in a frame of its own, in ms. */
export const COMMIT_NOTICE_MS = 10;
/** A stream without work for this long ends; the next append opens another. */
export const STREAM_IDLE_MS = 60_000;

/** A frame on its way: `from..to` was sent, its ack is not here yet. */
export interface SentFrame {
  readonly from: number;
  readonly to: number;
  readonly asked: Asked;
  /** Whether it brings a part of the list of epochs, after which nothing is compared yet. */
  readonly isPartial: boolean;
}

/** What a stream sends, for whom, and where to. */
export interface StreamContext extends PeerContext {
  readonly leadership: Prepare;
  readonly progress: Progress;
  /** How many readers there are, if this is one, for which nobody ever waits; 0 if it is a member. */
  readonly readers: () => number;
  /** From which length on the secondary is told to be complete; null if it is not told. */
  readonly completeFrom: number | null;
  /** The first seq of a failed frame that this stream retries, even if it is acknowledged by now; null for none. */
  readonly retryFrom: number | null;
  readonly sendFrame: (frame: OutgoingFrame) => void;
}

export class OutgoingStream {
  /** Numbers are never used twice. */
  readonly number: number;
  /** Frames without an ack, oldest first. */
  readonly inFlight: SentFrame[] = [];
  readonly #context: StreamContext;
  readonly #excuse = new PauseExcuse();
  isProbing = true;
  /** Behind the last entry that was sent. */
  #next: number;
  /** The context's `retryFrom` until the retry is sent; then null. */
  #retryFrom: number | null;
  /** The epochs of the log when the stream began: a list that comes in parts must not be trimmed between them. */
  readonly #epochs: readonly EpochStart[];
  /** Where the log began then, for the parts of the list. */
  readonly #listed: Pick<EpochsPart, 'start'>;
  /** Up to where the list of epochs was told, or need not be told. */
  #epochsTold: number;
  /** The committed length, and where the log begins, that were sent last. */
  #committedTold = 0;
  #startTold = 1;
  #sentAt = Number.NEGATIVE_INFINITY;
  /** When the oldest frame in flight last got further, or when an idle stream last heard an ack. */
  #quietSince: number;
  /** When what is in flight last got further without an ack. */
  #advancedAt = Number.NEGATIVE_INFINITY;

  /** @param tellsAllEpochs whether epochs are told as well that the secondary is known to have */
  constructor(number: number, context: StreamContext, tellsAllEpochs: boolean, now: number) {
    this.number = number;
    this.#context = context;
    const { epochs, start } = context.replica.log;
    this.#epochs = epochs;
    this.#listed = start === 1 ? {} : { start };
    this.#epochsTold = tellsAllEpochs ? 0 : this.#sharedEpochs();
    this.#next = context.progress.acked + 1;
    this.#retryFrom = context.retryFrom;
    this.#quietSince = now;
  }

  /**
   * The seq the next frame begins with: also what a heartbeat has shown to be there is not sent, except in a retry.
   * The first frame of a stream begins where the log does, if the secondary has less than what is trimmed.
   */
  get next(): number {
    const { progress, replica } = this.#context;
    const next = this.#retryFrom ?? Math.max(this.#next, progress.acked + 1);
    return this.isProbing ? Math.max(next, replica.log.start) : next;
  }

  /** Whether this stream was opened to retry a failed frame, and the retry has no ack yet. */
  get isRetrying(): boolean {
    return this.isProbing && this.#context.retryFrom !== null;
  }

  /** Whether what comes next was trimmed: another stream must tell the secondary where the log begins. */
  get isOvertaken(): boolean {
    return this.next < this.#context.replica.log.start;
  }

  /** Fills the window with frames that are full, or have lingered long enough (`linger.ts`). */
  fill(now: number): void {
    const { log, keys } = this.#context.replica;
    if (this.isProbing) this.#probe(now);
    while (this.#maySend) {
      const to = frameEnd(log, keys, this.next, log.length, this.#context.config.frameBytesMax);
      const isFull = to < log.length;
      if (!isFull && now < this.#lingersUntil()) return;
      this.#send(to, now);
    }
    if (now >= this.#commitNoticeAt) this.#send(this.next - 1, now);
  }

  /** The oldest frame in flight was acked. */
  acked(now: number): void {
    this.inFlight.shift();
    this.#quietSince = now;
    this.#excuse.renew();
  }

  /** The first ack has told where the secondary is: go on from there, in a window. */
  replicate(): void {
    if (!this.isProbing) return;
    this.isProbing = false;
    this.#next = this.#context.progress.acked + 1;
  }

  /** The oldest frame in flight is getting further, though there is no ack yet. */
  advanced(now: number): void {
    if (this.inFlight.length === 0) return;
    this.#quietSince = now;
    this.#advancedAt = now;
    this.#excuse.renew();
  }

  /** Whether what was sent may never arrive, to a secondary that is heard again and had this status before. */
  mayHang(statusBefore: Status): boolean {
    if (this.inFlight.length === 0) return false;
    return statusBefore === 'Unhealthy' || (statusBefore === 'Suspected' && this.isProbing);
  }

  /** When a frame is due that waits for company, in ms; Infinity for never. */
  get frameAt(): number {
    return Math.min(
      this.#maySend ? this.#lingersUntil() : Number.POSITIVE_INFINITY,
      this.#commitNoticeAt,
    );
  }

  /** When the stream has been quiet for too long, in ms. */
  get quietUntil(): number {
    if (this.inFlight.length === 0) return this.#quietSince + STREAM_IDLE_MS;
    return this.#quietSince + this.patienceMs;
  }

  /**
   * How long the oldest frame in flight may stand still, in ms: the time-out, and where it has been getting
   * further for longer than that, as long as that. For what the socket has taken may be in buffers on
   * the way, megabytes of them, and comes out of there no faster than it went in.
   */
  get patienceMs(): number {
    const { asked } = this.inFlight[0] as SentFrame;
    return Math.max(this.#context.config.replicationTimeoutMs, this.#advancedAt - asked.at);
  }

  /** Whether the silence that is noticed now is excused by the master's own pause; then its time begins anew. */
  isExcused(now: number): boolean {
    const isExcused = this.#excuse.excuses(now - this.quietUntil);
    if (isExcused) this.#quietSince = now;
    return isExcused;
  }

  /** How many of our epochs need not be told: as far as we know, it has them and the one behind them. */
  #sharedEpochs(): number {
    const { acked, isLogMatched, newest } = this.#context.progress;
    const epochs = this.#epochs;
    if (epochs.length <= this.#epochsMax) return 0;
    if (isLogMatched) return Math.max(0, countStarts(epochs, acked) - 1);
    return newest === null ? 0 : Math.max(0, indexOfEpoch(epochs, newest));
  }

  get #epochsMax(): number {
    return this.#context.config.frameEpochsMax ?? FRAME_EPOCHS_MAX;
  }

  get #maySend(): boolean {
    if (this.next > this.#context.replica.log.length) return false;
    return this.inFlight.length < (this.isProbing ? 1 : WINDOW_FRAMES_MAX);
  }

  /** When a frame that is not full may go. */
  #lingersUntil(): number {
    const { config, lastAwaited, readers } = this.#context;
    const linger = config.linger ?? LINGER;
    return (
      this.#sentAt + lingerMs(linger, readers(), this.inFlight.length, lastAwaited() >= this.next)
    );
  }

  /**
   * When to send the committed length, or where the log begins, in a frame without entries. Infinity if the secondary
   * knows it, if another frame is on its way or comes soon, or if it does not understand it.
   */
  get #commitNoticeAt(): number {
    const { config, progress, replica } = this.#context;
    const isIdle = !this.isProbing && this.inFlight.length === 0 && this.next > replica.log.length;
    const isAhead = replica.committed > this.#committedTold || replica.log.start > this.#startTold;
    const isNews = isAhead && progress.isComplete !== null;
    if (!isIdle || !isNews) return Number.POSITIVE_INFINITY;
    return this.#sentAt + (config.commitNoticeMs ?? COMMIT_NOTICE_MS);
  }

  /**
   * Sends all parts but the last of a list of epochs that does not fit one frame. The last one goes with entries, or
   * in a frame of its own if only the logs are to be compared.
   */
  #probe(now: number): void {
    const { replica, progress } = this.#context;
    const epochs = this.#epochs;
    while (
      epochs.length - this.#epochsTold > this.#epochsMax &&
      this.inFlight.length < WINDOW_FRAMES_MAX
    ) {
      const offset = this.#epochsTold;
      this.#epochsTold += this.#epochsMax;
      const starts = epochs.slice(offset, this.#epochsTold);
      this.#sendFrame(this.next - 1, starts, { offset, hasMore: true, ...this.#listed }, now);
    }
    // All that it lacks may be trimmed: then it is told that alone.
    const { start, length } = replica.log;
    const isTrimmed = progress.acked < start - 1 && this.next > length;
    if (this.inFlight.length === 0 && (progress.mustCompare || isTrimmed)) {
      this.#send(this.next - 1, now);
    }
  }

  #send(to: number, now: number): void {
    if (!this.isProbing || this.inFlight.length > 0) {
      this.#sendFrame(to, null, WHOLE, now);
      return;
    }
    const offset = this.#epochsTold;
    const part = { offset, hasMore: false, ...this.#listed };
    if (offset === 0) this.#sendFrame(to, this.#epochs, WHOLE, now);
    else this.#sendFrame(to, this.#epochs.slice(offset), part, now);
  }

  /** A frame with epochs says as well for which incarnation it is, and from which length on that is complete. */
  #sendFrame(
    to: number,
    epochs: readonly EpochStart[] | null,
    part: EpochsPart,
    now: number,
  ): void {
    const { leadership, replica, progress, completeFrom, sendFrame } = this.#context;
    const { logId, epoch, writer } = leadership;
    const { log, keys, committed } = replica;
    const from = this.next;
    if (this.inFlight.length === 0) this.#quietSince = now;
    this.#sentAt = now;
    this.#next = to + 1;
    const isPartial = part.hasMore;
    this.inFlight.push({ from, to, asked: progress.asking(now), isPartial });
    if (!isPartial) this.#retryFrom = null;
    if (!isPartial) [this.#committedTold, this.#startTold] = [committed, log.start];
    const frame = { logId, epoch, writer, committed, log, keys, from, to, epochs, part };
    const bootId = progress.bootId as string;
    const told = completeFrom === null ? {} : { completeFrom };
    sendFrame(epochs === null ? frame : { ...frame, bootId, ...told });
  }
}
