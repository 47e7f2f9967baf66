/** What `GET /health` tells of a secondary. The types of the client lead here, so it imports next to nothing. */
import type { Status } from './failure-detector.ts';

export interface SecondaryHealth {
  readonly id: string;
  readonly url: string;
  readonly status: Status;
  readonly length: number;
  /** Whether it is complete, by its last heartbeat; false before the first one. */
  readonly complete: boolean;
  /** Up to where entries were sent or are there; not below `length`. */
  readonly sent: number;
  /** How many it has received and does not show, as of its last heartbeat; null if it does not say. */
  readonly held: number | null;
  readonly lag: number;
  readonly lastSeenMsAgo: number | null;
  readonly failures: number;
  readonly nextAttemptInMs: number | null;
  readonly lastError: string | null;
}
