/**
 * The client's appends, in the order of the calls. Three rules keep that order in the log:
 *
 * 1. A request is sent only when all earlier ones have their positions, or are ahead of it on the same bulk stream. It never
 *    waits for their write concern. Appends that are called meanwhile share the next request.
 * 2. After a failure, all unsettled appends from the failed one on are sent again, in order and under their keys.
 * 3. A request names the latest unsettled append before it. A master that lacks that append, as after a failover that the
 *    client has not noticed yet, rejects the request, like Kafka's check of producer sequence numbers.
 *
 * A master at its limit of waiters rejects an append that would wait, which then has no position, and holds up all later
 * ones. So the queue sends it again without a wait, which the master accepts, and a poll waits for the write concern.
 */

import { BATCH_MESSAGES_MAX } from '../../../protocol/limits.ts';
import { CancelScope } from '../cancel-scope.ts';
import { type NoAnswerError, ProblemError, retryAfterMs } from '../errors.ts';
import { isProcessKeptAlive } from '../line-stream/process-alive.ts';
import { checkOptionNames } from '../option-names.ts';
import type { AppendOptions } from '../options.ts';
import type { Receipt } from '../responses.ts';
import type { AssumedMaster } from '../routing/master-discovery.ts';
import { CallRetries, NO_MASTER } from '../routing/master-retry.ts';
import type { NodePool } from '../routing/node-pool.ts';
import { fetchInScope } from '../static-render.ts';
import type { Transport } from '../transport.ts';
import { Backlog } from './backlog.ts';
import { BulkSender, FallbackError } from './bulk-sender.ts';
import { reportFailure } from './failure-report.ts';
import { type AppendOwner, PendingAppend } from './pending-append.ts';
import { type AttemptOwner, SendAttempt } from './send-attempt.ts';
import { SendWindow } from './send-window.ts';

/**
 * The client closes its bulk stream after this long without appends, in ms, so that it does not
 * delay the program's exit, unless the process is kept alive anyway.
 */
const STREAM_IDLE_MS = 25;
/**
 * A new call interrupts a backoff that has lasted this long, in ms: the cluster may have recovered
 * in the meantime.
 */
const BACKOFF_INTERRUPT_MS = 500;
/** Rejections by a master that is still the leader, so earlier appends keep their positions. */
const SAME_MASTER_PROBLEMS = ['overloaded', 'read-only'];

interface Failure {
  readonly master: AssumedMaster;
  readonly error: unknown;
  /** Null if no master was found. */
  readonly attempt: SendAttempt | null;
}

/** A backoff in progress. */
interface Sleep {
  readonly scope: CancelScope;
  readonly interruptibleAt: number;
  /** The result of `findBlocked` for its failure. */
  readonly blocked: PendingAppend | null;
}

/** The retry state of a series of consecutive failures. */
interface Outage {
  readonly scope: CancelScope;
  readonly retry: CallRetries;
  /** Appends with a smaller index were called before the outage began. */
  readonly endIndex: number;
}

export class SendQueue implements AppendOwner, AttemptOwner {
  readonly transport: Transport;
  readonly nodes: NodePool;
  readonly needsContext: boolean;
  readonly #signal: AbortSignal | undefined;
  readonly #onWritten: (seq: number, logId: string | null) => void;
  readonly #backlog = new Backlog();
  readonly #window = new SendWindow(() => this.#wake());
  readonly #attempts = new Set<SendAttempt>();
  readonly #senders = new Map<string, BulkSender>();
  /** Open while there are unsettled appends; null otherwise. */
  #scope: CancelScope | null = null;
  #nextIndex = 0;
  #isSending = false;
  /** The failure to back off from before the next request. */
  #failure: Failure | null = null;
  #outage: Outage | null = null;
  #backoff: Sleep | null = null;
  #lastStoredAt = 0;
  /** Whether the master was unavailable or has lost appends, and no master has returned a receipt since. */
  #hasLostMaster = false;
  /** Appends with a smaller index get their positions without waiting for their write concern. */
  #skipWaitsBelow = 0;
  #tick = 0;
  #isTickEnding = false;

  /** @param onWritten called with the last seq of appends that are in the log */
  constructor(
    transport: Transport,
    nodes: NodePool,
    signal: AbortSignal | undefined,
    onWritten: (seq: number, logId: string | null) => void,
  ) {
    this.transport = transport;
    this.nodes = nodes;
    this.needsContext = transport.hasOnRetry;
    this.#signal = signal;
    this.#onWritten = onWritten;
  }

