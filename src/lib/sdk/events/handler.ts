/** Turns a handler of events into a handler of messages, which runs in a consumer span. */

import type {
  ConsumeOptions,
  Delivery,
  HandlerContext,
  ReplicatedLogClient,
} from '../../../client.ts';
import { warnOnRejection } from '../client/callbacks.ts';
import { emitWarning } from '../client/stall-warning.ts';
import { chain } from './awaitable.ts';
import { type AnyEvent, type Codec, type Encoded, parseJson, toDecision } from './codec.ts';
import { InvalidEventError } from './invalid-event.ts';
import { toLists } from './options.ts';
import { type Input, RepeatGuard } from './repeat-guard.ts';
import { setTraceFields } from './trace-fields.ts';
import type { Span, Tracing } from './tracing.ts';

/** How long a result waits for the consumer's status, which only a warning needs. */
const STATUS_TIMEOUT_MS = 2000;

/** Released programs pass wrappers of the client that lack `consumer`. */
export type StatusSource = Partial<Pick<ReplicatedLogClient, 'consumer'>>;

export type AnyHandler = (entry: Delivery, context?: HandlerContext) => unknown;

export interface Parts {
  readonly codec: Codec;
  readonly tracing: Tracing | undefined;
  readonly consumer: string;
  readonly types: readonly string[] | undefined;
  /** The options for the client, whose `tags` include the types. */
  readonly options: ConsumeOptions;
}

export function wrapHandler(parts: Parts, handler: AnyHandler, log: StatusSource): AnyHandler {
  const { codec, tracing, types, options } = parts;
  const guard = new RepeatGuard(codec, toLists(options.tags ?? []), chooseWarn(parts), () =>
    hasDelay(parts, log),
  );
  const encodeResult = async (value: unknown, input: Input, span: Span | undefined) => {
    if (value instanceof Error) throw value;
    try {
      const result = await guard.removeRepeats(value, input);
      if (result === undefined) return undefined;
      return toTracedDecision(await codec.encode(result), tracing, span);
    } catch (error) {
      return rejectResult(error);
    }
  };
  const run = (entry: Delivery, context?: HandlerContext, span?: Span, json?: unknown) =>
    chain(codec.decode(entry, types, { isRetried: true, json }), (isSelected) => {
      if (!isSelected) return undefined;
      const { seq, message, tags = [], event } = entry as Delivery & { event: AnyEvent };
      const input = { seq, message, tags, event, type: event.type };
      return chain(handler(entry, context), (value) =>
        isResult(value) ? encodeResult(value, input, span) : value,
      );
    });
  return traceHandler(parts, run);
}

/** A consumer keeps its delay if a worker omits the option. False if its status is unavailable. */
async function hasDelay({ consumer, options }: Parts, log: StatusSource): Promise<boolean> {
  if (options.delayMs !== undefined) return options.delayMs > 0;
  try {
    const signal = AbortSignal.timeout(STATUS_TIMEOUT_MS);
    return Boolean((await log.consumer?.(consumer, { signal }))?.delayMs);
  } catch {
    return false;
  }
}

export function chooseWarn({ consumer, options }: Parts): (text: string) => void {
  const onWarning = warnOnRejection(`consumer ${consumer}: onWarning`, options.onWarning);
  return onWarning ?? ((text) => emitWarning(`consumer ${consumer}: ${text}`));
}

/** An operator must know that a retry of this dead letter repeats the handler's side effects. */
export function rejectResult(error: unknown): never {
  if (error instanceof InvalidEventError)
    error.message = `the handler has finished, but its result is invalid: ${error.message}`;
  throw error;
}

/** Gives events that are appended later, by other code, the trace of `parent` or else the active one. */
export function toTracedDecision(encoded: Encoded, tracing: Tracing | undefined, parent?: Span) {
  const producer = tracing?.startProducer('create', encoded, parent);
  producer?.end();
  return toDecision(setTraceFields(encoded, producer?.fields ?? null));
}

/** @param run with tracing, it also gets the span and the parsed message */
export function traceHandler(
  { tracing, consumer }: Parts,
  run: (entry: Delivery, context?: HandlerContext, span?: Span, json?: unknown) => unknown,
): AnyHandler {
  if (tracing === undefined) return run;
  return async (entry, context) => {
    const json = parseJson(entry.message);
    const span = tracing.startConsumer(consumer, entry.seq, json ?? {});
    // A handler that has timed out may never return.
    context?.signal.addEventListener('abort', () => {
      if (context.signal.reason?.name === 'TimeoutError') span.fail(context.signal.reason);
    });
    try {
      return await span.run(() => run(entry, context, span, json));
    } catch (error) {
      span.fail(error);
      throw error;
    } finally {
      span.end();
    }
  };
}

/** The worker ignores all other values. It would append `message` or `messages` without validation. */
function isResult(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  if (Array.isArray(value)) return value.some(isResult);
  // The Response of `fetch` has a `type` too.
  return (
    ('type' in value && !(Symbol.toStringTag in value)) || 'message' in value || 'messages' in value
  );
}
