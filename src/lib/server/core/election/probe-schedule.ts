/**
 * Decides how often a member checks that it can reach the master, and when a failure counts. A
 * brief stall is no reason to change an address or the master, so the probes must fail for a whole
 * election timeout. All times are in ms.
 */
import type { MasterCallResult } from '../node-ports.ts';
import type { ElectionConfig } from './election-timer.ts';

export class ProbeSchedule {
  readonly #config: ElectionConfig;
  /** When the first of the consecutive failed probes ended; null if the last probe did not fail. */
  #failingSince: number | null = null;

  constructor(config: ElectionConfig) {
    this.#config = config;
  }

  /** The delay before the next probe. */
  get pauseMs(): number {
    return this.#failingSince === null ? this.#config.timeoutMs : this.#config.heartbeatIntervalMs;
  }

  /** Whether the probes have failed for an election timeout. */
  isUnreachable(now: number): boolean {
    return this.#failingSince !== null && now - this.#failingSince >= this.#config.timeoutMs;
  }

  /**
   * Records a probe. Returns its result if that counts, and otherwise null.
   * @param result null if there was no master to probe
   */
  record(result: MasterCallResult | null, startedAt: number, now: number): MasterCallResult | null {
    if (result === null || result.problem === null) {
      this.#failingSince = null;
      return result;
    }
    const counts = this.isUnreachable(startedAt);
    this.#failingSince ??= now;
    return counts ? result : null;
  }
}
