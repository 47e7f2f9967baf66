/**
 * The entry point of every append. `submit` passes a bulk append to this node's core if it is the
 * master, and forwards it otherwise. Routes only decode the request and encode the results.
 */

import { HttpProblem } from '../../../protocol/problems.ts';
import { AppendLookup } from '../../core/append-lookup.ts';
import { AppendQueue, type Disposition } from '../../core/append-queue.ts';
import { copyMessages } from '../../core/log/messages.ts';
import { onImmediate } from '../../http/inbound/immediate-queue.ts';
import type { RequestContext } from '../../http/inbound/request-context.ts';
import { prefetch } from '../../replication/prefetch.ts';
import { ForwardCoalescer } from '../forward/forward-coalescer.ts';
import { isForwarded } from '../forward/master-retry.ts';
import { usesElections } from '../leadership-check.ts';
import { computeDeadline, type NodePort } from '../ports.ts';
import { type AppendOptions, type BulkAppend, type ResultSink, rejectAll } from './bulk-append.ts';
import { Deferral } from './deferral.ts';
import { type AppendHost, PlacementAttempt } from './placement-attempt.ts';

/** The detail of the 405 from a node that can never be the master. */
export const APPENDS_GO_TO_THE_MASTER =
  'appends go to the master; a secondary is read-only for clients';

export interface Submission {
  /** Whether the node keeps a copy of the messages, to forward them or to confirm its leadership. */
  readonly isDeferred: boolean;
  /** Stops waiting, because the client has disconnected. Messages that are in the log stay there. */
  cancel(): void;
}

export class AppendPipeline implements AppendHost {
  readonly port: NodePort;
  readonly options: AppendOptions;
  readonly queue: AppendQueue;
  readonly coalescer = new ForwardCoalescer();

  constructor(port: NodePort, options: AppendOptions) {
    const { core } = port;
    this.port = port;
    this.options = options;
    this.queue = new AppendQueue({
      core,
      now: () => performance.now(),
      createLookup: (request) => new AppendLookup(core.log, core.keys, request),
      atEndOfTurn: onImmediate,
      prefetch: (seq, onLoaded) => prefetch(core.log, seq, seq, 0).then(onLoaded),
      whenHandedOver: (onEnd) => port.whenHandedOver(onEnd),
    });
  }

  /** Call before reading the body. Throws a 405 at a read replica of a fixed master. */
  admit(context: RequestContext): void {
    const { core } = this.port;
    // Until a master has contacted it, a read replica does not know whether the cluster's master is
    // fixed or elected.
    if (core.role === 'reader' && core.members === null && core.hasSeenMaster) {
      const headers = { Allow: 'GET, HEAD' };
      throw new HttpProblem('method-not-allowed', APPENDS_GO_TO_THE_MASTER, {}, headers);
    }
    context.log = core;
  }

  get usesElections(): boolean {
    return usesElections(this.port, this.options.electionWaitMs ?? null);
  }

  /** Whether this node would forward the request now. A request is forwarded at most once. */
  shouldForward(context: RequestContext): boolean {
    return this.usesElections && this.port.core.activeMaster === null && !isForwarded(context);
  }

  /** Never throws: every failure reaches the sink as a result, perhaps before this returns. */
  submit(bulk: BulkAppend, sink: ResultSink): Submission {
    const deadline = computeDeadline(this.port, bulk.headers.preference);
    const append = new FirstAttempt(this, bulk, sink, deadline);
    append.enqueue(bulk.context.req.socket);
    return append;
  }
}

/** The attempt on arrival. If it cannot place the appends, it confirms leadership or forwards. */
class FirstAttempt extends PlacementAttempt implements Submission {
  #deferral: Deferral | null = null;

  get isDeferred(): boolean {
    if (this.isOver) return this.#deferral !== null;
    return this.pipeline.shouldForward(this.bulk.context);
  }

  place(): Disposition {
    const disposition = this.placeHere(!this.pipeline.usesElections);
    if (disposition === 'decided') return disposition;
    const bulk = { ...this.bulk, messages: copyMessages(this.request.messages) };
    this.#deferral = new Deferral(this.pipeline, bulk, this.sink, this.deadline);
    return disposition;
  }

  fail(error: unknown): void {
    rejectAll(this.bulk, this.sink, error);
  }

  override whenPlaced(onPlaced: () => void): void {
    (this.#deferral as Deferral).whenPlaced(onPlaced);
  }

  override cancel(): void {
    super.cancel();
    this.#deferral?.cancel();
  }
}
