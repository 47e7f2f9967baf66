/**
 * An outgoing bulk request and its three encodings: `POST /messages` for a single append, the JSON body of `POST /appends`,
 * and a line of a bulk stream. `append-body.ts` decodes them.
 */

import { quote } from '../encoding/quoted-string.ts';
import type { WriteConcern } from './write-concern-value.ts';

/** Names an idempotency key that the log must have, or the request is rejected with 412 `out-of-order`. */
export const AFTER_KEY = 'log-after-key';

/** Appends that share their options: one append for each key. */
export interface BulkRequest {
  /** The JSON of the messages, separated by commas. */
  readonly json: string;
  readonly keys: readonly string[];
  /** Whether all messages are one atomic append, with the only key. */
  readonly isBatch: boolean;
  /** Undefined for the master's default. */
  readonly w: WriteConcern | undefined;
  readonly expectedLength: number | undefined;
  /** The tags of each message; for a batch, one list may stand for all. Undefined for none. */
  readonly tags?: readonly (readonly string[])[] | undefined;
  /** The `unless` of each append, or null. Undefined if none has one. */
  readonly unless?: readonly (object | null)[] | undefined;
  /** Whether only `POST /messages` can express it, as with `expectedLength`. */
  readonly isSingleOnly: boolean;
  /** Request headers, with names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
}

export interface EncodedRequest {
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export const NDJSON = 'application/x-ndjson';
const JSON_TYPE = 'application/json';

/** `POST /messages`, for a request with one key. */
export function encodeSingle(bulk: BulkRequest): EncodedRequest {
  const { json, keys, isBatch, w, expectedLength } = bulk;
  const key = quote(keys[0] as string);
  const headers = { 'content-type': JSON_TYPE, 'idempotency-key': key, ...bulk.headers };
  const messages = isBatch ? `"messages":[${json}]` : `"message":${json}`;
  const fields = {
    w,
    expectedLength,
    tags: tagsOfAppend(bulk),
    unless: bulk.unless?.[0] ?? undefined,
  };
  return { path: '/messages', headers, body: objectWith(messages, fields) };
}

/** The `tags` of a request with one append: one list for all its messages, or one for each. */
function tagsOfAppend({ tags }: BulkRequest) {
  return tags?.length === 1 ? tags[0] : tags;
}

/** `POST /appends`: JSON for one request, lines for several. */
export function encodeBulk(bulks: readonly BulkRequest[]): EncodedRequest {
  const [first] = bulks as [BulkRequest];
  if (bulks.length > 1) return encodeLines(bulks.map(encodeLine).join(''));
  const headers = { 'content-type': JSON_TYPE, ...first.headers };
  return { path: '/appends', headers, body: bulkBody(first) };
}

/** `POST /appends` with these lines. */
export function encodeLines(body: string): EncodedRequest {
  return { path: '/appends', headers: { 'content-type': NDJSON }, body };
}

/** A line of a bulk stream, which carries its own headers. */
export function encodeLine(bulk: BulkRequest): string {
  return `${bulkBody(bulk, bulk.headers)}\n`;
}

/** Cancels the wait of the line whose first append has this index. The node responds with a blank line. */
export function encodeCancel(index: number): string {
  return `{"left":${index}}\n`;
}

function bulkBody(bulk: BulkRequest, headers?: object): string {
  const { json, keys, isBatch, w, tags, unless } = bulk;
  const fields = isBatch
    ? { key: keys[0], w, tags: tags && [tagsOfAppend(bulk)], unless, headers }
    : { keys, w, tags, unless, headers };
  return objectWith(`"messages":[${json}]`, fields);
}

/** A JSON object that starts with a field that is already encoded. */
function objectWith(encodedField: string, fields: object): string {
  const rest = JSON.stringify(fields).slice(1);
  return `{${encodedField}${rest === '}' ? '' : ','}${rest}`;
}
