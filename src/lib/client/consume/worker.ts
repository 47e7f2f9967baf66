/**
 * One call of `consume`: pulls messages, runs their handlers and settles them.
 *
 * At most two pulls are in flight. The first, called the fetch, requests messages and carries the
 * settlements that are due; it may be a long poll. The second only carries settlements, so that
 * acks and extensions never wait behind a long poll. A request costs as much as a hundred messages,
 * so each pull carries as many messages and settlements as it can.
 */
import { IN_FLIGHT_MAX } from '../../core/consumers/settings.ts';
import { CancelScope } from '../cancel-scope.ts';
import type { Decision } from '../decide.ts';
import { NoAnswerError, ProblemError } from '../errors.ts';
import { Outbox } from './outbox.ts';
import { Reports } from './reports.ts';
import type { ConsumerRequests, Pulled, Settlement } from './requests.ts';
import { appendResult, isResult, type ResultLog } from './result.ts';
import type { ConsumeOptions, ConsumerInfo, Delivery, Handler } from './types.ts';

/** A worker prefetches as many messages as it finishes in this time, in ms. */
const PREFETCH_MS = 100;
/** A pull prefetches at most this share of `maxInFlight`, which leaves messages for other workers. */
const PREFETCH_SHARE = 1 / 4;
/** Prefetched messages that have not started after this long are released, in ms. */
const PREFETCH_AGE_MS_MAX = 1000;
/** While prefetched messages remain, settlements wait this long for the next fetch, in ms. */
const LINGER_MS = 20;
/** Handlers that never wait for I/O are paused after this long, so that requests and timers run, in ms. */
const SLICE_MS = 20;
/** The longest interval between checks of deadlines, in ms. */
const TICK_MS = 50;
/**
 * A stopping worker cancels a long poll only when the poll is this old, in ms. The response to a
 * newer poll may already be on its way, and its messages would be redelivered only after their ack
 * timeout.
 */
const POLL_GRACE_MS = 250;
/**
 * The statuses with which every result would be rejected, whatever its content. They stop the
 * worker, so that it does not fail one message after another.
 */
const FATAL_STATUSES = [401, 403, 405, 421, 507];

/**
 * `setImmediate` is captured at load time, because fake timers replace it. Browsers do not have it.
 */
const nextTurn: (run: () => void) => unknown = globalThis.setImmediate ?? setTimeout;

/** The messages of one fetch. Those before the index `next` have been passed to a handler. */
interface Fetched {
  readonly messages: readonly Delivery[];
  readonly receivedAt: number;
  next: number;
}

/** One unit of concurrency, and the delivery that it is processing. */
interface Slot {
  id: string;
  /** When the delivery was received or last extended. */
  extendedAt: number;
}

interface Fetch {
  readonly scope: CancelScope;
  /** The time from which a stopping worker cancels this fetch. */
  cancelAt: number;
}

/** Runs a worker until `options.signal` stops it, it fails, or `scope` ends. */
export async function consume(
  requests: ConsumerRequests,
  log: ResultLog,
  scope: CancelScope,
  name: string,
  options: ConsumeOptions,
  handler: Handler,
): Promise<void> {
  if (typeof handler !== 'function')
    throw new TypeError('the third argument of consume must be a function');
  const { concurrency = 1, signal } = options;
  if (!Number.isInteger(concurrency) || concurrency < 1)
    throw new RangeError(`concurrency must be an integer from 1; got ${concurrency}`);
  const reports = new Reports(name, options);
  const running = new CancelScope([scope, signal]);
  try {
    const info = await requests.create(running, 'consume', name, options).catch((error) => {
      if (!running.isOver) throw error;
    });
    if (info === undefined || running.isOver) return scope.throwIfOver();
    const parts = { requests, log, reports, handler, concurrency, signal };
    await new Worker(parts, scope, running, info).run();
  } finally {
    running.close();
  }
}

interface Parts {
  readonly requests: ConsumerRequests;
  readonly log: ResultLog;
  readonly reports: Reports;
  readonly handler: Handler;
  readonly concurrency: number;
  readonly signal: AbortSignal | undefined;
}

