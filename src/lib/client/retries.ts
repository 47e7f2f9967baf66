/**
 * The pauses between the attempts of one call, and what `onRetry` is told of them. A call that waits without limit,
 * such as an append while no master answers, would otherwise be silent.
 */
import { backoffMs } from '../core/replication/backoff.ts';
import { ElectionError, type NoAnswerError, type ProblemError, retryAfterMs } from './errors.ts';
import type { Scope } from './scope.ts';
import type { Wait } from './silence.ts';

/** An election is over in less than a second, as a rule: the longest pause while there is one, in ms. */
const ELECTION_PAUSE_MS_MAX = 250;

/** A pause before the next attempt. */
export interface Retry {
  /** The URLs of the nodes that are tried. */
  readonly nodes: readonly string[];
  /** Why the last attempt failed. */
  readonly error: ProblemError | NoAnswerError;
  /** How many times in a row no node could serve the call. */
  readonly failures: number;
  /** How long the call has been without success, in ms: since it began, or since the last answer. */
  readonly failingMs: number;
  /** How long the client waits now, in ms. */
  readonly pauseMs: number;
}

export interface RetryOptions {
  readonly backoffBaseMs: number;
  readonly backoffMaxMs: number;
  readonly onRetry: ((retry: Retry) => void) | undefined;
}

export class Retries {
  readonly #nodes: readonly string[];
  readonly #options: RetryOptions;
  #failures = 0;
  #since: number;
  /** Says why the call waits; null if the program does so itself, or the call ends soon in any case. */
  readonly wait: Wait | null;

  /** @param nodes the URLs that are tried */
  constructor(
    nodes: readonly string[],
    options: RetryOptions,
    wait: Wait | null,
    since = performance.now(),
  ) {
    this.#since = since;
    this.#nodes = nodes;
    this.#options = options;
    this.wait = wait;
  }

  /** Notes that the call got on: the next pause is a short one again. */
  succeeded(): void {
    this.#failures = 0;
    this.#since = performance.now();
  }

  /** Notes that a node has answered until now, though perhaps with nothing new. */
  heard(): void {
    this.#since = performance.now();
    this.wait?.heard();
  }

  /**
   * Waits before the next attempt: longer after each failure in a row.
   * @param leastMs the shortest pause; by default what the failure asks for
   */
  async pause(
    scope: Scope,
    error: ProblemError | NoAnswerError,
    leastMs = retryAfterMs(error),
  ): Promise<void> {
    this.#failures += 1;
    this.wait?.failed(error);
    const { backoffBaseMs, backoffMaxMs, onRetry } = this.#options;
    const isElection = error instanceof ElectionError;
    const mostMs = isElection ? Math.min(ELECTION_PAUSE_MS_MAX, backoffMaxMs) : backoffMaxMs;
    const delayMs = backoffMs(this.#failures, backoffBaseMs, mostMs, Math.random());
    // The jitter is added to `Retry-After`, or all clients that got the same value would retry together.
    const pauseMs = leastMs + delayMs;
    const failingMs = performance.now() - this.#since;
    onRetry?.({ nodes: this.#nodes, error, failures: this.#failures, failingMs, pauseMs });
    await scope.sleep(pauseMs);
  }
}
