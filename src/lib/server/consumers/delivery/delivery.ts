/** What a master and a worker exchange about the deliveries of a consumer. */

/** Identifies one delivery; see `deriveIdPrefix`. */
export interface DeliveryId {
  readonly prefix: string;
  readonly seq: number;
  readonly serial: number;
}

export interface Delivery extends DeliveryId {
  readonly attempt: number;
  /** Whether the last attempt has timed out. The message may have crashed its worker, so it is delivered alone. */
  readonly timedOut: boolean;
}

export interface Nack {
  readonly id: DeliveryId;
  readonly error: string;
  /** The delay before the next delivery; null for the default backoff. */
  readonly retryMs: number | null;
  /** Whether the message becomes a dead letter, even if it has attempts left. */
  readonly isPermanent?: boolean;
}

export interface Snooze {
  readonly id: DeliveryId;
  /** The delay before the next delivery. */
  readonly retryMs: number;
}

/** What a worker reports about its deliveries. */
export interface Settlement {
  readonly ack: readonly DeliveryId[];
  readonly nack: readonly Nack[];
  readonly extend: readonly DeliveryId[];
  /** Deliveries that the worker has not begun. They become ready at once, and count as no attempt. */
  readonly release: readonly DeliveryId[];
  /** Deliveries that must be repeated later. They count as no attempt either. */
  readonly snooze?: readonly Snooze[];
}

export interface Settled {
  /** The ids that were not in flight. */
  readonly expired: DeliveryId[];
  /** The expired acks that have finished nothing, because a retry or a replay of its key has restarted the message. */
  readonly ignored: DeliveryId[];
  /** The acks that need a read of the log, by descending seq. They take effect in `applyAcks`. */
  readonly pendingAcks: DeliveryId[];
  /** The seqs of the dead letters and delayed messages that the acks discard. */
  readonly discarded: number[];
}
