/**
 * The retry state of replication to one secondary: consecutive failures, the last error, and when
 * to retry.
 */

import type { DeliveryFailure } from '../../../protocol/cluster/secondary-health.ts';
import { backoffMs } from '../../../protocol/outbound/backoff.ts';
import { type LogEvent, seqFields } from '../rejection.ts';

type SeqRange = Pick<DeliveryFailure, 'from' | 'to'>;

/**
 * A warning is logged after this many consecutive streams time out without an ack while heartbeats
 * succeed.
 */
export const UNACKED_STREAMS_WARN_AT = 2;

export interface RetryConfig {
  readonly backoffBaseMs: number;
  readonly backoffMaxMs: number;
}

export class RetryState {
  readonly #config: RetryConfig;
  readonly #logEvent: (event: LogEvent) => void;
  /** The number of consecutive failed attempts. */
  failures = 0;
  /** The number of all failed attempts that left entries undelivered. */
  failedDeliveries = 0;
  /** The last of them, kept after a retry has succeeded; null before the first. */
  lastFailure: DeliveryFailure | null = null;
  /** When the next attempt may start, in ms; 0 for immediately. */
  retryAt = 0;
  /** Why the last attempt or heartbeat failed, human-readable; null after recovery. */
  lastError: string | null = null;
  /** Consecutive streams that timed out without any ack while heartbeats succeeded. */
  #unackedStreams = 0;

  constructor(config: RetryConfig, logEvent: (event: LogEvent) => void) {
    this.#config = config;
    this.#logEvent = logEvent;
  }

  /** The backoff to apply if the next attempt fails, in ms. */
  delayMs(random: number): number {
    const { backoffBaseMs, backoffMaxMs } = this.#config;
    return backoffMs(this.failures + 1, backoffBaseMs, backoffMaxMs, random);
  }

  /**
   * Records a failed attempt, and schedules the next one after `delayMs`.
   * @param undelivered the seqs that the retry will send; none if `to` is below `from`
   */
  failed(reason: string, now: number, delayMs: number, undelivered: SeqRange): void {
    const { from, to } = undelivered;
    this.failures += 1;
    this.lastError = reason;
    this.retryAt = now + delayMs;
    const { failures } = this;
    const retryInMs = Math.round(delayMs);
    // An idle stream that breaks is no failed delivery.
    if (from <= to) {
      this.failedDeliveries += 1;
      this.lastFailure = { error: reason, from, to, backoffMs: retryInMs };
    }
    this.#logEvent({
      level: failures === 1 ? 'warn' : 'debug',
      event: 'replication-failed',
      fields: { ...seqFields(from, to), reason, failures, retryInMs },
    });
  }

  /**
   * Records a stream that got no ack although heartbeats succeeded. If that recurs, adds the likely
   * cause to the returned reason.
   */
  timedOutWithoutAck(reason: string): string {
    this.#unackedStreams += 1;
    if (this.#unackedStreams < UNACKED_STREAMS_WARN_AT) return reason;
    const explained = `${reason}, again, although heartbeats succeed; a proxy may be buffering request bodies`;
    if (this.#unackedStreams === UNACKED_STREAMS_WARN_AT) {
      this.#logEvent({
        level: 'warn',
        event: 'frames-not-answered',
        fields: { reason: explained },
      });
    }
    return explained;
  }

  /** Records that a stream got an ack. */
  acked(): void {
    this.#unackedStreams = 0;
  }

  /**
   * Resets the backoff, because the secondary is reachable again or has everything that was sent.
   */
  reset(): void {
    this.#unackedStreams = 0;
    this.failures = 0;
    this.retryAt = 0;
    this.lastError = null;
  }
}
