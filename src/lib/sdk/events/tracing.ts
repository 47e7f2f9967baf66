/**
 * Spans that follow OpenTelemetry's messaging conventions; the destination is the event type. The
 * application's propagators are not used, because they may write another format, or baggage that
 * could never be deleted from the log.
 */
import { findOutcome } from '../client/consume/handler-errors.ts';
import type { Codec, Encoded } from './codec.ts';
import type { TraceFields } from './trace-fields.ts';

const SYSTEM = 'replicated-log';
const TRACEPARENT = /^(?!ff)[\da-f]{2}-([\da-f]{32})-([\da-f]{16})-([\da-f]{2})(?:-|$)/;

/** The part of the module `@opentelemetry/api` that is used here. */
export interface OpenTelemetry {
  readonly ROOT_CONTEXT: object;
  readonly SpanKind: { readonly PRODUCER: number; readonly CONSUMER: number };
  readonly SpanStatusCode: { readonly ERROR: number };
  readonly context: { active(): object; with<Value>(context: object, run: () => Value): Value };
  readonly trace: {
    getTracer(name: string): {
      startSpan(name: string, options?: object, parent?: object): ApiSpan;
    };
    setSpan(context: object, span: object): object;
    setSpanContext(context: object, spanContext: object): object;
    isSpanContextValid(spanContext: object): boolean;
  };
  createTraceState(text: string): object;
}

interface ApiSpan {
  spanContext(): {
    traceId: string;
    spanId: string;
    traceFlags: number;
    traceState?: { serialize(): string };
  };
  isRecording(): boolean;
  setAttribute(name: string, value: string): unknown;
  setStatus(status: { code: number; message?: string }): unknown;
  recordException(error: Error): void;
  end(): void;
}

export class Tracing {
  readonly #api: OpenTelemetry;
  readonly #codec: Codec;

  constructor(api: OpenTelemetry, codec: Codec) {
    if (typeof api?.trace?.getTracer !== 'function' || typeof api.createTraceState !== 'function')
      throw new TypeError(
        "openTelemetry must be the module: import * as openTelemetry from '@opentelemetry/api'",
      );
    this.#api = api;
    this.#codec = codec;
  }

  /** `create` is for a handler's result, which the worker sends after the handler's span has ended. */
  startProducer(operation: 'send' | 'create', encoded: Encoded, parent?: Span): Span {
    const [type, otherType] = new Set([encoded].flat().map((event) => event.type));
    const destination = otherType === undefined ? type : undefined;
    const attributes = Array.isArray(encoded)
      ? { 'messaging.batch.message_count': encoded.length }
      : {};
    return this.#start(
      operation,
      destination,
      attributes,
      parent?.context ?? this.#api.context.active(),
    );
  }

  /** Calls `work` outside the active trace. */
  runInRoot<Value>(work: () => Value): Value {
    return this.#api.context.with(this.#api.ROOT_CONTEXT, work);
  }

  startConsumer(consumer: string, seq: number, stored: Record<string, unknown>): Span {
    const destination = this.#codec.has(stored.type) ? stored.type : undefined;
    const attributes = {
      'messaging.consumer.group.name': consumer,
      'messaging.message.id': String(seq),
    };
    return this.#start('process', destination, attributes, this.#extract(stored));
  }

  /** An untraced message begins a new trace, and does not join the one in which its worker was started. */
  #extract({ traceparent, tracestate }: Record<string, unknown>): object {
    const api = this.#api;
    const match = typeof traceparent === 'string' ? TRACEPARENT.exec(traceparent) : null;
    if (match === null) return api.ROOT_CONTEXT;
    const [, traceId, spanId, flags] = match;
    const traceState =
      typeof tracestate === 'string' ? api.createTraceState(tracestate) : undefined;
    const remote = {
      traceId,
      spanId,
      traceFlags: Number(`0x${flags}`),
      traceState,
      isRemote: true,
    };
    return api.trace.setSpanContext(api.ROOT_CONTEXT, remote);
  }

  #start(operation: string, destination: string | undefined, more: object, parent: object): Span {
    const { trace, SpanKind } = this.#api;
    const name = destination === undefined ? operation : `${operation} ${destination}`;
    const kind = operation === 'process' ? SpanKind.CONSUMER : SpanKind.PRODUCER;
    const attributes = {
      'messaging.system': SYSTEM,
      'messaging.operation.name': operation,
      'messaging.operation.type': operation,
      'messaging.destination.name': destination,
      ...more,
    };
    const span = trace.getTracer(SYSTEM).startSpan(name, { kind, attributes }, parent);
    return new Span(this.#api, span, trace.setSpan(parent, span));
  }
}

/** Only the first call of `end` or `fail` has an effect. */
export class Span {
  readonly context: object;
  readonly #api: OpenTelemetry;
  readonly #span: ApiSpan;

  constructor(api: OpenTelemetry, span: ApiSpan, context: object) {
    this.#api = api;
    this.#span = span;
    this.context = context;
  }

  /** Null if there is no trace, because the application has registered no SDK. */
  get fields(): TraceFields | null {
    const spanContext = this.#span.spanContext();
    if (!this.#api.trace.isSpanContextValid(spanContext)) return null;
    const { traceId, spanId, traceFlags, traceState } = spanContext;
    return {
      traceparent: `00-${traceId}-${spanId}-${traceFlags.toString(16).padStart(2, '0')}`,
      tracestate: traceState?.serialize() || undefined,
    };
  }

  /** Calls `work` with this as the active span. */
  run<Value>(work: () => Value): Value {
    return this.#api.context.with(this.context, work);
  }

  /** @param seq that of a single message that was appended */
  end(seq?: number): void {
    if (!this.#span.isRecording()) return;
    if (seq !== undefined) this.#span.setAttribute('messaging.message.id', String(seq));
    this.#span.end();
  }

  fail(error: unknown): void {
    if (this.#span.isRecording() && findOutcome(error).kind !== 'snooze') {
      const { name = '_OTHER', message = '' } = (error ?? {}) as Partial<Error>;
      this.#span.setAttribute('error.type', name);
      this.#span.setStatus({ code: this.#api.SpanStatusCode.ERROR, message });
      if (message !== '') this.#span.recordException(error as Error);
    }
    this.end();
  }
}
