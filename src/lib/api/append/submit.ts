/**
 * The entry point of every append. `submit` places a bulk append in this node's log if it is the
 * master, and forwards it otherwise. Routes only decode the request and encode the results.
 */
import { copyMessages } from '../../core/log/messages.ts';
import { HttpProblem } from '../../http/problems.ts';
import type { RequestContext } from '../../http/server/request-context.ts';
import { ForwardCoalescer } from '../forward/forward-coalescer.ts';
import { ForwardedAppend } from '../forward/forwarded-append.ts';
import { confirmUnlessReplaced, isForwarded, MasterRetry } from '../forward/master-retry.ts';
import { usesElections } from '../leadership-check.ts';
import { computeDeadline, type NodePort } from '../ports.ts';
import {
  type AppendOptions,
  type BulkAppend,
  countAppends,
  type ResultSink,
  rejection,
} from './bulk-append.ts';
import { Placement } from './placement.ts';
import { SearchAhead } from './search-ahead.ts';

/** The detail of the 405 from a node that can never be the master. */
export const APPENDS_GO_TO_THE_MASTER =
  'appends go to the master; a secondary is read-only for clients';

export interface Submission {
  /** Whether the node keeps a copy of the messages, to place or forward them later. */
  readonly isDeferred: boolean;
  /** Stops waiting, because the client has disconnected. Messages that are in the log stay there. */
  cancel(): void;
}

export class AppendPipeline {
  readonly port: NodePort;
  readonly options: AppendOptions;
  readonly #coalescer = new ForwardCoalescer();
  /**
   * For each request with a search in progress, a promise that resolves when its latest line has
   * been submitted.
   */
  readonly #searches = new WeakMap<RequestContext, Promise<void>>();

  constructor(port: NodePort, options: AppendOptions) {
    this.port = port;
    this.options = options;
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

  /** Whether this node would forward the request now. A request is forwarded at most once. */
  shouldForward(context: RequestContext): boolean {
    return this.#usesElections && this.port.core.activeMaster === null && !isForwarded(context);
  }

  /** Never throws: every failure reaches the sink as a result, perhaps before this returns. */
  submit(bulk: BulkAppend, sink: ResultSink): Submission {
    const deadline = computeDeadline(this.port, bulk.headers.preference);
    const master = this.port.core.activeMaster;
    const search = bulk.conditions && master ? new SearchAhead(master.log, bulk.conditions) : null;
    const earlier = this.#searches.get(bulk.context);
    if (earlier === undefined && (!search || search.runSlice()))
      return this.#submitNow(bulk, sink, deadline);
    // The later lines of a bulk stream must not overtake this one.
    const copy = { ...bulk, messages: copyMessages(bulk.messages) };
    let isCancelled = false;
    let submission: Submission | undefined;
    const placed: Promise<void> = (async () => {
      await earlier;
      await search?.finish(() => isCancelled);
      if (!isCancelled) submission = this.#submitNow(copy, sink, deadline);
    })()
      .catch((error: unknown) => rejectAll(copy, sink, error))
      .then(() => {
        if (this.#searches.get(bulk.context) === placed) this.#searches.delete(bulk.context);
      });
    this.#searches.set(bulk.context, placed);
    const cancel = () => {
      isCancelled = true;
      submission?.cancel();
    };
    return { isDeferred: true, cancel };
  }

  #submitNow(bulk: BulkAppend, sink: ResultSink, deadline: number): Submission {
    if (!this.port.core.isHandingOver && !this.shouldForward(bulk.context)) {
      const placement = new Placement(this.port, this.options, bulk, sink, deadline);
      try {
        if (placement.place(!this.#usesElections)) return placement;
      } catch (error) {
        rejectAll(bulk, sink, error);
        return placement;
      }
    }
    return this.#defer({ ...bulk, messages: copyMessages(bulk.messages) }, sink, deadline);
  }

  get #usesElections(): boolean {
    return usesElections(this.port, this.options.electionWaitMs ?? null);
  }

  /** The slow path: waits for the end of a handover, then confirms leadership or forwards. */
  #defer(bulk: BulkAppend, sink: ResultSink, deadline: number): Submission {
    const { port, options } = this;
    let isCancelled = false;
    let placement: Placement | undefined;
    let retry: MasterRetry | undefined;
    const place = (part: BulkAppend, partSink: ResultSink, isConfirmed = true) => {
      if (isCancelled) return true;
      placement = new Placement(port, options, part, partSink, deadline);
      return placement.place(isConfirmed);
    };
    const run = async (isAfterHandover: boolean) => {
      if (isCancelled) return;
      const mayBeHere = isAfterHandover && !this.shouldForward(bulk.context);
      if (mayBeHere && place(bulk, sink, !this.#usesElections)) return;
      if (isForwarded(bulk.context)) {
        await confirmUnlessReplaced(port);
        place(bulk, sink);
        return;
      }
      const forwarded = new ForwardedAppend(port, bulk, sink, this.#coalescer, place);
      const { preference } = bulk.headers;
      retry = new MasterRetry(port, bulk.context, preference, options.electionWaitMs as number);
      await retry.run(forwarded).catch((error: unknown) => forwarded.rejectRemaining(error));
    };
    const fail = (error: unknown) => rejectAll(bulk, sink, error);
    if (!port.whenHandedOver(() => run(true).catch(fail))) run(false).catch(fail);
    const cancel = () => {
      isCancelled = true;
      retry?.cancel();
      placement?.cancel();
    };
    return { isDeferred: true, cancel };
  }
}

function rejectAll(bulk: BulkAppend, sink: ResultSink, error: unknown): void {
  sink.add(rejection(bulk.origin, 0, countAppends(bulk), bulk.context.logAsProblem(error)));
  sink.flush(true);
}
