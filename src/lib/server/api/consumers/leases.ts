/**
 * Keeps the large block that each consumer is in from one pull to the next. The cache has room for only
 * a few, so consumers in different batches would otherwise load a whole batch for every pull.
 *
 * A consumer uses only the free part of the budget for blocks, and never waits for it.
 */
import type { Log } from '../../core/log/log.ts';
import { BlockLease } from '../read/block-lease.ts';

/** A lease ends this long after the consumer's last delivery, in ms. */
export const LEASE_IDLE_MS = 5000;

export class ConsumerLeases {
  readonly #log: Log;
  readonly #leases = new Map<string, { lease: BlockLease; timer: NodeJS.Timeout }>();

  constructor(log: Log) {
    this.#log = log;
  }

  /** Moves the consumer's lease to the block of the message that it has just delivered. Loads nothing. */
  move(name: string, seq: number): void {
    this.#end(name);
    if (seq > this.#log.coldLength) return;
    const lease = new BlockLease(null, this.#log);
    if (!lease.tryAdd(seq)) return;
    const timer = setTimeout(() => this.#end(name), LEASE_IDLE_MS).unref();
    this.#leases.set(name, { lease, timer });
  }

  #end(name: string): void {
    const held = this.#leases.get(name);
    if (held === undefined) return;
    clearTimeout(held.timer);
    held.lease.release();
    this.#leases.delete(name);
  }
}