class Worker {
  readonly #parts: Parts;
  /** When this scope ends, all requests are cancelled. */
  readonly #scope: CancelScope;
  /** When this scope ends, the worker stops gracefully. */
  readonly #running: CancelScope;
  #info: ConsumerInfo;
  readonly #outbox = new Outbox();
  readonly #fetched: Fetched[] = [];
  /** The messages in `#fetched` that have not started. */
  #queued = 0;
  readonly #slots = new Set<Slot>();
  /** The slots whose handler has returned, and whose result is being appended. */
  #appending = 0;
  /** The moving average of the time that a message occupies a slot, in ms. */
  #meanMs = Number.POSITIVE_INFINITY;
  #fetch: Fetch | null = null;
  /**
   * Whether the last fetch returned as many messages as it requested. If so, the next fetch is not
   * a long poll.
   */
  #hasBacklog = true;
  #isSettling = false;
  /** The part of delivery ids that identifies the consumer; null before the first delivery. */
  #idPrefix: string | null = null;
  /** Whether another program may have changed the consumer's settings. */
  #isInfoStale = false;
  /** When the pending `#advance` was scheduled; Infinity if there is none. */
  #scheduledAt = Number.POSITIVE_INFINITY;
  #sentAt = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** When a stopping worker stops waiting for the cluster. */
  #giveUpAt = Number.POSITIVE_INFINITY;
  #failure: { readonly error: unknown } | null = null;
  #onEnd = () => {};

  constructor(parts: Parts, scope: CancelScope, running: CancelScope, info: ConsumerInfo) {
    this.#parts = parts;
    this.#scope = scope;
    this.#running = running;
    this.#info = info;
  }

  async run(): Promise<void> {
    const ended = new Promise<void>((resolve) => {
      this.#onEnd = resolve;
    });
    this.#running.onEnd(() => this.#schedule());
    this.#advance();
    await this.#scope.within(ended).finally(() => clearTimeout(this.#timer));
    if (this.#failure !== null) throw this.#failure.error;
  }

  /** Stops gracefully, and then rejects the call. */
  #fail(error: unknown): void {
    this.#failure ??= { error };
    this.#running.close();
  }

  #schedule(now = performance.now()): void {
    if (this.#scheduledAt !== Number.POSITIVE_INFINITY) return;
    this.#scheduledAt = now;
    nextTurn(() => {
      this.#scheduledAt = Number.POSITIVE_INFINITY;
      this.#advance();
    });
  }

