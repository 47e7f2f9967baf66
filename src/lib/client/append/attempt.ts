/**
 * One request of the append queue, and what its results mean for each append. A first attempt places its appends in the
 * log. Those that are still short of their write concern when it ends are polled: sent again under their keys, to wait on.
 */
import {
  type AppendResult,
  bodyForOffset,
  findHeader,
  parseProblemName,
} from '../../wire/append-result.ts';
import type { BulkRequest } from '../../wire/bulk-request.ts';
import { CancelScope } from '../cancel-scope.ts';
import { buildProblemError, type ProblemError } from '../errors.ts';
import { type Receipt, readReceipt } from '../responses.ts';
import type { AssumedMaster } from '../routing/master-discovery.ts';
import { abortOnNewMaster, computePollMs, isRetryableFailure } from '../routing/master-retry.ts';
import type { NodePool } from '../routing/node-pool.ts';
import type { StallWarning } from '../stall-warning.ts';
import { type Transport, toClientError } from '../transport.ts';
import {
  type AppendGroup,
  buildRequest,
  computeWaitMs,
  splitIntoGroups,
  usesTags,
} from './bulk-builder.ts';
import { type BulkSender, type Encoding, FallbackError, mayHaveArrived } from './bulk-sender.ts';
import type { Carrier, PendingAppend } from './pending-append.ts';

/** Appends in one line of a bulk stream. With short lines, the node works on one while the client encodes the next. */
const LINE_APPENDS_MAX = 250;
/** The wait of a request whose response others need, in ms. In a healthy cluster it is enough for the write concern. */
const SHORT_WAIT_MS = 50;

/** What an attempt needs of the queue. */
export interface AttemptOwner {
  readonly transport: Transport;
  readonly nodes: NodePool;
  /** Later appends cannot overtake those of this attempt any more. */
  onPlaced(attempt: Attempt): void;
  /** The log has appends of this attempt up to `lastSeq`. */
  onStored(attempt: Attempt, receipt: Receipt, lastSeq: number, logId: string | null): void;
  /** Its unsettled appends have to be sent again. */
  onFailed(attempt: Attempt, error: unknown): void;
  /** It is over; `polls` continue with the appends that still wait. */
  onEnded(attempt: Attempt, polls: readonly Attempt[]): void;
}

export interface AttemptPlan {
  readonly appends: readonly PendingAppend[];
  readonly master: AssumedMaster;
  readonly sender: BulkSender;
  /** The key of the latest unsettled append before these; null if there is none. */
  readonly afterKey: string | null;
  /** Whether more appends are queued behind these. */
  readonly hasSuccessors: boolean;
  /** Whether the queue is recovering from a failure, and reports long waits itself. */
  readonly isRetry: boolean;
  /** For a poll: the latest receipt, which names the nodes that are missing. */
  readonly polled?: Receipt;
}

export class Attempt implements Carrier {
  readonly plan: AttemptPlan;
  readonly encoding: Encoding;
  readonly bytes: number;
  readonly sentAt = performance.now();
  readonly #owner: AttemptOwner;
  readonly #scope = new CancelScope([]);
  readonly #groups: readonly AppendGroup[];
  /** The longest wait that the master is asked for, in ms. */
  readonly #waitMsMax: number;
  /** Appends that are stored and still wait, with their receipts. */
  readonly #waiting = new Map<PendingAppend, Receipt>();
  /** Warns if the call waits for long. */
  readonly #stall: StallWarning | null;
  /** Resolves with whether the probe got a verdict for every append; null if none was sent. */
  #probe: Promise<boolean> | null = null;
  /** Rejections that are handled later, but before the attempt ends. */
  readonly #deferred: Promise<void>[] = [];
  #hasFailed = false;