  append(messages: string | readonly string[], options: AppendOptions): Promise<Receipt> {
    return new Promise((resolve, reject) => {
      if (this.#signal?.aborted) throw this.#signal.reason;
      checkOptionNames('append', options);
      const append = new PendingAppend(this, this.#nextIndex, messages, options, resolve, reject);
      this.#nextIndex += 1;
      this.#scope ??= this.#newScope();
      const isFirstQueued = this.#backlog.add(append);
      if (this.#backoff !== null) this.#interruptBackoff(this.#backoff, append);
      if (isFirstQueued) this.#wake();
    });
  }

  /** Resolves when at most `max` appends are unsettled. */
  drain(max: number): Promise<void> {
    return this.#backlog.drain(max);
  }

  get attemptCount(): number {
    return this.#attempts.size;
  }

  currentTick(): number {
    // Only `onRetry` depends on ticks.
    if (this.needsContext && !this.#isTickEnding) {
      this.#isTickEnding = true;
      Promise.resolve().then(() => {
        this.#isTickEnding = false;
        this.#tick += 1;
      });
    }
    return this.#tick;
  }

  onSettled(): void {
    this.#backlog.noteSettled();
    if (this.#backlog.size > 0) return;
    this.#scope?.close();
    this.#scope = null;
    this.#failure = null;
    this.#outage = null;
    this.#hasLostMaster = false;
  }

  onPlaced(attempt: SendAttempt): void {
    this.#window.placed(attempt);
  }

  onStored(attempt: SendAttempt, receipt: Receipt, lastSeq: number, logId: string | null): void {
    this.#onWritten(lastSeq, logId);
    if (attempt.plan.polled !== undefined) return;
    this.#lastStoredAt = performance.now();
    if (this.#hasLostMaster) {
      // The time for which the master has held this request is part of the new wait.
      const respondingSince = Math.max(attempt.sentAt, this.#lastStoredAt - attempt.waitMs);
      for (const append of this.#backlog.unsettled()) append.restartWait(respondingSince);
      this.#hasLostMaster = false;
    }
    this.#outage?.retry.succeeded(receipt, 0);
    this.#endOutage();
  }

  onEnded(attempt: SendAttempt, polls: readonly SendAttempt[]): void {
    this.#attempts.delete(attempt);
    this.#window.remove(attempt);
    for (const poll of polls) this.#start(poll);
  }

  onFailed(attempt: SendAttempt, error: unknown): void {
    const { appends, master, polled } = attempt.plan;
    const problem = error instanceof ProblemError ? error.problem : '';
    const isSameMaster = error instanceof FallbackError || SAME_MASTER_PROBLEMS.includes(problem);
    this.#rewind(isSameMaster ? (appends[0] as PendingAppend).index : 0);
    // A request is also out of order if the master has just rejected its predecessor.
    const mayBeSameMaster = isSameMaster || (problem === 'out-of-order' && polled === undefined);
    if (!mayBeSameMaster && this.#backlog.size > 0) this.#hasLostMaster = true;
    if (problem === 'out-of-order') this.#window.slowStart();
    else if (!(error instanceof FallbackError) && this.#backlog.size > 0)
      this.#failure = { master, error, attempt };
    this.#wake();
  }

  /** Cancels the requests for all appends from this index on, and queues those appends again. */
  #rewind(index: number): void {
    const lastIndex = ({ plan }: SendAttempt) => (plan.appends.at(-1) as PendingAppend).index;
    let from = index;
    for (const attempt of [...this.#attempts].sort((a, b) => lastIndex(b) - lastIndex(a))) {
      if (lastIndex(attempt) < from) break;
      from = Math.min(from, (attempt.plan.appends[0] as PendingAppend).index);
      attempt.cancel();
    }
    this.#backlog.requeue(from);
  }

  #newScope(): CancelScope {
    const scope = new CancelScope([this.#signal]);
    scope.onEnd((reason) => {
      if (this.#signal?.aborted)
        for (const append of this.#backlog.unsettled()) append.abort(reason);
    });
    return scope;
  }

  /**
   * Starts sending in a microtask, so that appends from the same synchronous code share a request.
   * It uses a promise, because fake timers do not affect promises.
   */
  #wake(): void {
    if (this.#isSending) return;
    this.#isSending = true;
    Promise.resolve().then(() => this.#sendQueued());
  }

  async #sendQueued(): Promise<void> {
    while (this.#backlog.next !== undefined) {
      const scope = this.#scope as CancelScope;
      const failure = this.#failure;
      this.#failure = null;
      if (failure !== null) await this.#backOff(failure, scope);
      else if (!this.#window.admits(this.#backlog.next)) break;
      else {
        try {
          const master = await this.nodes.master(scope);
          if (this.#failure === null && !this.#sendTo(master)) break;
        } catch (error) {
          if (scope.isOver) continue;
          this.#failure = { master: NO_MASTER, error, attempt: null };
          this.#hasLostMaster = true;
        }
      }
    }
    this.#isSending = false;
  }

  /**
   * Sends the next request to this master. Returns false if no append is queued, or the send window
   * is closed.
   */
  #sendTo(master: AssumedMaster): boolean {
    const backlog = this.#backlog;
    const sender = this.#senderFor(master.url);
    if (backlog.next === undefined || !this.#window.admits(backlog.next, sender)) return false;
    const { canBulk, bytesMax } = sender.health;
    const afterKey = backlog.lastSent?.key ?? null;
    const appends = backlog.take(
      canBulk ? Math.min(this.#window.appendsMax, BATCH_MESSAGES_MAX) : 1,
      bytesMax,
    );
    const hasSuccessors = backlog.next !== undefined;
    const isRetry = this.#outage !== null;
    const attempt = new SendAttempt(this, {
      appends,
      master,
      sender,
      afterKey,
      hasSuccessors,
      isRetry,
      skipsWait: (appends[0] as PendingAppend).index < this.#skipWaitsBelow,
    });
    this.#window.add(attempt);
    this.#start(attempt);
    return true;
  }

  #start(attempt: SendAttempt): void {
    this.#attempts.add(attempt);
    attempt.run();
  }

  #senderFor(url: string): BulkSender {
    let sender = this.#senders.get(url);
    if (sender === undefined) {
      const { headers, timeoutMs } = this.transport;
      const times = {
        idleMs: STREAM_IDLE_MS,
        mayPause: isProcessKeptAlive,
        silenceMs: timeoutMs + 1000,
      };
      sender = new BulkSender({ url, headers, fetch: fetchInScope, ...times });
      this.#senders.set(url, sender);
    }
    return sender;
  }

  /** Reports the failure for the appends that it delays, and waits before the next attempt. */
  async #backOff(failure: Failure, outer: CancelScope): Promise<void> {
    const { error, attempt } = failure;
    const queued = this.#backlog.queued();
    const outage = this.#outage ?? this.#beginOutage(queued, outer);
    const minMs = this.#reroute(outage, failure);
    if (minMs === null) return;
    const blocked = findBlocked(failure);
    const carried = new Set(attempt?.plan.appends);
    const pauseMs = reportFailure(outage.retry.backoff, {
      error: error as ProblemError | NoAnswerError,
      minMs,
      appends: blocked === null ? queued : queued.filter(({ w }) => w === blocked.w),
      progressAt: this.#lastStoredAt,
      // A node has responded, and its rejection may concern only the appends of that request.
      needsOwnAttempt: (append) =>
        error instanceof ProblemError && append.failures === 1 && !carried.has(append),
    });
    if (this.#backlog.next === undefined) this.#endOutage();
    if (pauseMs === null || this.#backlog.next === undefined) return;
    if (
      blocked !== null &&
      this.#backlog.unsettled().some((other) => mayDelayEachOther(other, blocked))
    ) {
      this.#skipWaitsBelow = this.#nextIndex;
      return;
    }
    const scope = new CancelScope([outer]);
    const interruptibleAt = performance.now() + Math.max(BACKOFF_INTERRUPT_MS, retryAfterMs(error));
    this.#backoff = { scope, interruptibleAt, blocked };
    await scope.sleep(pauseMs).catch(() => {}); // Interrupted, or no append is left.
    scope.close();
    this.#backoff = null;
  }

  /** Ends the backoff if this new append should not wait for it. */
  #interruptBackoff({ scope, interruptibleAt, blocked }: Sleep, append: PendingAppend): void {
    const isHeldUp = blocked !== null && mayDelayEachOther(append, blocked);
    if (isHeldUp) this.#skipWaitsBelow = this.#nextIndex;
    if (isHeldUp || append.calledAt >= interruptibleAt) scope.close();
  }

  /**
   * Chooses the next node, and returns the minimum backoff in ms, or null for no backoff. If the
   * error is not retryable, it rejects the oldest queued append and the later appends that were
   * called before the outage began.
   */
  #reroute({ retry, endIndex }: Outage, { master, error }: Failure): number | null {
    try {
      return retry.reroute(master, error);
    } catch (reason) {
      this.#endOutage();
      for (const [place, append] of this.#backlog.queued().entries())
        if (place === 0 || append.index < endIndex) append.abort(reason);
      return null;
    }
  }

  #beginOutage(queued: readonly PendingAppend[], outer: CancelScope): Outage {
    for (const append of queued) append.failures = 0;
    const scope = new CancelScope([outer]);
    const since = Math.max((queued[0] as PendingAppend).respondedAt, this.#lastStoredAt);
    const retry = new CallRetries(this.transport, this.nodes, scope, 'append', since);
    this.#outage = { scope, retry, endIndex: this.#nextIndex };
    return this.#outage;
  }

  #endOutage(): void {
    this.#outage?.scope.close();
    this.#outage = null;
  }
}

/**
 * The append that the master may have rejected only because it has no room for another waiter; null
 * for any other failure.
 */
function findBlocked({ error, attempt }: Failure): PendingAppend | null {
  const isOverloaded = error instanceof ProblemError && error.problem === 'overloaded';
  return isOverloaded && attempt !== null && attempt.waitMs > 0 ? attempt.rejected : null;
}

/**
 * Whether one of two appends could hold up the other, if the master has no room for waiters. If no
 * append could, the client respects the rejection, and stores nothing until there is room.
 */
function mayDelayEachOther(other: PendingAppend, blocked: PendingAppend): boolean {
  return (
    other.w !== blocked.w || (other.index > blocked.index && other.deadline < blocked.deadline)
  );
}
