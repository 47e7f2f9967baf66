/**
 * Exponential backoff between the attempts of one call. Each backoff is reported to `onRetry`,
 * because a call that retries without limit, such as an append while there is no master, would
 * otherwise stall silently.
 */
import { backoffMs } from '../../protocol/outbound/backoff.ts';
import type { CancelScope } from './cancel-scope.ts';
import { ElectionError, type NoAnswerError, type ProblemError, retryAfterMs } from './errors.ts';
import type { StallWarning } from './stall-warning.ts';

/** The maximum backoff during an election, in ms. Elections usually take less than a second. */
const ELECTION_BACKOFF_MS_MAX = 250;

/** The argument of `onRetry`: a failed attempt and the backoff that follows it. */
export interface Retry {
  /** The URLs of the nodes that are tried. */
  readonly nodes: readonly string[];
  /** Why the last attempt failed. */
  readonly error: ProblemError | NoAnswerError;
  /** The number of consecutive failures in which no node could serve the call. */
  readonly failures: number;
  /** The time since the call began or last got a successful response, in ms. */
  readonly failingMs: number;
  /** The backoff that starts now, in ms. */
  readonly pauseMs: number;
}

export interface RetryOptions {
  readonly backoffBaseMs: number;
  readonly backoffMaxMs: number;
  readonly onRetry: ((retry: Retry) => void) | undefined;
}

export class Backoff {
  readonly #nodes: readonly string[];
  readonly #options: RetryOptions;
  #failures = 0;
  #since: number;
  /**
   * Warns if the call stalls; null if the program has an `onRetry`, or the call has a time limit.
   */
  readonly stallWarning: StallWarning | null;

  /** @param nodes the URLs that are tried */
  constructor(
    nodes: readonly string[],
    options: RetryOptions,
    stallWarning: StallWarning | null,
    since = performance.now(),
  ) {
    this.#since = since;
    this.#nodes = nodes;
    this.#options = options;
    this.stallWarning = stallWarning;
  }

  /** Records progress, which resets the backoff. */
  succeeded(): void {
    this.#failures = 0;
    this.#since = performance.now();
  }

  /** Records that a node was responding until now, even if it sent nothing new. */
  noteResponse(): void {
    this.#since = performance.now();
    this.stallWarning?.noteResponse();
  }

  /**
   * Sleeps before the next attempt, longer after each consecutive failure.
   * @param minMs the minimum backoff; by default the `Retry-After` of the error
   */
  async pause(
    scope: CancelScope,
    error: ProblemError | NoAnswerError,
    minMs = retryAfterMs(error),
  ): Promise<void> {
    this.#failures += 1;
    await scope.sleep(this.report(error, minMs, this.#failures, performance.now() - this.#since));
  }

  /**
   * Reports a failure of a call that keeps its own count and time. Returns the backoff in ms.
   * @throws the error of `onRetry`
   */
  report(
    error: ProblemError | NoAnswerError,
    minMs: number,
    failures: number,
    failingMs: number,
  ): number {
    this.stallWarning?.failed(error);
    const { backoffBaseMs, backoffMaxMs, onRetry } = this.#options;
    const isElection = error instanceof ElectionError;
    const maxMs = isElection ? Math.min(ELECTION_BACKOFF_MS_MAX, backoffMaxMs) : backoffMaxMs;
    const delayMs = backoffMs(failures, backoffBaseMs, maxMs, Math.random());
    // The jitter is added to `Retry-After`, or all clients that got the same value would retry together.
    const pauseMs = minMs + delayMs;
    onRetry?.({ nodes: this.#nodes, error, failures, failingMs, pauseMs });
    return pauseMs;
  }
}
