/**
 * A client that appends continuously, one message at a time at `majority`, and measures the longest
 * gap between acknowledgements.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { ReplicatedLogClient } from '../../src/client.ts';
import type { Cluster } from '../chaos/clusters/cluster.ts';
import { waitFor } from '../support/wait.ts';

export interface Acknowledged {
  readonly message: string;
  readonly seq: number;
  readonly epoch: number;
}

/** Timeout of one attempt before it is retried at another member, in ms. */
const ATTEMPT_MS = 500;
/** The maximum backoff between attempts, in ms. */
const RETRY_MS = 10;
/** Delay between appends in ms, so that a one-minute run does not fill the log. */
const PACE_MS = 3;

export class Writer {
  /** In order of acknowledgement. */
  readonly acknowledged: Acknowledged[] = [];
  readonly #client: ReplicatedLogClient;
  #isStopped = false;
  #done: Promise<void> = Promise.resolve();
  #lastAt = 0;
  #longestMs = 0;
  #error: Error | null = null;

  constructor(cluster: Cluster) {
    const nodes = cluster.nodes.map((node) => cluster.url(node));
    const times = { timeoutMs: ATTEMPT_MS, backoffBaseMs: RETRY_MS, backoffMaxMs: RETRY_MS };
    this.#client = new ReplicatedLogClient({ nodes, ...times });
  }

  start(): void {
    this.#lastAt = performance.now();
    this.#done = this.#write().catch((error: Error) => {
      this.#error = error;
    });
  }

  /** Resets `longestMs`. */
  resetMeasurement(): void {
    this.#longestMs = 0;
  }

  /** The longest time without an acknowledged append since `resetMeasurement`, in ms. */
  get longestMs(): number {
    return Math.round(Math.max(this.#longestMs, performance.now() - this.#lastAt));
  }

  /** Waits for a new acknowledgement from this epoch or a later one. */
  async acknowledgedIn(epoch: number): Promise<void> {
    const count = this.acknowledged.length;
    await waitFor(`an append to be acknowledged in epoch ${epoch}`, () => {
      if (this.#error !== null) throw this.#error;
      return this.acknowledged.length > count && (this.acknowledged.at(-1)?.epoch ?? 0) >= epoch;
    });
  }

  /** Waits for the pending append and stops. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
    if (this.#error !== null) throw this.#error;
  }

  async #write(): Promise<void> {
    for (let number = 1; !this.#isStopped; number += 1) {
      const message = `message ${number}`;
      const { seq, epoch } = await this.#client.append(message, { w: 'majority', key: message });
      const now = performance.now();
      this.#longestMs = Math.max(this.#longestMs, now - this.#lastAt);
      this.#lastAt = now;
      this.acknowledged.push({ message, seq, epoch });
      await sleep(PACE_MS);
    }
  }
}
