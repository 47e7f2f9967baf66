/**
 * A secondary as reported by `GET /health`. The client's public types refer to this file, so keep
 * its imports minimal.
 */
import type { Status } from './failure-detector.ts';

export interface SecondaryHealth {
  readonly id: string;
  readonly url: string;
  readonly status: Status;
  readonly length: number;
  /**
   * Whether it has lost nothing that it may have acknowledged, as of its last heartbeat; false
   * before the first.
   */
  readonly complete: boolean;
  /** The last seq sent to it or stored by it; at least `length`. */
  readonly sent: number;
  /**
   * Messages that it has received but not yet made visible, as of its last heartbeat; null if not
   * reported.
   */
  readonly held: number | null;
  readonly lag: number;
  readonly lastSeenMsAgo: number | null;
  readonly failures: number;
  readonly nextAttemptInMs: number | null;
  readonly lastError: string | null;
}
