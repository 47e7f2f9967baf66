/**
 * Retries requests to the master. An unlimited wait is a series of long polls of a few seconds
 * each, so that a dead connection is detected. Every poll refers to the same message, also after a
 * failover.
 */

import { type KnownMaster, readKnownMaster } from '../admin/health.ts';
import type { Backoff } from '../backoff.ts';
import { CancelScope } from '../cancel-scope.ts';
import {
  isRetryable,
  isUnauthorized,
  NoAnswerError,
  ProblemError,
  retryAfterMs,
} from '../errors.ts';
import type { ResponseHead } from '../response-head.ts';
import type { AckProgress } from '../stall-warning.ts';
import { type NodeRequest, preferWait, type Transport } from '../transport.ts';
import type { AssumedMaster } from './master-discovery.ts';
import type { NodePool } from './node-pool.ts';

/**
 * Problems from a node that is not the master, or is about to step down. Another node is tried,
 * ignoring `Retry-After`.
 */
const FAILOVER_PROBLEMS = ['not-master', 'no-master', 'maybe-appended', 'fenced', 'shutting-down'];

/** The wait of the first poll, in ms. It is short, so that the pending nodes are known early. */
const FIRST_POLL_MS = 2000;
/** The longest wait in one request, in ms, however long `timeoutMs` is: `fetch` gives up after 300 s. */
const POLL_MS_MAX = 120_000;

/** A request that only the master serves. */
export interface MasterRequest extends NodeRequest {
  /** The name of the client method, for stall warnings. */
  readonly call: string;
}

/** The target of an attempt for which no master was found. */
export const NO_MASTER: AssumedMaster = { url: '', isKnown: false, epoch: null };

/** The wait of one long poll, in ms; a whole number of seconds. */
export function computePollMs({ timeoutMs }: Transport, isFirst: boolean): number {
  return Math.ceil(Math.min(isFirst ? FIRST_POLL_MS : POLL_MS_MAX, timeoutMs) / 1000) * 1000;
}

/**
 * Sends a request to the current master until its response is no longer pending, or `waitMs` have passed since the first
 * request.
 * @throws ProblemError for a rejection that a retry cannot change; the reason of an abort
 */
export async function retryUntilAcked<Result extends AckProgress>(
  transport: Transport,
  nodes: NodePool,
  scope: CancelScope,
  request: MasterRequest,
  // biome-ignore lint/suspicious/noExplicitAny: unvalidated JSON
  read: (body: any, response: ResponseHead) => Result,
  waitMs: number,
  onPending?: (result: Result) => void,
): Promise<Result> {
  const retry = new CallRetries(transport, nodes, scope, request.call);
  let pollMs = computePollMs(transport, true);
  let deadline: number | null = null;
  let isLastPoll = false;
  const poll = (attempt: CancelScope, url: string) => {
    deadline ??= performance.now() + waitMs;
    const leftMs = Math.max(0, deadline - performance.now());
    const requestWaitMs = Math.min(leftMs, pollMs);
    isLastPoll = requestWaitMs === leftMs;
    const headers = { ...request.headers, ...preferWait(requestWaitMs) };
    // The node rounds the wait up to whole seconds.
    return transport.requestJson(attempt, url, { ...request, headers }, read, requestWaitMs + 1000);
  };
  const backOff = (route: AssumedMaster, error: unknown) => retry.failed(scope, route, error);
  for (;;) {
    const result = await retryAtMaster(nodes, scope, poll, backOff);
    retry.succeeded(result, waitMs);
    if (result.status === 'acknowledged' || isLastPoll) return result;
    onPending?.(result);
    pollMs = computePollMs(transport, false);
  }
}

/**
 * Calls `send` with the URL of the current master until an attempt succeeds.
 * @param backOff called after each failure, with `NO_MASTER` if no master was found. The next
 *   attempt starts when it resolves; if it rejects, so does the call
 * @throws the reason of an abort
 */
export async function retryAtMaster<Result>(
  nodes: NodePool,
  scope: CancelScope,
  send: (attempt: CancelScope, url: string) => Promise<Result>,
  backOff: (route: AssumedMaster, error: unknown) => Promise<void>,
): Promise<Result> {
  for (;;) {
    let route = NO_MASTER;
    try {
      route = await nodes.master(scope);
      return await abortOnNewMaster(nodes, scope, route, (attempt) => send(attempt, route.url));
    } catch (error) {
      scope.throwIfOver();
      await backOff(route, error);
    }
  }
}

/**
 * Runs `send`, and aborts it with a NoAnswerError if a new master or a better route is found in the
 * meantime.
 */
