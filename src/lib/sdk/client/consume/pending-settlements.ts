/** The acks, nacks, snoozes, extensions and releases that a worker has not sent yet. */
import { IN_FLIGHT_MAX, NACK_DELAY_MS_MAX } from '../../../protocol/consumers/limits.ts';
import { formatError, readProperty } from './error-text.ts';
import type { Nack, Settlement, Snoozed } from './pull.ts';

/**
 * The most nacks in one pull. With errors of the maximum length, they still fit in its body
 * together with full lists of ids.
 */
const NACKS_MAX = 250;
/** The most snoozes in one pull. They fit in the rest of its body, even if they must be sent as nacks. */
const SNOOZES_MAX = 2500;

export class PendingSettlements {
  readonly ack: string[] = [];
  readonly release: string[] = [];
  readonly snooze: Snoozed[] = [];
  /** A set, because the same delivery is extended again and again while the cluster is down. */
  readonly extend = new Set<string>();
  readonly #nack: Nack[] = [];

  get size(): number {
    const { ack, snooze, extend, release } = this;
    return ack.length + this.#nack.length + snooze.length + extend.size + release.length;
  }

  /** Adds a nack with the text of the error, and with its `retryMs` if it has one. */
  nack(id: string, error: unknown, isPermanent = false): void {
    const wanted = readProperty(error, 'retryMs');
    const isValid = typeof wanted === 'number' && wanted >= 0;
    const retryMs = isValid ? Math.min(Math.ceil(wanted), NACK_DELAY_MS_MAX) : undefined;
    const nack = { id, error: formatError(error, { hasFrame: true }), retryMs };
    this.#nack.push(isPermanent ? { ...nack, permanent: true } : nack);
  }

  /** Removes and returns as many settlements as one pull may carry. */
  take(): Settlement {
    const ack = this.ack.splice(0, IN_FLIGHT_MAX);
    // The master applies acks first, and would list the id of the extension as expired, like a late ack.
    if (this.extend.size > 0) for (const id of ack) this.extend.delete(id);
    const extend = [...this.extend].slice(0, IN_FLIGHT_MAX);
    this.extend.clear();
    return {
      ack,
      nack: this.#nack.splice(0, NACKS_MAX),
      extend,
      release: this.release.splice(0, IN_FLIGHT_MAX),
      ...(this.snooze.length > 0 && { snooze: this.snooze.splice(0, SNOOZES_MAX) }),
    };
  }

  /**
   * Puts back the settlements of a pull that failed or was cancelled. Sending them twice is
   * harmless.
   */
  restore({ ack, nack, snooze = [], extend, release }: Settlement): void {
    this.ack.push(...ack);
    this.#nack.push(...nack);
    this.snooze.push(...snooze);
    this.release.push(...release);
    for (const id of extend) this.extend.add(id);
  }
}
