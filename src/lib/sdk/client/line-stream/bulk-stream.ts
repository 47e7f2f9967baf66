/**
 * A bulk stream: one long `POST /appends` whose request and response bodies both stay open. A line
 * costs much less than a `fetch`. But proxies may buffer or delay the lines, and the stream may
 * occupy the only connection of a pool. So a new stream has to prove itself: appends use it only
 * after a ping on the stream was faster than the same ping in a separate request. The pull
 * stream of a worker and the read stream work in the same way, and count each pull or read as one append.
 */

import { type AppendResult, readResultLine } from '../../../protocol/appends/append-result.ts';
import { encodeCancel, encodeLines } from '../../../protocol/appends/bulk-request.ts';
import { readLines } from '../../../protocol/outbound/chunks.ts';
import { afterRealMs } from '../real-timers.ts';

/** Cancels an append that does not exist, so its only effect is the blank line in response. */
const PING = encodeCancel(Number.MAX_SAFE_INTEGER);
/** How many pings on the stream may try to beat the plain request. */
const PINGS_MAX = 8;
/** The longest interval between checks for idleness and silence, in ms. */
const CHECK_MS_MAX = 1000;
/** How long the response may take to end after the request body has, in ms; then the request is aborted. */
const CLOSE_MS = 250;
/** The longest pause across which a stream stays open, in ms. An idle worker's long polls take at least as long. */
export const PAUSE_MS_MAX = 1000;
/** A stream is spent at this age, in ms. Proxies cut requests that last long, and wait for them at a reload. */
const STREAM_MS_MAX = 4000;
/** A stream is spent after this many bytes. Many proxies accept 1 MiB. */
const STREAM_BYTES_MAX = 512 * 1024;

const utf8 = new TextEncoder();

export type Post = (
  request: { readonly path: string; readonly headers: Readonly<Record<string, string>> },
  body: string | ReadableStream<Uint8Array>,
  signal: AbortSignal,
) => Promise<Response>;

export interface StreamOptions {
  /**
   * The stream is closed after this long without appends, in ms, because an open request keeps its
   * process alive.
   */
  readonly idleMs: number;
  /** While this returns true, a stream that is not spent stays open across pauses of up to `PAUSE_MS_MAX`. */
  readonly mayPause?: () => boolean;
  /**
   * The stream fails after this long without a byte while results are outstanding, in ms. A node
   * sends one every second.
   */
  readonly silenceMs: number;
  /** A line that is a response to a ping, as a blank line always is. */
  readonly pong?: string;
}

/** The receiver of the results of one line. */
export interface LineListener {
  /** The number of appends in the line. */
  readonly count: number;
  /** `at` counts from the first append of the line. Must not throw. */
  onResult(result: AppendResult): void;
  /** The stream has failed, and the outcome of the remaining appends is unknown. */
  onError(error: unknown): void;
}

interface OpenLine {
  /** The index of its first append in the stream. */
  readonly start: number;
  readonly listener: LineListener;
  remaining: number;
}

export class BulkStream {
  readonly #post: Post;
  readonly #options: StreamOptions;
  readonly #onClose: (hasFailed: boolean) => void;
  readonly #abort = new AbortController();
  /** Null once the request body has ended. */
  #body: ReadableStreamDefaultController<Uint8Array> | null = null;
  /** `closing`: it takes no more lines, and outstanding results still arrive. */
  #state: 'proving' | 'open' | 'closing' | 'closed' = 'proving';
  /** Lines with outstanding results, in order. */
  readonly #lines: OpenLine[] = [];
  #nextIndex = 0;
  readonly #openedAt = performance.now();
  #sentBytes = 0;
  /**
   * The time since a byte arrived, or since a line was sent on an idle stream. It is the sum of the
   * check intervals, because tests may fake the clock.
   */
  #quietMs = 0;
  #onPong: (() => void) | null = null;

