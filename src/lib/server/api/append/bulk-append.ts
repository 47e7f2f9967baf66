/** The one form in which a node handles appends. Every route decodes its request into it; a single append has one key. */

import type { AppendResult } from '../../../protocol/appends/append-result.ts';
import { AFTER_KEY } from '../../../protocol/appends/bulk-request.ts';
import { isIdempotencyKey } from '../../../protocol/appends/key-rules.ts';
import type { ResultOf } from '../../../protocol/appends/result-of.ts';
import type { WriteConcern } from '../../../protocol/appends/write-concern-value.ts';
import { unquote } from '../../../protocol/encoding/quoted-string.ts';
import { HttpProblem } from '../../../protocol/problems.ts';
import type { PackedMessages } from '../../core/log/messages.ts';
import { parsePrefer, type WaitPreference } from '../../http/headers.ts';
import type { RequestContext } from '../../http/inbound/request-context.ts';
import type { Origin } from '../../http/trace.ts';
import type { BulkBody } from '../../wire/append-body.ts';
import type { Unless } from '../../wire/tags.ts';
import { parseResultOf } from './result-inputs.ts';

export interface AppendOptions {
  readonly defaultW: WriteConcern;
  /** The largest message, in bytes of UTF-8. */
  readonly messageBytesMax: number;
  /** How long an append waits for a master to be elected, in ms; null if the master is fixed. */
  readonly electionWaitMs?: number | null;
}

/**
 * The options that the headers of a request, or of a line of a bulk stream, set for its appends.
 */
export interface AppendHeaders {
  /** The headers as they arrived, for forwarding. */
  readonly raw: Readonly<Record<string, string | string[] | undefined>>;
  readonly preference: WaitPreference | null;
  /** The key of an append that the log must already have. */
  readonly afterKey: string | null;
  /** Null unless the appends are results of a worker. */
  readonly resultOf: ResultOf | null;
}

export interface BulkAppend {
  /** May be a view of a buffer that is reused after `submit` returns. */
  readonly messages: PackedMessages;
  /** One key for each append; null for a single append without a key. */
  readonly keys: readonly string[] | null;
  /** Whether all messages are one atomic append. */
  readonly isBatch: boolean;
  /** Null for the master's default. */
  readonly w: WriteConcern | null;
  readonly expectedLength: number | null;
  /** The `unless` of each append; undefined if none has one. */
  readonly conditions?: readonly (Unless | null)[] | undefined;
  /** Whether the request has HTTP preconditions, such as `If-Match`. */
  readonly hasPreconditions: boolean;
  readonly headers: AppendHeaders;
  readonly context: RequestContext;
  readonly origin: Origin;
}

/** A result, with its problem if this node rejected the appends. */
export interface LocalResult extends AppendResult {
  readonly problem?: HttpProblem;
}

/** Encodes the results of one bulk append for its route. Each append gets exactly one result. */
export interface ResultSink {
  add(result: LocalResult): void;
  /**
   * Called once every append has a position or is rejected, and the results known so far were
   * added.
   */
  flush(isDone: boolean): void;
}

/** Throws a 400 if a header is invalid. */
export function parseAppendHeaders(raw: AppendHeaders['raw']): AppendHeaders {
  const preference = parsePrefer(raw.prefer);
  const resultOf = parseResultOf(raw.prefer);
  if (raw[AFTER_KEY] === undefined) return { raw, preference, afterKey: null, resultOf };
  const value = `${raw[AFTER_KEY]}`;
  const afterKey = value.startsWith('"') ? unquote(value) : value;
  if (afterKey !== null && isIdempotencyKey(afterKey))
    return { raw, preference, afterKey, resultOf };
  throw new HttpProblem('bad-idempotency-key', 'Log-After-Key must be a single idempotency key');
}

/** The bulk append for a body of `POST /appends`, or for a line of it. */
export function buildBulkAppend(
  { messages, keys, w, conditions }: BulkBody,
  headers: AppendHeaders,
  context: RequestContext,
  origin: Origin,
): BulkAppend {
  const isBatch = keys.length < messages.ends.length;
  const expectedLength = null;
  return {
    messages,
    keys,
    isBatch,
    w,
    expectedLength,
    conditions,
    hasPreconditions: false,
    headers,
    context,
    origin,
  };
}

/** The number of appends. */
export function countAppends({ keys }: BulkAppend): number {
  return keys?.length ?? 1;
}

/** The result of `count` appends from index `at` that are rejected with this problem. */
export function rejection(
  origin: Origin,
  at: number,
  count: number,
  problem: HttpProblem,
): LocalResult {
  const body = JSON.parse(problem.body(origin.requestId));
  return { at, count, status: problem.status, body, problem };
}

/** Gives every append this error as its result. */
export function rejectAll(bulk: BulkAppend, sink: ResultSink, error: unknown): void {
  sink.add(rejection(bulk.origin, 0, countAppends(bulk), bulk.context.logAsProblem(error)));
  sink.flush(true);
}
