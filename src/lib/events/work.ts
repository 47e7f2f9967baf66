/** Turns the handlers of `work`, one for each event type, into one handler of messages. */
import type { ConsumeOptions, Delivery, HandlerContext } from '../../client.ts';
import { type Awaitable, chain, isPromise } from './awaitable.ts';
import { type AnyEvent, type Codec, type Encoded, isMatchedByOwnTag, parseEvent } from './codec.ts';
import {
  type AnyHandler,
  chooseWarn,
  type Parts,
  rejectResult,
  toTracedDecision,
  traceHandler,
} from './handler.ts';
import { HangWatch } from './hang-watch.ts';
import { InvalidEventError } from './invalid-event.ts';
import { MissingHandlers } from './missing-handlers.ts';
import { formatValue, requireFunction, requireSignal } from './options.ts';
import type { Span } from './tracing.ts';

/** The compiler checks that these are exactly the options of `consume`. */
const OPTION_KINDS: Record<keyof ConsumeOptions, 'callback' | 'number' | 'other'> = {
  ackTimeoutMs: 'number',
  concurrency: 'other',
  delayMs: 'number',
  from: 'number',
  handlerTimeoutMs: 'other',
  holdRetention: 'other',
  maxAttempts: 'number',
  maxInFlight: 'number',
  maxPerKeyPerMinute: 'number',
  maxPerMinute: 'number',
  onError: 'callback',
  onExpired: 'callback',
  onSkipped: 'callback',
  onStopped: 'callback',
  onWarning: 'callback',
  orderBy: 'other',
  retryMs: 'number',
  signal: 'other',
  tags: 'other',
};

/** The default of `ackTimeoutMs`, after which the client too suspects a hang, in ms. */
const HANG_MS = 30_000;

/** The client's internal option with which a worker retries after a 507. This bundle cannot import it. */
export const WAITS_FOR_ROOM = Symbol.for('replicated-log.waitsForRoom');

type JobHandler = (job: Job) => unknown;

/**
 * The master checks the settings' ranges. The client would only warn about most unknown options, such as a
 * misspelled rate limit, and would notice a bad callback only when it calls it.
 */
export function checkWorkOptions(options: ConsumeOptions): void {
  const { concurrency = 1, handlerTimeoutMs = 1, signal } = options;
  if (!Number.isInteger(concurrency) || concurrency < 1)
    throw new TypeError(`concurrency must be an integer from 1; got ${formatValue(concurrency)}`);
  if (typeof handlerTimeoutMs !== 'number' || !(handlerTimeoutMs > 0))
    throw new TypeError(
      `handlerTimeoutMs must be a number above 0; got ${formatValue(handlerTimeoutMs)}`,
    );
  requireSignal(signal);
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined) continue;
    if (!Object.hasOwn(OPTION_KINDS, name)) {
      const known = [...Object.keys(OPTION_KINDS), 'types'].join(', ');
      throw new TypeError(`work() has no option '${name}'; its options are ${known}`);
    }
    const kind = OPTION_KINDS[name as keyof ConsumeOptions];
    if (kind === 'callback') requireFunction(value, name);
    else if (kind === 'number' && typeof value === 'number' && !Number.isFinite(value))
      throw new TypeError(`${name} must be an integer; got ${value}`);
  }
}

/** @throws TypeError if `given` is not an object with handlers of the selected types */
export function dispatchJobs(parts: Parts, given: object): AnyHandler {
  const { codec, tracing, types } = parts;
  const handlers = copyHandlers(parts, given);
  const { handlerTimeoutMs, ackTimeoutMs = HANG_MS } = parts.options;
  const warn = chooseWarn(parts);
  const missing = new MissingHandlers(warn, parts.options.maxPerMinute);
  const hangs = handlerTimeoutMs === undefined ? new HangWatch(ackTimeoutMs, warn) : null;
  const shared = { codec, tracing, hangs, hasTimeout: Number.isFinite(handlerTimeoutMs) };

  return traceHandler(parts, (entry, context, span, json) => {
    const stored = parseEvent(entry, json);
    const { type } = stored;
    const handler = handlers.get(type);
    if (handler !== undefined)
      return chain(decodeOrFail(codec, entry, stored), () =>
        new JobRun(shared, entry, context as HandlerContext, span).start(handler, given),
      );
    // No worker with this filter can have a handler for it.
    if (types && !types.includes(type) && isMatchedByOwnTag(type, entry.tags ?? [], types))
      return undefined;
    throw missing.postpone(type, entry.seq);
  });
}

/** What the jobs of one worker share. */
interface Shared extends Pick<Parts, 'codec' | 'tracing'> {
  readonly hangs: HangWatch | null;
  readonly hasTimeout: boolean;
}

