/**
 * The client's appends, in the order of the calls. Three rules keep that order in the log:
 *
 * 1. A request is sent only when all earlier ones have their positions, or are ahead of it on the same bulk stream. It never
 *    waits for their write concern. Appends that are called meanwhile share the next request.
 * 2. After a failure, all unsettled appends from the failed one on are sent again, in order and under their keys.
 * 3. A request names the latest unsettled append before it. A master that lacks that append, as after a failover that the
 *    client has not noticed yet, rejects the request, like Kafka's check of producer sequence numbers.
 */
import { BATCH_MESSAGES_MAX } from '../../wire/limits.ts';
import { CancelScope } from '../cancel-scope.ts';
import { ProblemError, retryAfterMs } from '../errors.ts';
import { checkOptionNames } from '../option-names.ts';
import type { AppendOptions } from '../options.ts';
import type { Receipt } from '../responses.ts';
import type { AssumedMaster } from '../routing/master-discovery.ts';
import { CallRetries, NO_MASTER } from '../routing/master-retry.ts';
import type { NodePool } from '../routing/node-pool.ts';
import type { Transport } from '../transport.ts';
import { Attempt, type AttemptOwner } from './attempt.ts';
import { Backlog } from './backlog.ts';
import { BulkSender, FallbackError } from './bulk-sender.ts';
import { type AppendOwner, PendingAppend } from './pending-append.ts';
import { SendWindow } from './send-window.ts';

/**
 * The client closes its bulk stream after this long without appends, in ms, so that it does not
 * delay the program's exit.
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
}

/** The retry state of a series of consecutive failures. */
interface Outage {
  readonly scope: CancelScope;
  readonly retry: CallRetries;
  /** Appends with a smaller index were called before the outage began. */
  readonly endIndex: number;
}

export class AppendQueue implements AppendOwner, AttemptOwner {
  readonly transport: Transport;
  readonly nodes: NodePool;
  readonly needsContext: boolean;
  readonly #signal: AbortSignal | undefined;
  readonly #onWritten: (seq: number, logId: string | null) => void;
  readonly #backlog = new Backlog();
  readonly #window = new SendWindow(() => this.#wake());
  readonly #attempts = new Set<Attempt>();
  readonly #senders = new Map<string, BulkSender>();
  /** Open while there are unsettled appends; null otherwise. */
  #scope: CancelScope | null = null;
  #nextIndex = 0;
  #isSending = false;
  /** The failure to back off from before the next request. */
  #failure: Failure | null = null;
  #outage: Outage | null = null;
  #backoff: { readonly scope: CancelScope; readonly interruptibleAt: number } | null = null;
  #lastStoredAt = 0;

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
      if (this.#backoff !== null && append.calledAt >= this.#backoff.interruptibleAt)
        this.#backoff.scope.close();
      if (isFirstQueued) this.#wake();
    });
  }

  /** Resolves when at most `max` appends are unsettled. */
  drain(max: number): Promise<void> {
    return this.#backlog.drain(max);
  }

  onSettled(): void {
    this.#backlog.noteSettled();
    if (this.#backlog.size > 0) return;
    this.#scope?.close();
    this.#scope = null;
    this.#failure = null;
    this.#outage = null;
  }

  onPlaced(attempt: Attempt): void {
    this.#window.placed(attempt);
  }

  onStored({ plan }: Attempt, receipt: Receipt, lastSeq: number, logId: string | null): void {
    this.#onWritten(lastSeq, logId);
    if (plan.polled !== undefined) return;
    this.#lastStoredAt = performance.now();
    this.#outage?.retry.succeeded(receipt, 0);
    this.#endOutage();
  }

  onEnded(attempt: Attempt, polls: readonly Attempt[]): void {
    this.#attempts.delete(attempt);
    this.#window.remove(attempt);
    for (const poll of polls) this.#start(poll);
  }

  onFailed({ plan: { appends, master } }: Attempt, error: unknown): void {
    const problem = error instanceof ProblemError ? error.problem : '';
    const isSameMaster = error instanceof FallbackError || SAME_MASTER_PROBLEMS.includes(problem);
    this.#rewind(isSameMaster ? (appends[0] as PendingAppend).index : 0);
    if (problem === 'out-of-order') this.#window.slowStart();
    else if (!(error instanceof FallbackError) && this.#backlog.size > 0)
      this.#failure = { master, error };
    this.#wake();
  }

  /** Cancels the requests for all appends from this index on, and queues those appends again. */
  #rewind(index: number): void {
    const lastIndex = ({ plan }: Attempt) => (plan.appends.at(-1) as PendingAppend).index;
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
          if (!scope.isOver) this.#failure = { master: NO_MASTER, error };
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
    const attempt = new Attempt(this, {
      appends,
      master,
      sender,
      afterKey,
      hasSuccessors,
      isRetry,
    });
    this.#window.add(attempt);
    this.#start(attempt);
    return true;
  }

  #start(attempt: Attempt): void {
    this.#attempts.add(attempt);
    attempt.run();
  }

  #senderFor(url: string): BulkSender {
    let sender = this.#senders.get(url);
    if (sender === undefined) {
      const { headers, timeoutMs } = this.transport;
      const times = { idleMs: STREAM_IDLE_MS, silenceMs: timeoutMs + 1000 };
      // The global `fetch` is looked up for each request, because tests replace it.
      sender = new BulkSender({ url, headers, fetch: (...request) => fetch(...request), ...times });
      this.#senders.set(url, sender);
    }
    return sender;
  }

  /**
   * Waits before the next attempt. If the error is not retryable or `onRetry` throws, it rejects
   * the oldest queued append and the later appends that were called before the outage began.
   */
  async #backOff({ master, error }: Failure, outer: CancelScope): Promise<void> {
    const oldest = this.#backlog.next as PendingAppend;
    if (this.#outage === null) {
      const scope = new CancelScope([outer]);
      const since = Math.max(oldest.calledAt, this.#lastStoredAt);
      const retry = new CallRetries(this.transport, this.nodes, scope, 'append', since);
      this.#outage = { scope, retry, endIndex: this.#nextIndex };
    }
    const { retry, endIndex } = this.#outage;
    const scope = new CancelScope([outer]);
    const interruptibleAt = performance.now() + Math.max(BACKOFF_INTERRUPT_MS, retryAfterMs(error));
    this.#backoff = { scope, interruptibleAt };
    try {
      await oldest.inCallerContext(() => retry.failed(scope, master, error));
    } catch (reason) {
      if (scope.isOver) return;
      this.#endOutage();
      const isAffected = ({ index }: PendingAppend) =>
        index >= oldest.index && (index < endIndex || index === oldest.index);
      for (const append of this.#backlog.unsettled().filter(isAffected)) append.abort(reason);
    } finally {
      scope.close();
      this.#backoff = null;
    }
  }

  #endOutage(): void {
    this.#outage?.scope.close();
    this.#outage = null;
  }
}