  constructor(owner: AttemptOwner, plan: AttemptPlan) {
    const { appends, sender, afterKey, polled } = plan;
    const first = appends[0] as PendingAppend;
    this.#owner = owner;
    this.plan = plan;
    this.bytes = appends.reduce((sum, { bytes }) => sum + bytes, 0);
    this.encoding = sender.encodingFor(
      appends.length,
      this.bytes,
      first.isSingleOnly,
      afterKey !== null,
    );
    const appendsMax = this.encoding === 'stream' ? LINE_APPENDS_MAX : Number.POSITIVE_INFINITY;
    const pollMs = computePollMs(owner.transport, polled === undefined);
    const groups = splitIntoGroups(
      appends,
      { pollMs, stepMs: chooseWaitStepMs(sender) },
      appendsMax,
    );
    this.#waitMsMax = this.#shortWaitMs(groups) ?? pollMs;
    this.#groups = groups.map((group) => ({
      ...group,
      waitMs: Math.min(group.waitMs, this.#waitMsMax),
    }));
    this.#stall = plan.isRetry
      ? null
      : owner.transport.stallWarning(owner.nodes.urls, this.#scope, polled && first.calledAt);
    if (polled !== undefined) this.#stall?.noteAcks(polled, first.deadline);
    for (const append of appends) append.carrier = this;
  }

  /** Whether the response may not come before the write concern is met. */
  get mayBlock(): boolean {
    return this.#waitMsMax > SHORT_WAIT_MS;
  }

  /** Sends the request. Never rejects: the owner learns the outcome. */
  async run(): Promise<void> {
    const { master, sender } = this.plan;
    const listener = {
      onResult: (result: AppendResult) => this.#onResult(result),
      onPlaced: () => this.#owner.onPlaced(this),
    };
    const waitMs = this.#groups.reduce((max, group) => Math.max(max, group.waitMs), 0);
    const request = new CancelScope([this.#scope]);
    // Older nodes round the wait up to whole seconds.
    request.expireIn(waitMs + 1000 + this.#owner.transport.timeoutMs);
    try {
      await abortOnNewMaster(this.#owner.nodes, request, master, (scope) =>
        sender.send(this.#buildRequests(this.#groups), this.encoding, listener, scope),
      );
      if (this.#deferred.length > 0) await Promise.all(this.#deferred);
      if (!this.#scope.isOver) this.#end(this.#createPolls());
    } catch (error) {
      if (error instanceof FallbackError && this.#isolateTagged(error.rejection))
        sender.health.forgetRejection();
      this.#fail(error instanceof FallbackError ? error : toClientError(master.url, error));
    } finally {
      request.close();
    }
  }

  /**
   * Finds out whether the appends have their positions, for a response that does not show it: sends them again without
   * waiting for the write concern. Whichever copy arrives first stores them.
   */
  probe(): void {
    const appends = this.plan.appends.filter(({ isSettled }) => !isSettled);
    if (this.#probe !== null || this.#scope.isOver || appends.length === 0) return;
    const { sender, master } = this.plan;
    const { isSingleOnly } = appends[0] as PendingAppend;
    const encoding = sender.encodingFor(appends.length, this.bytes, isSingleOnly, false);
    let hasVerdicts = true;
    const onResult = (result: AppendResult) => {
      if (result.status >= 300)
        hasVerdicts &&= !isRetryableFailure(master, toProblemError(result, 0));
      else
        this.#forEachStored(appends, result, true, (append, receipt) =>
          this.#waiting.set(append, receipt),
        );
    };
    const scope = new CancelScope([this.#scope]);
    scope.expireIn(this.#owner.transport.timeoutMs);
    const requests = this.#buildRequests(
      splitIntoGroups(appends, { pollMs: 0, stepMs: 1000 }, Number.POSITIVE_INFINITY),
    );
    this.#probe = sender
      .send(requests, encoding, { onResult, onPlaced: () => {} }, scope)
      .then(
        () => {
          if (hasVerdicts) this.#owner.onPlaced(this);
          return hasVerdicts;
        },
        () => false,
      )
      .finally(() => scope.close());
  }

  /** Ends the request, and gives up its unsettled appends. */
  cancel(mayHaveArrived = true): void {
    if (this.#scope.isOver) return;
    this.#end([]);
    for (const append of this.plan.appends) {
      append.carrier = null;
      append.hidesDuplicate = false;
    }
    if (mayHaveArrived) for (const append of this.plan.appends) append.notifySent();
  }

  onAbandoned(): void {
    // Appends that share a signal are aborted first to last, so the search ends at once until the last of them.
    if (this.plan.appends.findLast(({ isSettled }) => !isSettled) === undefined) this.cancel();
  }

  /**
   * A proxy may deliver a response only when it is complete. So a request must not wait for a write concern if later appends
   * need its response, or if its appends wait for different things. Returns the wait to use instead, or null.
   */
  #shortWaitMs(groups: readonly AppendGroup[]): number | null {
    const { hasSuccessors, afterKey, polled, sender } = this.plan;
    const shortMs = sender.health.isNode ? SHORT_WAIT_MS : 0;
    if (this.encoding === 'stream' || polled !== undefined) return null;
    const [first] = groups as [AppendGroup];
    const isMixed = groups.some(
      (group) =>
        groupingKey(group.appends[0], group.waitMs) !== groupingKey(first.appends[0], first.waitMs),
    );
    if (isMixed) return shortMs;
    if (this.encoding === 'bulk' || !hasSuccessors) return null;
    // An unsettled predecessor shows that acknowledgements are slow.
    return afterKey === null ? shortMs : 0;
  }

  /** Each request names the append before it. A poll names its own, so that it never stores what a failover has lost. */
  #buildRequests(groups: readonly AppendGroup[]): BulkRequest[] {
    const { afterKey, polled } = this.plan;
    return groups.map((group, index) => {
      const before =
        polled === undefined ? groups[index - 1]?.appends.at(-1) : group.appends.at(-1);
      return buildRequest(group, before?.key ?? afterKey);
    });
  }

  #onResult(result: AppendResult): void {
    if (this.#scope.isOver) return;
    const { appends, master } = this.plan;
    const isResent = result.status >= 300 && this.#isolateTagged(result);
    if (result.status < 300)
      this.#forEachStored(appends, result, !this.mayBlock, (append, receipt) =>
        this.#onReceipt(append, receipt),
      );
    else if (isRetryableFailure(master, toProblemError(result, 0)) || isResent) {
      const error = isResent ? new FallbackError(null) : toProblemError(result, 0);
      // The results that arrived in the same chunk are handled first.
      this.#deferred.push(Promise.resolve().then(() => this.#fail(error)));
      this.#hasFailed = true;
    } else if (this.#probe === null) this.#onRejection(result);
    else {
      // The probe may store what this request could not, such as a conditional append.
      const reject = (hasVerdicts: boolean) =>
        hasVerdicts ? this.#onRejection(result) : this.#fail(new FallbackError(null));
      this.#deferred.push(this.#probe.then(reject));
    }
    // Lines are placed in order, and all appends of a line at once.
    const lastGroup = this.#groups.at(-1) as AppendGroup;
    const isInLastGroup = result.at >= appends.length - lastGroup.appends.length;
    if (isInLastGroup && !this.#hasFailed) this.#owner.onPlaced(this);
  }

  /**
   * An older node rejects a whole request or line with `bad-request` if it has `tags` or `unless`, and a member that forwards
   * to it reports `old-member`. Marks such appends to be sent alone, so that only they are rejected. Returns whether the
   * request has to be resent.
   */
  #isolateTagged(rejection: AppendResult | null): boolean {
    if (rejection === null || this.encoding === 'single') return false;
    const { appends } = this.plan;
    const { at, count, body } = rejection;
    const problem = parseProblemName(body);
    const isTooBroad = problem === 'old-member' && !appends.slice(at, at + count).every(usesTags);
    if (problem !== 'bad-request' && !isTooBroad) return false;
    const tagged = appends.filter(usesTags);
    for (const append of tagged) append.isSingleOnly = true;
    return tagged.length > 0;
  }

  /** @param isForOrder whether the request's wait was cut short to keep the order, so that another copy follows */
  #forEachStored(
    appends: readonly PendingAppend[],
    result: AppendResult,
    isForOrder: boolean,
    onReceipt: (append: PendingAppend, receipt: Receipt) => void,
  ): void {
    const first = readReceipt(result.body, result.status, '');
    const { status, count, epoch, w, acked, pending } = first;
    this.#stall?.noteAcks({ status, acked }, 0);
    this.#owner.onStored(
      this,
      first,
      first.seq + result.count * count - 1,
      findHeader(result, 'log-id'),
    );
    for (let offset = 0; offset < result.count; offset += 1) {
      const append = appends[result.at + offset] as PendingAppend;
      append.hidesDuplicate ||= isForOrder && !first.isDuplicate;
      const seq = first.seq + offset * count;
      const isDuplicate = first.isDuplicate && !append.hidesDuplicate;
      onReceipt(append, {
        status,
        seq,
        count,
        epoch,
        w,
        acked,
        pending,
        isDuplicate,
        key: append.key,
      });
    }
  }

  #onReceipt(append: PendingAppend, receipt: Receipt): void {
    append.notifySent();
    // The deadline has passed, or this request has asked the master to wait until then.
    const isFinal = () =>
      append.deadline <= Math.max(performance.now(), this.sentAt + this.#waitMsMax + 1e-3);
    if (receipt.status === 'acknowledged' || isFinal()) append.resolve(receipt);
    else this.#waiting.set(append, receipt);
  }

  #onRejection(result: AppendResult): void {
    if (this.#scope.isOver) return;
    for (const [offset, append] of this.plan.appends
      .slice(result.at, result.at + result.count)
      .entries()) {
      append.notifySent();
      // If the probe has stored it, a poll finds out the rest.
      if (!this.#waiting.has(append)) append.reject(toProblemError(result, offset));
    }
  }

  /** One poll for each write concern and deadline, so that no append waits for the acknowledgement of another. */
  #createPolls(): Attempt[] {
    const groups = new Map<string, PendingAppend[]>();
    const now = performance.now();
    const limits = {
      pollMs: computePollMs(this.#owner.transport, false),
      stepMs: chooseWaitStepMs(this.plan.sender),
    };
    for (const append of this.plan.appends) {
      if (append.isSettled) continue;
      const name = groupingKey(append, computeWaitMs(append, now, limits));
      const group = groups.get(name) ?? [];
      groups.set(name, group);
      group.push(append);
    }
    return [...groups.values()].map((appends) => {
      const polled = this.#waiting.get(appends[0] as PendingAppend) as Receipt;
      const plan = {
        ...this.plan,
        appends,
        afterKey: null,
        hasSuccessors: false,
        isRetry: false,
        polled,
      };
      return new Attempt(this.#owner, plan);
    });
  }

  #fail(error: unknown): void {
    if (this.#scope.isOver) return;
    this.cancel(this.#probe !== null || mayHaveArrived(error));
    this.#owner.onFailed(this, error);
  }

  #end(polls: readonly Attempt[]): void {
    this.#scope.close();
    this.#owner.onEnded(this, polls);
  }
}

/** RFC 7240 has only whole seconds, so only nodes are asked for fractions; a mock may not read them. */
function chooseWaitStepMs({ health }: BulkSender): number {
  return health.isNode ? 100 : 1000;
}

function groupingKey(append: PendingAppend | undefined, waitMs: number): string {
  return `${append?.w} ${waitMs}`;
}

function toProblemError(result: AppendResult, offset: number): ProblemError {
  const headers = { get: (name: string) => findHeader(result, name) };
  return buildProblemError(result.status, headers, JSON.stringify(bodyForOffset(result, offset)));
}
