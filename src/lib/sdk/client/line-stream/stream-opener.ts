/** Opens a bulk stream, a pull stream or a read stream once a sender has steady traffic, and keeps it until it closes. */
import { IS_BROWSER } from '../../../protocol/outbound/one-shot-body.ts';
import { afterRealMs } from '../real-timers.ts';
import { BulkStream, PAUSE_MS_MAX, type Post, type StreamOptions } from './bulk-stream.ts';
import type { RouteHealth } from './route-health.ts';

/**
 * A stream is opened after this many requests without an idle period. Browsers cannot stream a
 * request body.
 */
const BUSY_REQUESTS = IS_BROWSER ? Number.POSITIVE_INFINITY : 10;
/**
 * How long a new stream may take to prove that it is faster than plain requests: `fixedMs` plus
 * `roundTrips` round trips, but at most `msMax`.
 */
const PROOF = { fixedMs: 100, roundTrips: 8, msMax: 2000 };

export class StreamOpener {
  readonly #post: Post;
  readonly #options: StreamOptions;
  readonly #health: RouteHealth;
  /** `starting` until the timer that opens it fires. */
  #stream: BulkStream | 'starting' | null = null;
  /** The plain requests since the last idle period or failure. */
  #inARow = 0;
  #isClosed = false;
  #globalFetch = globalThis.fetch;

  constructor(post: Post, options: StreamOptions, health: RouteHealth) {
    this.#post = post;
    this.#options = options;
    this.#health = health;
  }

  /** The stream, if it takes lines. */
  get open(): BulkStream | null {
    return this.#stream instanceof BulkStream && this.#stream.isOpen ? this.#stream : null;
  }

  /**
   * Call before choosing between a line and a request. Lines would bypass a test's stub of `fetch`, so
   * the sender starts over with plain requests. Outstanding results still arrive.
   */
  closeIfFetchChanged(): void {
    if (this.#globalFetch === globalThis.fetch) return;
    this.#globalFetch = globalThis.fetch;
    if (this.#stream === null) return;
    this.#inARow = 0;
    if (this.#stream instanceof BulkStream) this.#stream.close(false);
    this.#stream = null;
  }

  /**
   * Counts a plain request that could have been a line.
   * @param pauseMs the time since the previous request or line
   */
  noteRequest(pauseMs: number): void {
    const health = this.#health;
    this.#inARow = this.#isIdlePeriod(pauseMs) ? 1 : this.#inARow + 1;
    if (this.#inARow <= BUSY_REQUESTS || this.#stream !== null || !health.mayTryStream) return;
    this.#stream = 'starting';
    const proofMs = Math.min(PROOF.fixedMs + PROOF.roundTrips * health.roundTripMs, PROOF.msMax);
    // Only a timer closes an idle stream. So a timer also opens it: if timers never fire, no stream
    // is left open.
    afterRealMs(0, () => {
      this.closeIfFetchChanged();
      if (this.#isClosed || this.#stream !== 'starting') return;
      this.#stream = new BulkStream(this.#post, this.#options, proofMs, (hasFailed) => {
        this.#stream = null;
        // The next request replaces a spent stream, unless an idle period comes first.
        if (hasFailed) this.#inARow = 0;
        health.streamClosed(hasFailed);
      });
    });
  }

  /** Call when a request got no response. The retries of an outage are not steady traffic. */
  noteFailure(): void {
    this.#inARow = 0;
  }

  /** Whether a stream would have closed during this pause. */
  #isIdlePeriod(pauseMs: number): boolean {
    const { idleMs, mayPause } = this.#options;
    if (pauseMs <= idleMs) return false;
    return pauseMs >= PAUSE_MS_MAX || !this.#health.mayTryPausingStream || !mayPause?.();
  }

  /** Closes the stream, and opens no other. Outstanding results still arrive. */
  close(): void {
    this.#isClosed = true;
    if (this.#stream instanceof BulkStream) this.#stream.close(false);
  }
}
