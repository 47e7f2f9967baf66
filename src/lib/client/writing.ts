/**
 * Retries requests to the master. An unlimited wait is a series of long polls of a few seconds
 * each, so that a dead connection is detected. Every poll refers to the same message, also after a
 * failover.
 */
import type { Caller, NodeRequest } from './caller.ts';
import { mayPass, NoAnswerError, ProblemError } from './errors.ts';
import { type KnownMaster, readKnownMaster } from './health.ts';
import type { AssumedMaster } from './master-search.ts';
import type { Nodes } from './nodes.ts';
import type { Retries } from './retries.ts';
import { Scope } from './scope.ts';
import type { Holding } from './silence.ts';

/**
 * Problems from a node that is not the master, or is about to step down. Another node is tried,
 * ignoring `Retry-After`.
 */
const ELSEWHERE = ['not-master', 'no-master', 'maybe-appended', 'fenced', 'shutting-down'];

/** The wait of the first poll, in ms. It is short, so that the pending nodes are known early. */
const FIRST_PART_MS = 2000;
/** The longest wait in one request, in ms, however long `timeoutMs` is: `fetch` gives up after 300 s. */
const POLL_MS_MAX = 120_000;

/** A request that only the master serves. */
export interface MasterRequest extends NodeRequest {
  /** The name of the client method, for stall warnings. */
  readonly call: string;
}

/** `Prefer: wait=N`, in seconds, rounded up. */
export function preferWait(waitMs: number): Record<string, string> {
  return { prefer: `wait=${Math.ceil(waitMs / 1000)}` };
}

/** The target of an attempt for which no master was found. */
export const NO_MASTER: AssumedMaster = { url: '', isKnown: false, epoch: null };

/** The wait of one long poll, in ms; a whole number of seconds. */
export function pollMsOf({ timeoutMs }: Caller, isFirst: boolean): number {
  return Math.ceil(Math.min(isFirst ? FIRST_PART_MS : POLL_MS_MAX, timeoutMs) / 1000) * 1000;
}

/**
 * Sends a request to the current master until its response is no longer pending, or `waitMs` have passed since the first
 * request.
 * @throws ProblemError for a rejection that a retry cannot change; the reason of an abort
 */
export async function askMaster<Answer extends Holding>(
  caller: Caller,
  nodes: Nodes,
  scope: Scope,
  request: MasterRequest,
  // biome-ignore lint/suspicious/noExplicitAny: unvalidated JSON
  read: (body: any, response: Response) => Answer,
  waitMs: number,
): Promise<Answer> {
  const retry = new RetryState(caller, nodes, scope, request.call);
  let pollMs = pollMsOf(caller, true);
  let deadline: number | null = null;
  for (;;) {
    let asked = NO_MASTER;
    try {
      asked = await nodes.master(scope);
      deadline ??= performance.now() + waitMs;
      const leftMs = Math.max(0, deadline - performance.now());
      const partMs = Math.min(leftMs, pollMs);
      const headers = { ...request.headers, ...preferWait(partMs) };
      const answer = await untilSucceeded(nodes, scope, asked, (attempt) =>
        // The node rounds the wait up to whole seconds.
        caller.ask(attempt, asked.url, { ...request, headers }, read, partMs + 1000),
      );
      retry.answered(answer, waitMs);
      if (answer.status === 'acknowledged' || partMs === leftMs) return answer;
      pollMs = pollMsOf(caller, false);
    } catch (error) {
      scope.throwIfOver();
      await retry.failed(scope, asked, error);
    }
  }
}

/**
 * Runs `send`, and aborts it with a NoAnswerError if a new master or a better route is found in the
 * meantime.
 */
export async function untilSucceeded<Answer>(
  nodes: Nodes,
  scope: Scope,
  asked: AssumedMaster,
  ask: (attempt: Scope) => Promise<Answer>,
): Promise<Answer> {
  if (asked.epoch === null) return ask(scope);
  const attempt = new Scope([scope]);
  nodes.succeeded(attempt, asked).then(
    () => attempt.close(),
    () => {}, // The attempt is over.
  );
  try {
    return await ask(attempt);
  } catch (error) {
    if (!attempt.isOver || scope.isOver) throw error;
    const message = `no response from ${asked.url}, and another node now leads to the master`;
    throw new NoAnswerError(message, { silent: [asked.url] });
  } finally {
    attempt.close();
  }
}

/** The retry state of one call: which node to try next, and when. */
export class RetryState {
  readonly #caller: Caller;
  readonly #nodes: Nodes;
  readonly #retries: Retries;
  /** The highest epoch of a master hint that was followed without a search. */
  #followed = -1;
  /**
   * The master that rejections keep naming, which may not be among the client's nodes, and since
   * when.
   */
  #strange: { readonly master: KnownMaster; readonly since: number } | null = null;

  constructor(caller: Caller, nodes: Nodes, scope: Scope, call: string, since?: number) {
    this.#caller = caller;
    this.#nodes = nodes;
    this.#retries = caller.retries(nodes.urls, scope, call, since);
  }

  answered(answer: Holding, waitMs: number): void {
    this.#retries.succeeded();
    this.#retries.wait?.held(answer, waitMs);
    this.#strange = null;
  }

  /**
   * Chooses the next node and backs off, unless the error names a newer master. Rethrows an error
   * that is not retryable.
   */
  async failed(scope: Scope, asked: AssumedMaster, error: unknown): Promise<void> {
    const { url } = asked;
    const named = masterNamedIn(error);
    if (named === null) {
      this.#nodes.forgetMaster(url);
      this.#strange = null;
      if (!isRetryableAt(asked, error)) throw error;
    } else {
      if (this.#isStrangeTooLong(named)) throw error;
      // A stale node may name the previous master. Following that hint again would loop.
      const isNews = named.epoch > this.#followed;
      this.#followed = Math.max(this.#followed, named.epoch);
      if (isNews && this.#nodes.follow(named, url)) return;
      this.#nodes.forgetMaster(url);
    }
    const isElsewhere = error instanceof ProblemError && ELSEWHERE.includes(error.problem);
    const leastMs = isElsewhere && this.#nodes.urls.length > 1 ? 0 : undefined;
    await this.#retries.pause(scope, error as ProblemError | NoAnswerError, leastMs);
  }

  /**
   * Whether rejections have named this master for so long that it cannot be among the client's
   * nodes. They name it briefly during a leadership transfer, and for longer behind a load
   * balancer.
   */
  #isStrangeTooLong(master: KnownMaster): boolean {
    const now = performance.now();
    const before = this.#strange?.master;
    if (this.#strange === null || before?.id !== master.id || before.epoch !== master.epoch) {
      this.#strange = { master, since: now };
    }
    return now - this.#strange.since > 2 * this.#caller.timeoutMs;
  }
}

/** The master hint of a `not-master` rejection; null for any other failure. */
export function masterNamedIn(error: unknown): KnownMaster | null {
  const isOne = error instanceof ProblemError && error.problem === 'not-master';
  return isOne ? readKnownMaster(error.fields.master) : null;
}

/** Whether a request that has failed at this node may succeed later, or at another one. */
export function isRetryableAt({ isKnown }: AssumedMaster, error: unknown): boolean {
  if (mayPass(error) || masterNamedIn(error) !== null) return true;
  const problem = error instanceof ProblemError ? error.problem : null;
  // A 405 means that a secondary now runs at the master's former address.
  return problem === 'out-of-order' || (isKnown && problem === 'method-not-allowed');
}