  /** Starts the handlers and requests that are due. */
  #advance(): void {
    if (this.#scope.isOver) return;
    const outbox = this.#outbox;
    this.#fillSlots();
    if (this.#running.isOver) this.#releaseQueued();
    else if (this.#fetch === null) {
      const max = this.#computeFetchSize();
      if (max > 0) void this.#runFetch(max);
    }
    const mayLinger =
      this.#queued > 0 && outbox.extend.size === 0 && performance.now() < this.#sentAt + LINGER_MS;
    if (outbox.size > 0 && !this.#isSettling && !mayLinger) void this.#runSettle();
    const isIdle = this.#slots.size === 0 && outbox.size === 0 && !this.#isSettling;
    if (this.#running.isOver && isIdle && this.#fetch === null) this.#onEnd();
    else if (this.#running.isOver || !isIdle) {
      const tickMs = Math.min(TICK_MS, this.#info.ackTimeoutMs / 6);
      this.#timer ??= setTimeout(() => this.#tick(), tickMs);
    }
  }

  /**
   * How many messages to fetch now; 0 while the queue has more than half of the prefetch target.
   */
  #computeFetchSize(): number {
    const { concurrency } = this.#parts;
    const limit = Math.floor(this.#info.maxInFlight * PREFETCH_SHARE);
    const prefetch = Math.min(limit, Math.floor((concurrency * PREFETCH_MS) / this.#meanMs));
    if (this.#queued > prefetch / 2) return 0;
    const free = concurrency - this.#slots.size;
    return Math.min(IN_FLIGHT_MAX, Math.max(free, Math.min(limit, free + prefetch - this.#queued)));
  }

  #tick(): void {
    this.#timer = undefined;
    const now = performance.now();
    const extendAfterMs = this.#info.ackTimeoutMs / 3;
    for (const slot of this.#slots) {
      if (now - slot.extendedAt < extendAfterMs) continue;
      slot.extendedAt = now;
      this.#outbox.extend.add(slot.id);
    }
    const waitedMs = now - (this.#fetched[0]?.receivedAt ?? now);
    if (waitedMs > Math.min(PREFETCH_AGE_MS_MAX, extendAfterMs)) {
      this.#releaseQueued();
      this.#meanMs = Number.POSITIVE_INFINITY;
    }
    if (this.#running.isOver) this.#checkStopping(now);
    this.#advance();
  }

  #checkStopping(now: number): void {
    if (this.#fetch !== null && now >= this.#fetch.cancelAt) this.#fetch.scope.close();
    const waitMs = 2 * this.#parts.requests.timeoutMs;
    const isHandling = this.#slots.size > this.#appending;
    this.#giveUpAt = isHandling ? Number.POSITIVE_INFINITY : Math.min(this.#giveUpAt, now + waitMs);
    if (now < this.#giveUpAt) return;
    const message = `the worker has stopped, but no master confirmed its last messages within ${waitMs} ms; they may be delivered again`;
    this.#fail(new NoAnswerError(message));
    this.#onEnd();
  }

  #releaseQueued(): void {
    for (const { messages, next } of this.#fetched.splice(0))
      for (const { id } of messages.slice(next)) this.#outbox.release.push(id);
    this.#queued = 0;
  }

  // --- handlers --------------------------------------------------------------------------------

  #fillSlots(): void {
    while (this.#slots.size < this.#parts.concurrency && this.#queued > 0 && !this.#running.isOver)
      void this.#runSlot();
  }

  /** Processes queued messages, one after another. */
  async #runSlot(): Promise<void> {
    const { handler } = this.#parts;
    const slot = { id: '', extendedAt: 0 };
    this.#slots.add(slot);
    let now = performance.now();
    do {
      const entry = this.#dequeue(slot);
      const beganAt = now;
      try {
        // `call` turns a synchronous throw into a rejection, so that this loop always yields here.
        // Otherwise one call of `#fillSlots` could fail the whole queue.
        const result = await call(handler, entry);
        if (!isResult(result) || (await this.#append(result, entry)))
          this.#outbox.ack.push(slot.id);
        else this.#outbox.release.push(slot.id);
      } catch (error) {
        this.#handlerFailed(error, entry, slot.id);
      }
      now = performance.now();
      const tookMs = Math.max(now - beganAt, 0.001);
      const isKnown = this.#meanMs !== Number.POSITIVE_INFINITY;
      this.#meanMs = isKnown ? this.#meanMs + (tookMs - this.#meanMs) / 8 : tookMs;
      this.#schedule(now);
    } while (this.#queued > 0 && !this.#running.isOver && now - this.#scheduledAt < SLICE_MS);
    this.#slots.delete(slot);
  }

  #dequeue(slot: Slot): Delivery {
    const oldest = this.#fetched[0] as Fetched;
    const entry = oldest.messages[oldest.next++] as Delivery;
    if (oldest.next === oldest.messages.length) this.#fetched.shift();
    this.#queued -= 1;
    slot.id = entry.id;
    slot.extendedAt = oldest.receivedAt;
    return entry;
  }

  /** Returns false if no result can be appended, which stops the worker. */
  async #append(result: Decision, { idempotencyKey }: Delivery): Promise<boolean> {
    this.#appending += 1;
    try {
      await appendResult(this.#parts.log, result, idempotencyKey, this.#scope.signal);
      return true;
    } catch (error) {
      if (!(error instanceof ProblemError && FATAL_STATUSES.includes(error.status))) throw error;
      this.#fail(error);
      return false;
    } finally {
      this.#appending -= 1;
    }
  }

  #handlerFailed(error: unknown, entry: Delivery, id: string): void {
    const { signal, reports } = this.#parts;
    // Node's own functions wrap the reason of an abort in an AbortError, as its `cause`.
    const causes = [error, (error as Error | null | undefined)?.cause];
    if (this.#scope.isOver || (signal?.aborted && causes.includes(signal.reason))) {
      this.#outbox.release.push(id);
      return;
    }
    this.#outbox.nack(id, error);
    try {
      reports.failed(error, entry);
    } catch (thrown) {
      this.#fail(thrown);
    }
  }

  // --- pulls -----------------------------------------------------------------------------------

  async #runFetch(max: number): Promise<void> {
    const { requests } = this.#parts;
    const waits = !this.#hasBacklog;
    const scope = new CancelScope([this.#scope]);
    const graceMs = waits ? POLL_GRACE_MS : requests.timeoutMs;
    const fetch = { scope, cancelAt: performance.now() + graceMs };
    const onFailure = () => {
      fetch.cancelAt = 0;
    };
    this.#fetch = fetch;
    const body = { ...this.#takeSettlement(), max };
    try {
      const options = { waits, onFailure };
      const pulled = await requests.pull(scope, 'consume', this.#info.name, body, options);
      this.#hasBacklog = pulled.messages.length >= max;
      await this.#receive(scope, pulled, body);
    } catch (error) {
      this.#outbox.restore(body);
      if (!scope.isOver) this.#fail(error);
    }
    scope.close();
    this.#fetch = null;
    // Start the handlers before the next fetch, so that it carries the acks of handlers that finish
    // at once.
    this.#fillSlots();
    this.#schedule();
  }

  /** Queues the messages of a fetch. They are queued even if the worker fails, so that they are released. */
  async #receive(scope: CancelScope, pulled: Pulled, sent: Settlement): Promise<void> {
    const { messages } = pulled;
    const receivedAt = performance.now();
    try {
      this.#report(pulled, sent);
      const prefix = messages[0]?.id.split('.')[0] ?? this.#idPrefix;
      const isReplaced = this.#idPrefix !== null && prefix !== this.#idPrefix;
      this.#idPrefix = prefix;
      if (isReplaced || this.#isInfoStale) await this.#refreshInfo(scope);
    } catch (error) {
      if (!scope.isOver) this.#fail(error);
    }
    if (messages.length > 0) this.#fetched.push({ messages, receivedAt, next: 0 });
    this.#queued += messages.length;
  }

  /**
   * Reloads the consumer's settings. Throws if the consumer was deleted and created again with
   * other `tags`, `from` or `orderBy`.
   */
  async #refreshInfo(scope: CancelScope): Promise<void> {
    this.#isInfoStale = false;
    const { name } = this.#info;
    const info = await this.#parts.requests.describeAtMaster(scope, name);
    const setting = (['tags', 'from', 'orderBy'] as const).find(
      (fixed) => JSON.stringify(info[fixed]) !== JSON.stringify(this.#info[fixed]),
    );
    this.#info = info;
    if (setting === undefined) return;
    const detail = `the consumer '${name}' was deleted and created again with another '${setting}'`;
    throw new ProblemError(409, 'consumer-differs', detail, { setting });
  }

  async #runSettle(): Promise<void> {
    this.#isSettling = true;
    try {
      const body = { ...this.#takeSettlement(), max: 0 };
      const { requests } = this.#parts;
      this.#report(await requests.pull(this.#scope, 'consume', this.#info.name, body), body);
    } catch (error) {
      this.#fail(error);
    }
    this.#isSettling = false;
    this.#schedule();
  }

  #takeSettlement(): Settlement {
    this.#sentAt = performance.now();
    return this.#outbox.take();
  }

  #report(pulled: Pulled, sent: Settlement): void {
    // Another worker may have lowered the ack timeout.
    this.#isInfoStale ||= pulled.expired.length > 0;
    this.#parts.reports.pulled(pulled, sent);
  }
}

function call(handler: Handler, entry: Delivery): ReturnType<Handler> {
  try {
    return handler(entry);
  } catch (error) {
    return Promise.reject(error);
  }
}
