/**
 * Decides whether this node serves a request for the master, first confirms its leadership, or forwards it.
 * Appends have their own path, `append/deferral.ts`, because they are not safe to repeat.
 */

import { HttpProblem } from '../../../protocol/problems.ts';
import { parsePrefer, type WaitPreference } from '../../http/headers.ts';
import { requireOpen, whenClosed } from '../../http/inbound/closed.ts';
import type { RequestContext } from '../../http/inbound/request-context.ts';
import { confirmUnlessReplaced, usesElections } from '../leadership-check.ts';
import type { NodePort } from '../ports.ts';
import { requireMaster } from '../ports.ts';
import { ForwardedRequest, type ForwardOptions } from './forwarded-request.ts';
import { isForwarded, MasterRetry, NOT_MASTER_PROBLEMS } from './master-retry.ts';

export interface RequestForMaster extends ForwardOptions {
  /**
   * - `command`: its response waits for a majority, which confirms the master.
   * - `read`: needs one leadership check, and fails if this node remains an unconfirmed master.
   * - `wait`: needs a leadership check, which is repeated for as long as its `Prefer` header allows.
   */
  readonly kind: 'command' | 'read' | 'wait';
  /** With a fixed master, this is called on any node. */
  serve(): void | Promise<void>;
  /** The wait of a long poll. */
  readonly wait?: PollWait | null;
}

/** The wait of a long poll. Its deadline stays the same if the request moves to another master. */
export interface PollWait {
  readonly preference: WaitPreference;
  readonly deadline: number;
}

export class AtMaster {
  readonly #port: NodePort;
  readonly #electionWaitMs: number | null;

  /** @param electionWaitMs how long a request without a preference waits for a master; null if the master is fixed */
  constructor(port: NodePort, electionWaitMs: number | null) {
    this.#port = port;
    this.#electionWaitMs = electionWaitMs;
  }

  get usesElections(): boolean {
    return usesElections(this.#port, this.#electionWaitMs);
  }

  /** Serves the request here if this node is the master. Forwards it otherwise, or if the node steps down meanwhile. */
  serve(context: RequestContext, request: RequestForMaster): void | Promise<void> {
    if (!this.usesElections) return request.serve();
    context.log = this.#port.core;
    if (isForwarded(context)) return this.#serveHere(context, request);
    if (request.kind === 'wait' || this.#port.core.activeMaster === null)
      return this.#retry(context, request);
    return this.#serveHere(context, request).catch((error: unknown) => {
      const isDeposed = error instanceof HttpProblem && NOT_MASTER_PROBLEMS.includes(error.problem);
      if (!isDeposed || this.#port.core.activeMaster !== null) throw error;
      return this.#retry(context, request);
    });
  }

  async #serveHere({ res }: RequestContext, { kind, serve }: RequestForMaster): Promise<void> {
    if (kind !== 'command') {
      await confirmUnlessReplaced(this.#port);
      requireOpen(res);
    }
    if (kind === 'read') requireMaster(this.#port);
    await serve();
  }

  /** Tries each master in turn, which may be this node. */
  #retry(context: RequestContext, request: RequestForMaster): Promise<void> {
    const { req, res } = context;
    const isWait = request.kind === 'wait';
    // The master counts its own waits, but a master that hangs rejects none.
    if (isWait && this.#port.core.activeMaster === null)
      this.#port.waitLimits.forwarded.admit(context);
    const preference = isWait
      ? parsePrefer(req.headers.prefer)
      : (request.wait?.preference ?? null);
    const left = request.wait ? this.#findRest(request.wait) : preference;
    const isEndless = isWait && req.method !== 'DELETE';
    const retry = new MasterRetry(
      this.#port,
      context,
      left,
      this.#electionWaitMs as number,
      isEndless,
    );
    whenClosed(res, () => retry.cancel());
    // If this node is elected meanwhile, it may also step down again before the response.
    const serve = isWait ? request.serve : () => this.serve(context, request);
    return retry.run(new ForwardedRequest(context, preference, serve, request));
  }

  /** A long poll whose wait has run out is like any other request, so it may still wait for an election. */
  #findRest({ preference, deadline }: PollWait): WaitPreference | null {
    const waitMs = Math.ceil(deadline - this.#port.now());
    return waitMs > 0 ? { ...preference, waitMs } : null;
  }
}
