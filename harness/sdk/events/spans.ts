/** Records spans with the real OpenTelemetry SDK. */
import type { TestContext } from 'node:test';
import { context, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import {
  InMemorySpanExporter,
  type ReadableSpan,
  SimpleSpanProcessor,
  TracerProvider,
} from '@opentelemetry/sdk-trace';

/** Registers the SDK until the test ends. The returned function lists the spans in the order of their ends. */
export function recordSpans(t: TestContext): () => ReadableSpan[] {
  const exporter = new InMemorySpanExporter();
  trace.setGlobalTracerProvider(
    new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }),
  );
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
  t.after(() => {
    trace.disable();
    context.disable();
  });
  return () => exporter.getFinishedSpans();
}

/** The names of the spans from the root of a trace down to `span`. */
export function listAncestors(spans: readonly ReadableSpan[], span: ReadableSpan): string[] {
  const parent = spans.find(
    (other) => other.spanContext().spanId === span.parentSpanContext?.spanId,
  );
  return [...(parent === undefined ? [] : listAncestors(spans, parent)), span.name];
}