  /**
   * @param proofMs how long the proof may take; in a pool of one connection, other requests wait that long
   * @param onClose called once, when the stream takes no more lines
   */
  constructor(
    post: Post,
    options: StreamOptions,
    proofMs: number,
    onClose: (hasFailed: boolean) => void,
  ) {
    this.#post = post;
    this.#options = options;
    this.#onClose = onClose;
    const body = new ReadableStream<Uint8Array>({
      start: (controller) => {
        this.#body = controller;
      },
      cancel: () => {
        this.#body = null;
      },
    });
    const giveUp = () => this.#state === 'proving' && this.close(true);
    this.#prove().then(giveUp, giveUp);
    this.#read(body).catch((error: unknown) => this.abort(error));
    afterRealMs(proofMs, giveUp);
    this.#checkLater();
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  /** Whether the stream should be replaced before a proxy cuts it. */
  get isSpent(): boolean {
    return performance.now() - this.#openedAt > STREAM_MS_MAX || this.#sentBytes > STREAM_BYTES_MAX;
  }

  /** The number of lines with outstanding results. */
  get openLines(): number {
    return this.#lines.length;
  }

  /** Sends a line on an open stream. Returns a function that cancels its wait. */
  send(text: string, listener: LineListener): () => void {
    const cancel = this.#addLine(listener);
    this.#write(text);
    return cancel;
  }

  /** As `send`, for the text of one line per listener. It is written at once, because each write is a system call. */
  sendAll(text: string, listeners: readonly LineListener[]): (() => void)[] {
    const cancels = listeners.map((listener) => this.#addLine(listener));
    this.#write(text);
    return cancels;
  }

  #addLine(listener: LineListener): () => void {
    const line = { start: this.#nextIndex, listener, remaining: listener.count };
    if (this.#lines.push(line) === 1) this.#quietMs = 0;
    this.#nextIndex += listener.count;
    return () => {
      if (line.remaining > 0 && this.#remove(line) && this.isOpen)
        this.#write(encodeCancel(line.start));
    };
  }

  /** Ends the request body, after which a node ends its response. The connection can then be reused. */
  close(hasFailed: boolean): void {
    if (this.#state === 'closing' || this.#state === 'closed') return;
    this.#state = 'closing';
    this.#quietMs = 0;
    this.#closeBody();
    this.#onClose(hasFailed);
  }

  async #prove(): Promise<void> {
    // The first ping is not measured. It is sent with the request headers, which even a proxy that
    // delays lines forwards at once.
    await this.#ping();
    if (this.#state !== 'proving') return;
    const startedAt = performance.now();
    const request = encodeLines(PING);
    await (await this.#post(request, request.body, this.#abort.signal)).arrayBuffer();
    const plainMs = performance.now() - startedAt;
    // A busy machine delays some pings, but a proxy that holds lines back delays all of them.
    for (let pings = 0; pings < PINGS_MAX && this.#state === 'proving'; pings += 1) {
      if ((await this.#ping()) < plainMs && this.#state === 'proving') this.#state = 'open';
    }
  }

  /** Resolves with the round-trip time, in ms. */
  #ping(): Promise<number> {
    const startedAt = performance.now();
    return new Promise((resolve) => {
      this.#onPong = () => resolve(performance.now() - startedAt);
      this.#write(PING);
    });
  }

  async #read(body: ReadableStream<Uint8Array>): Promise<never> {
    const { signal } = this.#abort;
    const response = await this.#post(encodeLines(''), body, signal);
    if (!response.ok) throw new Error(`the bulk stream was rejected with ${response.status}`);
    for await (const lines of readLines(response, signal)) {
      this.#quietMs = 0;
      for (const line of lines) {
        if (line === '' || line === this.#options.pong) this.#onPong?.();
        else this.#dispatch(readResultLine(line));
      }
    }
    throw new Error('the node has ended the bulk stream');
  }

  #dispatch(result: AppendResult): void {
    const line = this.#lines.find(({ start, listener }) => result.at < start + listener.count);
    // The line was cancelled.
    if (line === undefined || result.at < line.start) return;
    line.remaining -= result.count;
    if (line.remaining <= 0) this.#remove(line);
    line.listener.onResult(Object.assign(result, { at: result.at - line.start }));
  }

  #remove(line: OpenLine): boolean {
    const index = this.#lines.indexOf(line);
    if (index >= 0) this.#lines.splice(index, 1);
    return index >= 0;
  }

  #write(text: string): void {
    const bytes = utf8.encode(text);
    this.#sentBytes += bytes.length;
    this.#body?.enqueue(bytes);
  }

  #checkLater(): void {
    const { idleMs, silenceMs } = this.#options;
    const intervalMs = Math.min(idleMs, CHECK_MS_MAX);
    afterRealMs(intervalMs, () => {
      if (this.#state === 'closed') return;
      const isIdle = this.#lines.length === 0;
      if (isIdle && this.isOpen && this.#hasIdledTooLong) this.close(false);
      else if (isIdle && this.#state === 'closing' && this.#quietMs >= CLOSE_MS) this.abort(null);
      else if (!isIdle && this.#quietMs >= silenceMs)
        this.abort(new Error(`timed out after ${silenceMs} ms`));
      this.#quietMs += intervalMs;
      this.#checkLater();
    });
  }

  get #hasIdledTooLong(): boolean {
    const { idleMs, mayPause } = this.#options;
    if (this.#quietMs < idleMs) return false;
    return this.#quietMs >= PAUSE_MS_MAX || this.isSpent || !mayPause?.();
  }

  /** Closes the connection, and fails the outstanding lines with this error. */
  abort(error: unknown): void {
    if (this.#state === 'closed') return;
    const wasClosing = this.#state === 'closing';
    this.#state = 'closed';
    this.#abort.abort();
    // An abort does not reach whatever reads the body, such as a mock of `fetch`.
    this.#closeBody();
    if (!wasClosing) this.#onClose(true);
    for (const { listener } of this.#lines.splice(0)) listener.onError(error);
  }

  #closeBody(): void {
    this.#body?.close();
    this.#body = null;
  }
}
