/**
 * Request ids and W3C Trace Context, which correlate the logs of several nodes. A trace is
 * propagated with its entry to every secondary.
 */
import { randomBytes } from 'node:crypto';
import type { IncomingMessage } from 'node:http';

export interface Trace {
  /** The `traceparent` header, verbatim. */
  readonly parent: string;
  /** Whether the trace is sampled. If so, its steps are logged at level `info`. */
  readonly isSampled: boolean;
}

export interface Origin {
  readonly requestId: string;
  /** Null if the request is not part of a trace. */
  readonly trace: Trace | null;
}

const PARENT = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$/;
const PARENT_LENGTH_MAX = 255;

/**
 * Parses a `traceparent`. Returns null if it is invalid, because the standard requires ignoring it
 * then.
 */
export function parseTrace(header: string | undefined): Trace | null {
  if (header === undefined || header.length > PARENT_LENGTH_MAX) return null;
  const [, version, traceId = '', parentId = '', flags = '', more] = PARENT.exec(header) ?? [];
  // Later versions may add fields, version 00 may not; ff is invalid.
  if (version === undefined || version === 'ff' || (version === '00' && more !== undefined))
    return null;
  if (/^0+$/.test(traceId) || /^0+$/.test(parentId)) return null;
  return { parent: header, isSampled: (Number.parseInt(flags, 16) & 1) === 1 };
}

/** The prefix that makes the request ids of this process unique. */
const incarnation = randomBytes(4).toString('hex');
let count = 0;

/** Whether a client's `X-Request-Id` is used: 1 to 128 ASCII characters without spaces. */
export function isRequestId(header: unknown): header is string {
  return typeof header === 'string' && /^[\x21-\x7e]{1,128}$/.test(header);
}

/** The client's `X-Request-Id` if it is valid, otherwise a new id. */
export function chooseRequestId(req: Pick<IncomingMessage, 'headers'> | null): string {
  const header = req?.headers['x-request-id'];
  if (isRequestId(header)) return header;
  count += 1;
  return `${incarnation}-${count.toString(36)}`;
}

/** The origin as fields of a log line. */
export function originFields({ requestId, trace }: Origin): Readonly<Record<string, string>> {
  return trace === null ? { requestId } : { requestId, traceparent: trace.parent };
}
