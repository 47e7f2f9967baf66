/**
 * Derives a secondary's status from its heartbeats. Consecutive misses make it Suspected and then
 * Unhealthy; a single response makes it Healthy again. A secondary that has never responded is
 * Unhealthy.
 *
 * Every failure counts as one miss, whether it is a refused connection, a reset, a timeout or a
 * malformed response.
 */
import type { Status } from '../../../protocol/cluster/secondary-health.ts';

export const STATUSES: readonly Status[] = ['Healthy', 'Suspected', 'Unhealthy'];

export interface FailureDetectorConfig {
  /** Consecutive misses that make a secondary Suspected; at least 1. */
  readonly suspectedAfterMisses: number;
  /** Consecutive misses that make it Unhealthy; at least `suspectedAfterMisses`. */
  readonly unhealthyAfterMisses: number;
}

export class FailureDetector {
  readonly #config: FailureDetectorConfig;
  #misses = 0;
  #hasResponded = false;

  constructor(config: FailureDetectorConfig) {
    this.#config = config;
  }

  get status(): Status {
    if (!this.#hasResponded || this.#misses >= this.#config.unhealthyAfterMisses)
      return 'Unhealthy';
    return this.#misses >= this.#config.suspectedAfterMisses ? 'Suspected' : 'Healthy';
  }

  /** Records a heartbeat response. */
  responded(): void {
    this.#hasResponded = true;
    this.#misses = 0;
  }

  /** Discards earlier responses, because they came from the wrong node. */
  forgetIdentity(): void {
    this.#hasResponded = false;
  }

  /** Records a missed heartbeat. */
  missed(): void {
    this.#misses += 1;
  }
}
