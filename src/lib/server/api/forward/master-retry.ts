/**
 * The retry loop of a member that forwards a request. It tries the master that it knows, and tries again when the connection
 * fails or another master is elected, until it has a response or there has been no master for too long. If this node is the
 * master by then, it serves the request itself.
 */

import { READ_WAIT_MS } from '../../../protocol/limits.ts';
import { HttpProblem } from '../../../protocol/problems.ts';
import { CancelScope } from '../../../sdk/client/cancel-scope.ts';
import type { MasterInfo } from '../../core/node-ports.ts';
import type { WaitPreference } from '../../http/headers.ts';
import type { RequestContext } from '../../http/inbound/request-context.ts';
import { toHttpProblem } from '../../http/rejections.ts';
import { FORWARDED } from '../../wire/forwarded.ts';
import { confirmLeadership, mayHaveElectedMaster } from '../leadership-check.ts';
import type { NodePort } from '../ports.ts';
import { AttemptTimeout } from './attempt-timeout.ts';

/** Problems of a node that is not the master, or soon will not be. The next master may accept the request. */
export const NOT_MASTER_PROBLEMS = ['not-master', 'no-master', 'fenced', 'shutting-down'];

/** The first backoff before the same master is tried again, in ms. It doubles each time. */
const BACKOFF_MS_MIN = 25;
/** The longest backoff, in ms. */
const BACKOFF_MS_MAX = 400;
/** How much longer than the requested wait the master may take to respond, in ms. */
const RESPONSE_MS = 2000;
/** The longest poll of a wait without limit, in ms: `fetch` gives up after 300 s, some proxies after 60 s. */
const POLL_MS_MAX = 30_000;

/** `pending`: the master responded with 202 at the end of a poll, and the wait continues. */
export type AttemptOutcome = 'done' | 'pending' | 'failed';

export interface ForwardAttempt {
  readonly master: MasterInfo;
  /** How long the master is to wait, in ms; null for its default. */
  readonly waitMs: number | null;
  /** Ends when the attempt times out, the master changes or the client disconnects. */
  readonly scope: CancelScope;
  /**
   * Whether a 202 that arrives now only ends a poll. An early 202 means that too few members are
   * left.
   */
  isEndOfPoll(): boolean;
  /** The response has begun, and may take as long as the client takes to read it. */
  stopTimeout(): void;
}

export interface Forwardable {
  /** Sends the request once. A rejected promise counts as `failed`. */
  forward(attempt: ForwardAttempt): Promise<AttemptOutcome>;
  /**
   * Serves the request at this node, which a majority has just confirmed as the master. Resolves
   * with false if the node stepped down before it could, and the request must be forwarded.
   */
  serve(): void | Promise<void> | Promise<boolean>;
  /** Serves the request at a new read replica that has just learned that its master is fixed. */
  readonly serveIfFixed?: (() => Promise<void>) | undefined;
  /**
   * Whether an earlier attempt may have taken effect, so that a rejection with this status would
   * wrongly imply that none did.
   */
  isInDoubt(status: number): boolean;
  /** The key to retry with, if an attempt may have appended; otherwise null. */
  readonly keyInDoubt: string | null;
  /** How long an attempt continues after the master has changed, in ms; default 0. */
  readonly graceMs?: number;
}

export function isForwarded({ req }: RequestContext): boolean {
  return req.headers[FORWARDED] !== undefined;
}

export class MasterRetry {
  readonly #port: NodePort;
  readonly #context: RequestContext;
  readonly #scope = new CancelScope([]);
  /** Whether the client has limited its wait with `Prefer`. */
  readonly #hasDeadline: boolean;
  /** How long the request may go without a master, or without a response, in ms. */
  readonly #timeoutMs: number;
  /**
   * The length of each poll if the wait has no limit; otherwise null. One endless request could not
   * be distinguished from a lost connection.
   */
  readonly #pollMs: number | null;
  #giveUpAt = 0;

  /**
   * @param electionWaitMs how long a request without a preference waits for a master
   * @param mayWait whether the master holds such a request without limit
   */
  constructor(
    port: NodePort,
    context: RequestContext,
    preference: WaitPreference | null,
    electionWaitMs: number,
    mayWait = true,
  ) {
    this.#port = port;
    this.#context = context;
    this.#hasDeadline = preference !== null;
    this.#timeoutMs = preference?.waitMs ?? electionWaitMs;
    const isEndless = preference === null && mayWait;
    this.#pollMs = isEndless ? Math.min(2 * electionWaitMs, POLL_MS_MAX) : null;
  }

