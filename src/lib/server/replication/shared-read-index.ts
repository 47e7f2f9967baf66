/**
 * Lets concurrent linearizable reads at a member share one request for the read index. A read uses
 * only a request that is sent after it has arrived: the response to an earlier one could miss an
 * append that was acknowledged in between.
 */

import type { CancelScope } from '../../sdk/client/cancel-scope.ts';
import { isSameMaster, type MasterInfo } from '../core/node-ports.ts';
import { buildDisconnectProblem } from '../http/inbound/closed.ts';
import { onImmediate } from '../http/inbound/immediate-queue.ts';
import { Coalescer } from '../wire/coalescer.ts';
import {
  buildTimeoutProblem,
  clampWaitMs,
  fetchReadIndex,
  type MasterFinder,
} from './read-index-client.ts';

/**
 * How long reads wait for the previous request before they get their own, in ms for each request in
 * flight. So one hung request delays them little, and a hung master gets few requests.
 */
const LINGER_MS_PER_REQUEST = 4;
/** The longest such wait, in ms. */
const LINGER_MS_MAX = 250;

interface Read {
  readonly bytes: 0;
  /** The master that was known when the read arrived. */
  readonly master: MasterInfo | null;
  /** In ms on the node's clock. */
  readonly deadline: number;
  readonly resolve: (length: number | null) => void;
  readonly reject: (error: unknown) => void;
  /** Whether the read has a result, has timed out, or has lost its client. */
  isOver: boolean;
  /** Set when its request is sent. */
  onOver?: () => void;
}

export class SharedReadIndex {
  readonly #node: MasterFinder;
  readonly #electionWaitMs: number;
  readonly #coalescer = new Coalescer<Read>((all, onEnd) => this.#send(all, onEnd), onImmediate);
  #requestsInFlight = 0;

  /** @param electionWaitMs see `fetchReadIndex` */
  constructor(node: MasterFinder, electionWaitMs: number) {
    this.#node = node;
    this.#electionWaitMs = electionWaitMs;
  }

  /** Like `fetchReadIndex`, for one read. Also rejects when `client` ends. */
  fetch(timeoutMs: number, client: CancelScope): Promise<number | null> {
    const now = this.#node.now();
    const master = this.#node.core.masterAt(now);
    const waitMs = clampWaitMs(timeoutMs);
    return new Promise((resolve, reject) => {
      const end = () => {
        if (read.isOver) return;
        read.isOver = true;
        clearTimeout(timer);
        read.onOver?.();
      };
      const read: Read = {
        bytes: 0,
        master,
        deadline: now + waitMs,
        resolve: (length) => {
          end();
          resolve(length);
        },
        reject: (error) => {
          end();
          reject(error);
        },
        isOver: false,
      };
      const timer = setTimeout(() => read.reject(buildTimeoutProblem(master)), waitMs);
      client.onEnd(() => read.isOver || read.reject(buildDisconnectProblem()));
      this.#coalescer.add('', read);
    });
  }

  /** Sends one request for these reads, and returns how long later reads wait for its end, in ms. */
  #send(queued: readonly Read[], onEnd: () => void): number {
    const now = this.#node.now();
    const master = this.#node.core.masterAt(now);
    const reads = new Set<Read>();
    const abandoned = new AbortController();
    let deadline = now;
    for (const read of queued) {
      if (read.isOver) continue;
      // This node may be the new master.
      if (!isSameMaster(read.master, master)) {
        read.resolve(null);
        continue;
      }
      reads.add(read);
      deadline = Math.max(deadline, read.deadline);
      read.onOver = () => {
        if (reads.delete(read) && reads.size === 0) abandoned.abort();
      };
    }
    if (reads.size === 0) {
      onEnd();
      return 0;
    }
    const endRequest = () => {
      const waiting = [...reads];
      reads.clear();
      this.#requestsInFlight -= 1;
      onEnd();
      return waiting;
    };
    this.#requestsInFlight += 1;
    fetchReadIndex(this.#node, deadline - now, this.#electionWaitMs, abandoned.signal).then(
      (length) => {
        for (const read of endRequest()) read.resolve(length);
      },
      (error: unknown) => {
        for (const read of endRequest()) read.reject(error);
      },
    );
    return Math.min(LINGER_MS_MAX, LINGER_MS_PER_REQUEST * this.#requestsInFlight);
  }
}
