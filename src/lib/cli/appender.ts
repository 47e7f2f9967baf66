/**
 * Appends batches sequentially, each after the response to the previous one, so the log keeps the
 * input order. Counts the stored messages, shows progress on a terminal, and reports on stderr
 * which nodes it is waiting for.
 */
import {
  NoAnswerError,
  ProblemError,
  type Receipt,
  type ReplicatedLogClient,
  type Retry,
  type Tags,
  type Unless,
  type WriteConcern,
} from '../../client.ts';
import { isAllUnreachable, THRESHOLDS } from './cluster.ts';
import { note } from './errors.ts';
import { PART_END } from './input.ts';
import type { StatusLine } from './output.ts';

/**
 * How often a pending write concern is polled and reported, in ms. The master waits in whole
 * seconds.
 */
const POLL_MS = 1000;
/**
 * The minimum time that an append may spend on master discovery while some node responds, in ms.
 */
const DISCOVERY_MS = 3000;
/**
 * How long a retry that is in flight may outlast the deadline, in ms. After an outage the client
 * starts its poll again, and the batch may be stored by then.
 */
const RETRY_GRACE_MS = 2 * POLL_MS;
/** The interval between progress updates, in ms. */
const PROGRESS_MS = 250;

export interface AppenderOptions {
  readonly w: WriteConcern | undefined;
  /**
   * How long consecutive batches may wait for `w` in total without an acknowledgement, in ms;
   * Infinity for no limit.
   */
  readonly waitMs: number;
  /** The idempotency key of the first batch. Later batches add `/<batch number>`. */
  readonly key: string;
  /**
   * The required log length before the first batch. No other writer may append between the batches
   * either.
   */
  readonly expectedLength: number | undefined;
  /** The tags of every message. */
  readonly tags: Tags | undefined;
  /** The condition of the first batch. Each later batch requires no match after the batch before it. */
  readonly unless: Unless | undefined;
}

export class Appender {
  readonly #client: ReplicatedLogClient;
  readonly #options: AppenderOptions;
  readonly #status: StatusLine;
  readonly #startedAt = performance.now();
  #progressAt = this.#startedAt;
  #batches = 0;
  /** Polls the last batch again; null if that batch had time to wait for `w` itself. */
  #repoll: ((signal: AbortSignal) => Promise<Receipt>) | null = null;
  /** When the wait for `w` ends, for the current batch and those that follow it without a pause. */
  #deadline = 0;
  #respondedAt = Number.NEGATIVE_INFINITY;
  /** Whether any node has ever responded. */
  #hasResponse = false;
  /** When the client's backoff for the current batch ends; Infinity if no attempt has failed. */
  #retryAt = Number.POSITIVE_INFINITY;
  /** Aborts the current batch if its deadline has passed; null before that. */
  #abortOverdue: (() => void) | null = null;
  #lastFailure = 'no master responds';
  /** The pending nodes that were last reported; cleared when a batch is acknowledged at once. */
  #reportedPending = '';
  /** The number of stored messages. */
  stored = 0;
  /** The number of messages that were sent but whose outcome is unknown. */
  unsure = 0;
  /** The receipt of the last batch; null until a batch is stored. */
  last: Receipt | null = null;

  constructor(client: ReplicatedLogClient, status: StatusLine, options: AppenderOptions) {
    this.#client = client;
    this.#status = status;
    this.#options = options;
  }