  /** The client has disconnected. */
  cancel(): void {
    this.#scope.close();
  }

  /** Resolves when the request is served or cancelled. Rejects with the problem for the client. */
  async run(request: Forwardable): Promise<void> {
    const port = this.#port;
    const { res } = this.#context;
    // A write must not overtake the requests pipelined before it on the connection (RFC 9112, 9.3.2).
    if (res.socket === null) await new Promise((resolve) => res.once('socket', resolve));
    this.#giveUpAt = port.now() + this.#timeoutMs;
    let backoffMs = BACKOFF_MS_MIN;
    while (!this.#scope.isOver && !port.stopping.aborted) {
      if (request.serveIfFixed && !mayHaveElectedMaster(port)) return request.serveIfFixed();
      if (port.core.activeMaster !== null && (await this.#serveHere(request))) return;
      const master = port.core.masterAt(port.now());
      // An unconfirmed master does not forward to itself.
      if (master !== null && port.core.activeMaster === null && !port.partition.isActive) {
        const outcome = await this.#attempt(request, master);
        if (outcome === 'done') return;
        if (outcome === 'pending') continue;
      }
      const leftMs = this.#giveUpAt - port.now();
      if (leftMs <= 0) break;
      const backoff = new AttemptTimeout(port, this.#scope, master, Math.min(backoffMs, leftMs));
      await backoff.ended();
      backoffMs = Math.min(2 * backoffMs, BACKOFF_MS_MAX);
    }
    if (!this.#scope.isOver) throw this.#unavailable(request.keyInDoubt);
  }

  /** Returns false if the request has to be retried. */
  async #serveHere(request: Forwardable): Promise<boolean> {
    try {
      if (!(await confirmLeadership(this.#port))) return false;
      if (this.#scope.isOver) return true;
      return (await request.serve()) !== false;
    } catch (error) {
      if (error instanceof HttpProblem && request.isInDoubt(error.status)) return false;
      throw error;
    }
  }

  async #attempt(request: Forwardable, master: MasterInfo): Promise<AttemptOutcome> {
    const port = this.#port;
    const pollMs = this.#pollMs;
    const startedAt = port.now();
    const waitMs = this.#hasDeadline ? Math.max(0, this.#giveUpAt - startedAt) : pollMs;
    // `DELETE /messages` waits as long as a read by default.
    const timeout = new AttemptTimeout(
      port,
      this.#scope,
      master,
      (waitMs ?? READ_WAIT_MS) + RESPONSE_MS,
      request.graceMs,
    );
    const attempt = {
      master,
      waitMs,
      scope: timeout.scope,
      isEndOfPoll: () => pollMs !== null && port.now() - startedAt >= pollMs / 2,
      stopTimeout: () => timeout.stop(),
    };
    const unwatch = port.partition.watch(() => timeout.close());
    const outcome = await request.forward(attempt).catch(() => 'failed' as const);
    unwatch();
    timeout.close();
    if (this.#hasDeadline) return outcome;
    // Time spent in an attempt does not count against the timeout, which limits the time without a
    // master. But each attempt that times out costs half of the timeout.
    if (outcome === 'pending') this.#giveUpAt = port.now() + this.#timeoutMs;
    else this.#giveUpAt += port.now() - startedAt - (timeout.hasExpired ? this.#timeoutMs / 2 : 0);
    return outcome;
  }

  /** 503 if nothing was appended, 504 if that is unknown. */
  #unavailable(key: string | null): HttpProblem {
    const port = this.#port;
    const now = port.now();
    const isStopping = port.stopping.aborted;
    const problem = toHttpProblem(
      isStopping
        ? { kind: 'rejected', problem: 'shutting-down' }
        : { kind: 'rejected', problem: 'no-master', reason: port.core.noMasterReason(now) },
    );
    const master = isStopping ? null : port.core.masterAt(now);
    const failure = key === null ? 'does not respond' : 'has not returned a receipt';
    let reason = problem.message;
    if (port.core.activeMaster) reason = 'no majority has confirmed that this node is the master';
    else if (master !== null) reason = `the master, ${master.id} at ${master.url}, ${failure}`;
    if (key === null) return new HttpProblem(problem.problem, reason, problem.fields);
    const detail = `${reason}; retry the append with \`key\` as its Idempotency-Key, and it will be stored exactly once`;
    return new HttpProblem('maybe-appended', detail, { appended: 'unknown', key });
  }
}