export async function abortOnNewMaster<Result>(
  nodes: NodePool,
  scope: CancelScope,
  route: AssumedMaster,
  send: (attempt: CancelScope) => Promise<Result>,
): Promise<Result> {
  if (route.epoch === null) return send(scope);
  const attempt = new CancelScope([scope]);
  nodes.untilObsolete(attempt, route).then(
    () => attempt.close(),
    () => {}, // The attempt is over.
  );
  try {
    return await send(attempt);
  } catch (error) {
    if (!attempt.isOver || scope.isOver) throw error;
    const message = `no response from ${route.url}, and another node now leads to the master`;
    throw new NoAnswerError(message, { silent: [route.url] });
  } finally {
    attempt.close();
  }
}

/** The retry state of one call: which node to try next, and when. */
export class CallRetries {
  readonly backoff: Backoff;
  readonly #transport: Transport;
  readonly #nodes: NodePool;
  /** The highest epoch of a master hint that was followed without a search. */
  #followedEpoch = -1;
  /** The URLs that have responded with 401 since the last success. */
  readonly #unauthorizedAt = new Set<string>();
  /**
   * The master that `not-master` rejections keep naming, and the time of the first such rejection.
   * That master may not be among the client's nodes.
   */
  #unlistedMaster: { readonly master: KnownMaster; readonly since: number } | null = null;

  constructor(
    transport: Transport,
    nodes: NodePool,
    scope: CancelScope,
    call: string,
    since?: number,
  ) {
    this.#transport = transport;
    this.#nodes = nodes;
    this.backoff = transport.retries(nodes.urls, scope, call, since);
  }

  succeeded(result: AckProgress, waitMs: number): void {
    this.backoff.succeeded();
    this.backoff.stallWarning?.noteAcks(result, waitMs);
    this.#unlistedMaster = null;
    this.#unauthorizedAt.clear();
  }

  /** Calls `reroute`, and backs off. */
  async failed(scope: CancelScope, route: AssumedMaster, error: unknown): Promise<void> {
    const minMs = this.reroute(route, error);
    if (minMs !== null)
      await this.backoff.pause(scope, error as ProblemError | NoAnswerError, minMs);
  }

  /**
   * Chooses the next node. Returns the minimum backoff in ms, or null to retry at once, as when
   * the error names a newer master. Rethrows an error that is not retryable.
   */
  reroute(route: AssumedMaster, error: unknown): number | null {
    const { url } = route;
    const hint = parseMasterHint(error);
    if (hint === null) {
      this.#nodes.forgetMaster(url);
      this.#unlistedMaster = null;
      if (!isRetryableFailure(route, error)) throw error;
      if (isUnauthorized(error)) {
        // The 401 counts once a new search has led to the same node.
        if (this.#unauthorizedAt.has(url)) throw error;
        this.#unauthorizedAt.add(url);
        return null;
      }
    } else {
      if (this.#isUnlistedTooLong(hint)) throw error;
      // A stale node may name the previous master. Following that hint again would loop.
      const isNewer = hint.epoch > this.#followedEpoch;
      this.#followedEpoch = Math.max(this.#followedEpoch, hint.epoch);
      if (isNewer && this.#nodes.followHint(hint, url)) return null;
      this.#nodes.forgetMaster(url);
    }
    const isFailover = error instanceof ProblemError && FAILOVER_PROBLEMS.includes(error.problem);
    return isFailover && this.#nodes.urls.length > 1 ? 0 : retryAfterMs(error);
  }

  /**
   * Whether rejections have named this master for so long that it cannot be among the client's
   * nodes. They name it briefly during a leadership transfer, and for longer behind a load
   * balancer.
   */
  #isUnlistedTooLong(master: KnownMaster): boolean {
    const now = performance.now();
    const before = this.#unlistedMaster?.master;
    if (
      this.#unlistedMaster === null ||
      before?.id !== master.id ||
      before.epoch !== master.epoch
    ) {
      this.#unlistedMaster = { master, since: now };
    }
    return now - this.#unlistedMaster.since > 2 * this.#transport.timeoutMs;
  }
}

/** The master hint of a `not-master` rejection; null for any other failure. */
export function parseMasterHint(error: unknown): KnownMaster | null {
  const isNotMaster = error instanceof ProblemError && error.problem === 'not-master';
  return isNotMaster ? readKnownMaster(error.fields.master) : null;
}

/** Whether a request that has failed at this node may succeed later, or at another one. */
export function isRetryableFailure({ isKnown, epoch }: AssumedMaster, error: unknown): boolean {
  if (isRetryable(error) || parseMasterHint(error) !== null) return true;
  // The node may no longer be the elected master.
  if (isUnauthorized(error)) return epoch !== null;
  const problem = error instanceof ProblemError ? error.problem : null;
  // A 405 means that a secondary now runs at the master's former address.
  return problem === 'out-of-order' || (isKnown && problem === 'method-not-allowed');
}
