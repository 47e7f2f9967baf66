/** Turns a handler of events into a handler of messages, which runs in a consumer span. */

import type { Delivery, HandlerContext } from '../../client.ts';
import { chain } from './awaitable.ts';
import { type Codec, toDecision } from './codec.ts';
import { InvalidEventError } from './invalid-event.ts';
import { setTraceFields } from './trace-fields.ts';
import type { Span, Tracing } from './tracing.ts';

export type AnyHandler = (entry: Delivery, context?: HandlerContext) => unknown;

interface Parts {
  readonly codec: Codec;
  readonly tracing: Tracing | undefined;
  readonly consumer: string;
  readonly types: readonly string[] | undefined;
}

export function wrapHandler(
  { codec, tracing, consumer, types }: Parts,
  handler: AnyHandler,
): AnyHandler {
  const encodeResult = async (value: unknown, span: Span | undefined) => {
    if (value instanceof Error) throw value;
    try {
      const encoded = await codec.encode(value);
      const producer = tracing?.startProducer('create', encoded, span);
      producer?.end();
      return toDecision(setTraceFields(encoded, producer?.fields ?? null));
    } catch (error) {
      // An operator must know that a retry of this dead letter repeats the handler's side effects.
      if (error instanceof InvalidEventError)
        error.message = `the handler has finished, but its result is invalid: ${error.message}`;
      throw error;
    }
  };
  const run = (entry: Delivery, context?: HandlerContext, span?: Span) =>
    chain(codec.decode(entry, types), (isSelected) =>
      isSelected
        ? chain(handler(entry, context), (value) =>
            isResult(value) ? encodeResult(value, span) : value,
          )
        : undefined,
    );
  if (tracing === undefined) return run;

  return async (entry, context) => {
    const span = tracing.startConsumer(consumer, entry);
    // A handler that has timed out may never return.
    context?.signal.addEventListener('abort', () => {
      if (context.signal.reason?.name === 'TimeoutError') span.fail(context.signal.reason);
    });
    try {
      return await span.run(() => run(entry, context, span));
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