/** One call of a handler, and the events that it emits. */
class JobRun {
  readonly #shared: Shared;
  readonly #entry: Delivery;
  readonly #context: HandlerContext;
  readonly #span: Span | undefined;
  readonly #results: Awaitable<Encoded>[] = [];
  hasEnded = false;

  constructor(shared: Shared, entry: Delivery, context: HandlerContext, span: Span | undefined) {
    this.#shared = shared;
    this.#entry = entry;
    this.#context = context;
    this.#span = span;
  }

  get seq(): number {
    return this.#entry.seq;
  }

  /** Returns the batch that the client must append, if there is one. */
  start(handler: JobHandler, receiver: object): unknown {
    try {
      const job = new Job(this.#entry, this.#context, (events) => this.#emit(events));
      const value = handler.call(receiver, job);
      if (!isPromise(value)) return this.#succeed();
      this.#shared.hangs?.add(this);
      return Promise.resolve(value).then(
        () => this.#succeed(),
        (error) => this.#fail(error),
      );
    } catch (error) {
      return this.#fail(error);
    }
  }

  #emit(events: unknown): void {
    if (this.hasEnded || (this.#shared.hasTimeout && hasTimedOut(this.#context)))
      throw new Error(
        `emit() was called after the handler of message ${this.seq} had ended or timed out, so nothing is appended; await the code that calls it`,
      );
    const encoding = this.#shared.codec.encode(events);
    // Nothing awaits an asynchronous schema until the handler has succeeded.
    if (isPromise(encoding)) encoding.then(null, () => {});
    this.#results.push(encoding);
  }

  #succeed(): unknown {
    this.hasEnded = true;
    if (this.#results.length === 0) return undefined;
    return Promise.all(this.#results).then((lists) => {
      const batch = lists.flat();
      return batch.length === 0
        ? undefined
        : toTracedDecision(batch, this.#shared.tracing, this.#span);
    }, rejectResult);
  }

  #fail(error: unknown): never {
    this.hasEnded = true;
    throw error;
  }
}

/** Not a private field, which a getter cannot read through a Proxy or a derived object. Writable, or a Proxy could not wrap its value. */
const CONTEXT = Symbol('context');

/** The argument of a handler: the fields of its delivery, `emit` and `signal`. */
class Job {
  /** A getter, because a signal costs more than a fast handler. It is an own property, so that a spread copies it. */
  static readonly #SIGNAL = {
    enumerable: true,
    get(this: Job) {
      return this[CONTEXT].signal;
    },
  };
  declare readonly [CONTEXT]: HandlerContext;
  readonly emit: (events: unknown) => void;

  constructor(entry: Delivery, context: HandlerContext, emit: Job['emit']) {
    Object.defineProperty(this, CONTEXT, { value: context, writable: true });
    this.emit = emit;
    Object.assign(this, entry);
    Object.defineProperty(this, 'signal', Job.#SIGNAL);
  }
}

function copyHandlers({ codec, types }: Parts, given: object): Map<string, JobHandler> {
  if (!isPlainObject(given))
    throw new TypeError(
      "the handlers of work() must be a plain object, such as { 'order-paid': (job) => {} }",
    );
  const handlers = new Map<string, JobHandler>(Object.entries(given));
  for (const [type, handler] of handlers) {
    if (!codec.has(type)) throw new TypeError(`handlers has the unknown event type '${type}'`);
    requireFunction(handler, `the handler of '${type}'`);
    if (types !== undefined && !types.includes(type))
      throw new TypeError(`the handler of '${type}' would never run, because types excludes it`);
  }
  return handlers;
}

/** The entries of a Map and the methods of a class would not be found. Objects of other realms are plain too. */
function isPlainObject(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  const prototype = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

function hasTimedOut({ signal }: HandlerContext): boolean {
  return signal.aborted && signal.reason?.name === 'TimeoutError';
}

/** Sets `entry.event`. A schema's rejection is an ordinary failure, because another worker may have a newer schema. */
function decodeOrFail(codec: Codec, entry: Delivery, stored: AnyEvent): Awaitable<true> {
  try {
    const decoding = codec.setEvent(entry, stored, true);
    return isPromise(decoding) ? decoding.then(null, throwRetryable) : decoding;
  } catch (error) {
    return throwRetryable(error);
  }
}

/** The original cannot be the `cause`, where a worker would find it and make a dead letter. */
function throwRetryable(error: unknown): never {
  if (!(error instanceof InvalidEventError)) throw error;
  throw Object.defineProperty(new Error(error.message), 'issues', { value: error.issues });
}
