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
import { requireFunction, requireSignal } from './options.ts';
import type { Span } from './tracing.ts';

const CALLBACKS = ['onError', 'onSkipped', 'onStopped', 'onExpired', 'onWarning'] as const;

/** The default of `ackTimeoutMs`, after which the client too suspects a hang, in ms. */
const HANG_MS = 30_000;

type JobHandler = (job: Job) => unknown;

/** The client checks the other options. It would notice a bad callback only when it calls it. */
export function checkWorkOptions(options: ConsumeOptions): void {
  const { concurrency = 1, handlerTimeoutMs = 1, signal } = options;
  if (!Number.isInteger(concurrency) || concurrency < 1)
    throw new TypeError(`concurrency must be an integer from 1; got ${concurrency}`);
  if (typeof handlerTimeoutMs !== 'number' || !(handlerTimeoutMs > 0))
    throw new TypeError(`handlerTimeoutMs must be a number above 0; got ${handlerTimeoutMs}`);
  requireSignal(signal);
  for (const name of CALLBACKS)
    if (options[name] !== undefined) requireFunction(options[name], name);
}

/** @throws TypeError if `given` is not an object with handlers of the selected types */
export function dispatchJobs(parts: Parts, given: object): AnyHandler {
  const { codec, tracing, types } = parts;
  const handlers = copyHandlers(parts, given);
  const { handlerTimeoutMs, ackTimeoutMs = HANG_MS } = parts.options;
  const warn = chooseWarn(parts);
  const missing = new MissingHandlers(warn);
  const hangs = handlerTimeoutMs === undefined ? new HangWatch(ackTimeoutMs, warn) : null;

  const run = (handler: JobHandler, entry: Delivery, context: HandlerContext, span?: Span) => {
    const results: Awaitable<Encoded>[] = [];
    let hasEnded = false;
    const emit = (events: unknown) => {
      if (hasEnded || (Number.isFinite(handlerTimeoutMs) && hasTimedOut(context)))
        throw new Error(
          `emit() was called after the handler of message ${entry.seq} had ended or timed out, so nothing is appended; await the code that calls it`,
        );
      const encoding = codec.encode(events);
      // Nothing awaits an asynchronous schema until the handler has succeeded.
      if (isPromise(encoding)) encoding.then(null, () => {});
      results.push(encoding);
    };
    const end = () => {
      hasEnded = true;
      hangs?.delete(entry);
    };
    const fail = (error: unknown) => {
      end();
      throw error;
    };
    const succeed = () => {
      end();
      if (results.length === 0) return undefined;
      return Promise.all(results).then((lists) => {
        const batch = lists.flat();
        return batch.length === 0 ? undefined : toTracedDecision(batch, tracing, span);
      }, rejectResult);
    };
    try {
      const value = handler.call(given, new Job(entry, context, emit));
      if (!isPromise(value)) return succeed();
      hangs?.add(entry);
      return Promise.resolve(value).then(succeed, fail);
    } catch (error) {
      return fail(error);
    }
  };

  return traceHandler(parts, (entry, context, span) => {
    const stored = parseEvent(entry);
    const { type } = stored;
    const handler = handlers.get(type);
    if (handler !== undefined)
      return chain(decodeOrFail(codec, entry, stored), () =>
        run(handler, entry, context as HandlerContext, span),
      );
    // No worker with this filter can have a handler for it.
    if (types && !types.includes(type) && isMatchedByOwnTag(type, entry.tags ?? [], types))
      return undefined;
    throw missing.postpone(type, entry.seq);
  });
}

/** The argument of a handler: the fields of its delivery, `emit` and `signal`. */
class Job {
  /** A getter, because a signal costs more than a fast handler. It is an own property, so that a spread copies it. */
  static readonly #SIGNAL = {
    enumerable: true,
    get(this: Job) {
      return this.#context.signal;
    },
  };
  readonly #context: HandlerContext;
  readonly emit: (events: unknown) => void;

  constructor(entry: Delivery, context: HandlerContext, emit: Job['emit']) {
    this.#context = context;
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
