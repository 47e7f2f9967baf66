/** The fields in which a message carries its W3C trace context. All events of a batch have the same. */
import { type Encoded, type EncodedEvent, parseJson } from './codec.ts';

export interface TraceFields {
  readonly traceparent?: unknown;
  readonly tracestate?: unknown;
}

export function readTraceFields(message: string): TraceFields {
  const { traceparent, tracestate } = parseJson(message) ?? {};
  return { traceparent, tracestate };
}

/** Replaces the trace fields of the events. Null leaves them as they are. */
export function setTraceFields(encoded: Encoded, trace: TraceFields | null): Encoded {
  if (trace === null) return encoded;
  const set = (event: EncodedEvent) => ({ ...event, message: mergeFields(event.message, trace) });
  return Array.isArray(encoded) ? encoded.map(set) : set(encoded);
}

/** Parses the message only if it may already have trace fields. Both ways must give the same bytes, for idempotency keys. */
function mergeFields(message: string, trace: TraceFields): string {
  if (/"trace(parent|state)"/.test(message))
    return JSON.stringify({ ...JSON.parse(message), ...trace });
  const fields = JSON.stringify(trace);
  return fields === '{}' ? message : `${message.slice(0, -1)},${fields.slice(1)}`;
}
