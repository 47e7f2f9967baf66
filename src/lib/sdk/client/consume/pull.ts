/** The bodies of a pull and of its response. */
import type { Delivery } from './types.ts';

/** The ids of the deliveries that a worker acknowledges, nacks, snoozes, extends or releases. */
export interface Settlement {
  readonly ack: readonly string[];
  readonly nack: readonly Nack[];
  /** Omitted if there is none, as in most pulls. */
  readonly snooze?: readonly Snoozed[];
  readonly extend: readonly string[];
  readonly release: readonly string[];
}

export const NO_SETTLEMENT: Settlement = { ack: [], nack: [], extend: [], release: [] };

export interface Nack {
  readonly id: string;
  readonly error: string;
  readonly retryMs?: number | undefined;
  readonly permanent?: true;
}

export interface Snoozed {
  readonly id: string;
  readonly retryMs: number;
}

export type PullBody = Partial<Settlement> & { readonly max: number };

export interface Pulled {
  readonly messages: readonly Delivery[];
  readonly expired: readonly string[];
  /** The expired ids that predate a reset, or belong to a deleted consumer. */
  readonly superseded?: readonly string[];
  /** The other expired ids whose ack has finished nothing, as after a retry of their dead letter. */
  readonly ignored?: readonly string[];
  readonly skipped?: number;
  readonly stopped?: string;
  /** Any other limit that stops the consumer. */
  readonly warning?: string;
  /** Present while the consumer has a rate limit. */
  readonly paced?: boolean;
  /** The `Log-Id` of the response. */
  readonly logId: string | null;
}
