/** What a master reports about replication in `GET /health`. */

export type Status = 'Healthy' | 'Suspected' | 'Unhealthy';

/** A failed replication attempt that left entries undelivered. */
export interface DeliveryFailure {
  /** Not named `reason`, because scripts search `/health` for the node's own `reason`. */
  readonly error: string;
  /** The seqs that were left for the retry. */
  readonly from: number;
  readonly to: number;
  /** The delay until the retry, in ms. */
  readonly backoffMs: number;
}

export interface SecondaryHealth {
  readonly id: string;
  readonly url: string;
  readonly status: Status;
  /**
   * The acknowledged length. While the master is recovering or fenced: the length that the node
   * last reported. Unknown, and 0, while `lastSeenMsAgo` is null.
   */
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
  /** Null if the node has never responded to this master. */
  readonly lastSeenMsAgo: number | null;
  /** The number of consecutive failed attempts. */
  readonly failures: number;
  readonly nextAttemptInMs: number | null;
  readonly lastError: string | null;
  /** The number of failed deliveries since this master took over; absent while 0. */
  readonly failedDeliveries?: number;
  /** The last failed delivery, also after its retry has succeeded; absent before the first. */
  readonly lastFailure?: DeliveryFailure;
  /**
   * The number of entries that the node has dropped as duplicates since it started, as of its last
   * heartbeat; absent while 0.
   */
  readonly duplicates?: number;
}

/** Clients wait until the seqs `from` to `to`, inclusive, are on `w` nodes. */
export interface BlockedRange {
  readonly from: number;
  readonly to: number;
  readonly w: number;
}

/** A setting in which a secondary differs from the master. A token's value is `set` or `unset`. */
export interface DifferentSetting {
  readonly node: string;
  /** The name of the variable, such as `RETAIN_MS`. */
  readonly name: string;
  readonly value: string;
  readonly masterValue: string;
}