  /**
   * Appends the messages atomically.
   * @throws the errors of the client's `append`; NoAnswerError if no master responds before the
   *   deadline
   */
  async append(messages: readonly string[]): Promise<Receipt> {
    const { waitMs } = this.#options;
    this.#batches += 1;
    const now = performance.now();
    // A pause in the input restarts the deadline. Back-to-back batches share it, so they wait only
    // once for a node that is down.
    if (now - this.#respondedAt > PART_END.pauseMs) this.#deadline = now + waitMs;
    const limit = new AbortController();
    const limitMs = Math.max(this.#deadline - now, DISCOVERY_MS);
    const abort = () => limit.abort();
    const onLimit = () => {
      this.#abortOverdue = abort;
      if (performance.now() < this.#retryAt) abort();
      else timer = setTimeout(abort, RETRY_GRACE_MS);
    };
    let timer = Number.isFinite(limitMs) && setTimeout(onLimit, limitMs);
    this.#retryAt = Number.POSITIVE_INFINITY;
    try {
      const receipt = await this.#appendAndPoll(messages, limit.signal);
      this.last = receipt;
      this.#respondedAt = performance.now();
      if (receipt.status === 'acknowledged') this.#deadline = this.#respondedAt + waitMs;
      return receipt;
    } catch (error) {
      // A 421 is thrown after retries, and an earlier attempt may have stored the batch.
      if (error instanceof ProblemError && error.status !== 421) this.unsure = 0;
      if (!limit.signal.aborted) throw error;
      throw new NoAnswerError(`waited ${Math.round(limitMs / 1000)} s: ${this.#lastFailure}`);
    } finally {
      clearTimeout(timer || undefined);
      this.#abortOverdue = null;
    }
  }

  /** The seq of the last stored message; 0 if there is none. */
  get lastSeq(): number {
    return this.last === null ? 0 : this.last.seq + this.last.count - 1;
  }

  /**
   * Polls the last batch again if earlier batches had used up its time to wait. A node that has the
   * last batch has all earlier ones too, so `last` then gives the final status of the whole input.
   */
  async refreshLast(): Promise<void> {
    const limit = AbortSignal.timeout(DISCOVERY_MS);
    this.#deadline = performance.now() + POLL_MS;
    // Without a response, the previous receipt is still valid.
    this.last = (await this.#repoll?.(limit).catch(() => null)) ?? this.last;
  }

  /**
   * Gives up if no node has ever responded, because then there is probably no cluster. Once a node
   * has responded, retries continue, for example while the master restarts.
   * @throws the error of the retry
   */
  checkRetry(retry: Retry): void {
    const { error, failingMs, pauseMs } = retry;
    this.#lastFailure = error.message;
    this.#retryAt = performance.now() + pauseMs;
    this.#abortOverdue?.();
    this.#hasResponse ||= !isAllUnreachable(retry);
    const { waitMs } = this.#options;
    const giveUpMs = Number.isFinite(waitMs) ? waitMs : THRESHOLDS.unreachableMs;
    if (!this.#hasResponse && failingMs + pauseMs > giveUpMs) throw error;
  }

  /**
   * Waits for `w` in short polls, to report the pending nodes in between. All polls use the same
   * key, so the batch is stored once.
   */
  async #appendAndPoll(messages: readonly string[], signal: AbortSignal): Promise<Receipt> {
    const options = this.#options;
    const { w, tags } = options;
    const unless =
      options.unless && this.last !== null
        ? { tags: options.unless.tags, after: this.lastSeq }
        : options.unless;
    const expectedLength =
      options.expectedLength === undefined ? undefined : options.expectedLength + this.stored;
    const key = this.#batches === 1 ? options.key : `${options.key}/${this.#batches}`;
    const content = messages.length === 1 ? (messages[0] as string) : messages;
    const beganAt = performance.now();
    const leftMs = () => Math.max(0, this.#deadline - performance.now());
    const append = (attemptSignal: AbortSignal, onSent?: () => void) => {
      const waitMs = Math.min(leftMs(), POLL_MS);
      return this.#client.append(content, {
        w,
        key,
        expectedLength,
        tags,
        unless,
        waitMs,
        signal: attemptSignal,
        onSent,
      });
    };
    this.#repoll = this.#options.waitMs > 0 && leftMs() === 0 ? append : null;
    let receipt = await append(signal, () => {
      this.unsure = messages.length;
    });
    const { isDuplicate } = receipt;
    this.#hasResponse = true;
    this.unsure = 0;
    this.stored += messages.length;
    this.last = receipt;
    if (receipt.status === 'acknowledged') this.#reportedPending = '';
    while (receipt.status === 'pending' && leftMs() > POLL_MS / 2) {
      const pendingNodes = receipt.pending.join(', ');
      const text = `waiting for ${receipt.w} nodes to acknowledge seq ${receipt.seq}; pending: ${pendingNodes}`;
      this.#status.show(text);
      const isLong = performance.now() - beganAt >= THRESHOLDS.warnMs;
      if (isLong && pendingNodes !== this.#reportedPending && !process.stderr.isTTY) {
        note(text);
        this.#reportedPending = pendingNodes;
      }
      receipt = await append(signal).catch((error) => {
        if (!signal.aborted) throw error;
        return receipt;
      });
    }
    return { ...receipt, isDuplicate };
  }

  /** Updates the progress line, at most every `PROGRESS_MS`. */
  showProgress(): void {
    const now = performance.now();
    if (now - this.#progressAt < PROGRESS_MS) return;
    this.#progressAt = now;
    const perSecond = Math.round((1000 * this.stored) / (now - this.#startedAt));
    this.#status.show(`${this.stored} messages, ${perSecond}/s`);
  }
}
