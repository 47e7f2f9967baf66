/**
 * The injected partition of one node: for a limited time it exchanges nothing with other nodes,
 * while clients still reach it. The core sees only failed requests, as in a real partition. None of
 * them looks like a refused connection, which would prove that the node has stopped.
 */
import { performance } from 'node:perf_hooks';
import type { LogEvent } from '../core/rejection.ts';

/** The failure of a request that a partitioned node wanted to send, or was waiting for. */
export class PartitionError extends Error {
  constructor() {
    super('this node is partitioned by an injected fault');
  }
}

interface Span {
  /** On the monotonic clock, in ms. */
  readonly endsAt: number;
  /** The same moment on the wall clock. */
  readonly until: string;
  readonly timer: NodeJS.Timeout;
}

export class Partition {
  readonly #logEvent: (event: LogEvent) => void;
  /** Null unless the node is partitioned. */
  #span: Span | null = null;
  /** One function for each exchange in progress, which ends it. Empty while partitioned. */
  readonly #exchanges = new Set<(error: PartitionError) => void>();

  constructor(logEvent: (event: LogEvent) => void) {
    this.#logEvent = logEvent;
  }

  get isActive(): boolean {
    return this.#span !== null;
  }

  /** The time until the partition heals, in ms: at least 1, or 0 if there is none. */
  get remainingMs(): number {
    return this.#span === null ? 0 : Math.max(1, Math.round(this.#span.endsAt - performance.now()));
  }

  /** When the partition heals, in ISO 8601; null if there is none. */
  get until(): string | null {
    return this.#span?.until ?? null;
  }

  /** Partitions the node for `ms` from now, whatever was set before. 0 heals the partition. */
  set(ms: number): void {
    const wasActive = this.isActive;
    clearTimeout(this.#span?.timer);
    this.#span = null;
    if (ms === 0) {
      if (wasActive) this.#logEvent({ level: 'info', event: 'fault-partition-healed', fields: {} });
      return;
    }
    const timer = setTimeout(() => this.set(0), ms).unref();
    const until = new Date(Date.now() + ms).toISOString();
    this.#span = { endsAt: performance.now() + ms, until, timer };
    this.#logEvent({ level: 'warn', event: 'fault-partition', fields: { partitionMs: ms, until } });
    const exchanges = [...this.#exchanges];
    this.#exchanges.clear();
    for (const sever of exchanges) sever(new PartitionError());
  }

  throwIfActive(): void {
    if (this.isActive) throw new PartitionError();
  }

  /**
   * Calls `sever` once when a partition begins, or at once during one. Returns a function that
   * unsubscribes, which the caller must call when its exchange ends.
   */
  watch(sever: (error: PartitionError) => void): () => void {
    if (this.isActive) sever(new PartitionError());
    else this.#exchanges.add(sever);
    return () => this.#exchanges.delete(sever);
  }
}
