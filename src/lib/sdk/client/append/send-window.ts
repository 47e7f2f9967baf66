/**
 * Decides when the next request may be sent. It tracks the attempts whose appends may not have their positions yet. Plain
 * requests can overtake each other, so only one is unplaced at a time; lines on the bulk stream are pipelined.
 */

import { afterRealMs } from '../real-timers.ts';
import type { BulkSender } from './bulk-sender.ts';
import type { PendingAppend } from './pending-append.ts';
import type { SendAttempt } from './send-attempt.ts';

/**
 * The limit of unplaced bytes on the bulk stream. Any more would only queue in the client while
 * their timeouts run.
 */
const PIPELINED_BYTES_MAX = 1024 * 1024;
/**
 * After a line with fewer appends than this, new appends linger until it has a result, but for at
 * most `ms`.
 */
const LINGER = { belowAppends: 100, ms: 5 };
/**
 * How long the client waits for a sign that a request is placed before it sends a probe, in ms.
 * `POST /appends` sends its response headers after 5 ms, unless a proxy buffers them. `POST
 * /messages` sends nothing before the result, so its probe is due after two round trips.
 */
const PROBE = { msMin: 10, msMax: 100, bytesPerMs: 2000 };

export class SendWindow {
  /** The limit for the next request. It is finite only during a slow start. */
  appendsMax = Number.POSITIVE_INFINITY;
  /** In the order in which they were sent. */
  readonly #unplaced: SendAttempt[] = [];
  readonly #onOpen: () => void;
  /**
   * The running timer of `#isOlderThan`. It sets `hasFired`, because tests may freeze the clock.
   */
  #timer: { readonly attempt: SendAttempt; readonly ms: number; hasFired: boolean } | null = null;

  /** @param onOpen called when `admits` may have become true */
  constructor(onOpen: () => void) {
    this.#onOpen = onOpen;
  }

  add(attempt: SendAttempt): void {
    this.#unplaced.push(attempt);
  }

  /** The attempt has its positions, and so have those before it. */
  placed(attempt: SendAttempt): void {
    const count = this.#unplaced.indexOf(attempt) + 1;
    if (count === 0) return;
    this.#unplaced.splice(0, count);
    this.appendsMax = this.appendsMax < 1000 ? 2 * this.appendsMax : Number.POSITIVE_INFINITY;
    this.#onOpen();
  }

  remove(attempt: SendAttempt): void {
    const index = this.#unplaced.indexOf(attempt);
    if (index < 0) return;
    this.#unplaced.splice(index, 1);
    this.#onOpen();
  }

  /**
   * Limits the next request to one append, and doubles the limit with each request that is placed.
   * When an append is rejected, the lines behind it fail with `out-of-order`. Without a slow start,
   * every such append would cause the whole backlog to be resent.
   */
  slowStart(): void {
    this.appendsMax = 1;
  }

  /**
   * Whether a request that begins with this append may be sent now. If not, `onOpen` is called when
   * that may have changed.
   * @param sender the sender of that request; by default the sender of the previous one
   */
  admits(next: PendingAppend, sender?: BulkSender): boolean {
    const last = this.#unplaced.at(-1);
    if (last === undefined) return true;
    if (this.#canPipeline(last, next, sender ?? last.plan.sender))
      return last.plan.appends.length >= LINGER.belowAppends || this.#isOlderThan(last, LINGER.ms);
    if (last.mayBlock && this.#isOlderThan(last, computeProbeMs(last))) last.probe();
    return false;
  }

  #canPipeline(last: SendAttempt, next: PendingAppend, sender: BulkSender): boolean {
    if (
      last.encoding !== 'stream' ||
      sender !== last.plan.sender ||
      Number.isFinite(this.appendsMax)
    )
      return false;
    const bytes = this.#unplaced.reduce((sum, attempt) => sum + attempt.bytes, 0);
    return (
      bytes < PIPELINED_BYTES_MAX &&
      sender.encodingFor(1, next.bytes, next.isSingleOnly, true) === 'stream'
    );
  }

  /**
   * Whether the attempt was sent at least `ms` ago. If not, starts a timer that calls `onOpen` at
   * that time.
   */
  #isOlderThan(attempt: SendAttempt, ms: number): boolean {
    const leftMs = attempt.sentAt + ms - performance.now();
    if (leftMs <= 0) return true;
    if (this.#timer?.attempt === attempt && this.#timer.ms === ms) return this.#timer.hasFired;
    const timer = { attempt, ms, hasFired: false };
    this.#timer = timer;
    afterRealMs(leftMs, () => {
      timer.hasFired = true;
      if (this.#timer === timer) this.#onOpen();
    });
    return false;
  }
}

function computeProbeMs({ encoding, bytes, plan }: SendAttempt): number {
  const singleMs = Math.min(PROBE.msMin + 2 * plan.sender.health.roundTripMs, PROBE.msMax);
  return (encoding === 'single' ? singleMs : PROBE.msMax) + bytes / PROBE.bytesPerMs;
}
