/**
 * Decodes the bodies of `POST /messages` and `POST /appends`. A fast path takes the messages as
 * bytes (`json-fast-path.ts`). Any other body is parsed in full, with the same result.
 */

import { isIdempotencyKey } from '../../protocol/appends/key-rules.ts';
import type { WriteConcern } from '../../protocol/appends/write-concern-value.ts';
import { BATCH_MESSAGES_MAX, MESSAGE_BYTES_CEILING } from '../../protocol/limits.ts';
import { HttpProblem } from '../../protocol/problems.ts';
import { type PackedMessages, packMessages } from '../core/log/messages.ts';
import { findDuplicateWithin } from './duplicate-keys.ts';
import {
  badRequest,
  describeType,
  type Fields,
  isCount,
  isKnownField,
  isWithin,
  parseJson,
  requireObject,
  STRINGIFY_HINT,
  tryParseObject,
} from './fields.ts';
import { findMessages } from './json-fast-path.ts';
import { parseBulkTags, parseConditions, parseTags, Unless } from './tags.ts';

/** The options of an append; null for those that the body omits. */
interface AppendFields {
  /** For `POST /appends`: the key of each message, or the one key of a batch. */
  readonly keys: readonly string[] | null;
  readonly w: WriteConcern | null;
  /** The append succeeds only if the log has exactly this length. */
  readonly expectedLength: number | null;
}

/** A client's append. */
export interface AppendBody extends AppendFields {
  readonly messages: PackedMessages;
  readonly isBatch: boolean;
  /** The `unless` of each append; absent if none has one. */
  readonly conditions?: readonly (Unless | null)[];
}

/** The body of `POST /appends`, or a line of it. */
export type BulkBody = AppendBody & {
  readonly keys: readonly string[];
  /** In a line: its request headers. */
  readonly headers?: LineHeaders;
};

export type LineHeaders = Readonly<Record<string, string | undefined>>;

/**
 * Decodes the body of `POST /messages`, on the fast path if possible. Modifies `bytes`, of which
 * the messages are views.
 */
export function readAppend(bytes: Uint8Array, messageBytesMax: number): AppendBody {
  return readBody(bytes, messageBytesMax, 'POST /messages');
}

/**
 * Like `readAppend`, for the body of `POST /appends` or one of its lines. Each message is an append
 * with its own key, unless `key` makes them one batch.
 */
export function readBulk(bytes: Uint8Array, route: BulkRoute = 'POST /appends'): BulkBody {
  return readBody(bytes, MESSAGE_BYTES_CEILING, route) as BulkBody;
}

/** Reads a line of a bulk stream: appends, or the cancellation of the line whose first append has the index `left`. */
export function readBulkLine(line: Uint8Array): BulkBody | { readonly left: number } {
  const left = readCancel(line);
  return left === null ? readBulk(line, 'a line of POST /appends') : { left };
}

/** The index in a line like `{"left":7}`; null for any other line. */
export function readCancel(line: Uint8Array): number | null {
  // A line of appends is longer.
  const { left } = (line.length < 32 && tryParseObject(line)) || {};
  return isCount(left) ? left : null;
}

const NO_BULK_FIELDS = { keys: null, headers: undefined };

/** The routes that append. */
type BulkRoute = 'POST /appends' | 'a line of POST /appends';
type Route = 'POST /messages' | BulkRoute;

function readBody(bytes: Uint8Array, messageBytesMax: number, route: Route): AppendBody {
  const fastBody = readAppendFast(bytes, messageBytesMax, route);
  if (fastBody !== null) return fastBody;
  const body = parseAppend(parseJson(bytes), messageBytesMax, route);
  rejectDuplicateFields(bytes, body.conditions);
  return body;
}

/** `JSON.parse` keeps the last of two fields, which would silently change the condition. */
function rejectDuplicateFields(bytes: Uint8Array, conditions: AppendBody['conditions']): void {
  if (conditions === undefined) return;
  const objects = conditions.filter((condition) => condition !== null).map(({ json }) => json);
  const name = findDuplicateWithin(bytes, 'unless', objects);
  if (name !== null) throw badRequest(`field 'unless.${name}' is given twice`);
}

function readAppendFast(
  bytes: Uint8Array,
  messageBytesMax: number,
  route: Route,
): AppendBody | null {
  const found = findMessages(bytes);
  if (found === null || !isWithin(found.ends.length, 1, BATCH_MESSAGES_MAX)) return null;
  const { fields, isList, ends } = found;
  // A message has at most as many bytes as its JSON between the quotes.
  const partMax = messageBytesMax + '"",'.length;
  if (ends.some((end, i) => end - (ends[i - 1] ?? 0) > partMax)) return null;
  const isSingle = route === 'POST /messages';
  if (!Object.keys(fields).every((name) => isKnownField(route, name)) || !(isSingle || isList)) {
    return null;
  }
  const { keys, headers } = isSingle ? NO_BULK_FIELDS : parseBulkFields(fields, ends.length);
  const { w, expectedLength } = parseAppendFields(fields);
  const tagged = parseTagFields(fields, ends.length, route);
  rejectDuplicateFields(bytes, tagged.conditions);
  const body = { w, expectedLength, keys, messages: found.pack(), isBatch: isList };
  return withTags(headers === undefined ? body : Object.assign(body, { headers }), tagged);
}

/** Parses `tags` and `unless`. In `POST /appends`, both are lists with one item for each append. */
function parseTagFields(fields: Fields, count: number, route: Route) {
  const { tags, unless } = fields;
  if (route === 'POST /messages') {
    const conditions = unless === undefined ? undefined : [new Unless(unless)];
    return { tags: parseTags(tags, count), conditions };
  }
  const isBatch = fields.key !== undefined;
  return {
    tags: parseBulkTags(tags, count, isBatch),
    conditions: parseConditions(unless, isBatch ? 1 : count),
  };
}

function withTags(
  body: AppendBody,
  { tags, conditions }: ReturnType<typeof parseTagFields>,
): AppendBody {
  if (tags === undefined && conditions === undefined) return body;
  const messages = tags === undefined ? body.messages : { ...body.messages, tags };
  return { ...body, messages, ...(conditions && { conditions }) };
}

/** The fields that only `POST /appends` has, for `count` messages. */
function parseBulkFields(fields: Fields, count: number): Pick<BulkBody, 'keys' | 'headers'> {
  const { key, keys = [key], headers = {} } = fields;
  const isKey = (value: unknown) => typeof value === 'string' && isIdempotencyKey(value);
  const hasExactlyOne = Object.hasOwn(fields, 'key') !== Object.hasOwn(fields, 'keys');
  const keyCount = key === undefined ? count : 1;
  if (!hasExactlyOne || !Array.isArray(keys) || keys.length !== keyCount || !keys.every(isKey)) {
    const rule = "'keys' must be a list with one key for each message, or 'key' the key of a batch";
    throw new HttpProblem(
      'bad-idempotency-key',
      `${rule}; a key is 1 to 255 printable ASCII characters`,
    );
  }
  if (Object.values(requireObject(headers)).every((value) => typeof value === 'string'))
    return { keys, headers: headers as LineHeaders };
  throw badRequest("'headers' must map names to strings");
}

function parseAppendFields(fields: Fields): Omit<AppendFields, 'keys'> {
  const w = Object.hasOwn(fields, 'w') ? parseW(fields.w) : null;
  if (!Object.hasOwn(fields, 'expectedLength')) return { w, expectedLength: null };
  const { expectedLength } = fields;
  if (isCount(expectedLength)) return { w, expectedLength };
  const got = typeof expectedLength === 'number' ? expectedLength : describeType(expectedLength);
  throw badRequest(`'expectedLength' must be an integer from 0; got ${got}`);
}

/** Validates a parsed body. */
export function parseAppend(
  body: unknown,
  messageBytesMax: number,
  route: Route = 'POST /messages',
): AppendBody {
  const fields = requireObject(body, route);
  const { message, messages } = fields;
  const hasOne = Object.hasOwn(fields, 'message');
  const hasBatch = Object.hasOwn(fields, 'messages');
  if (hasOne === hasBatch) {
    throw badRequest(
      "the body needs either 'message' (a string) or 'messages' (a list of strings)",
    );
  }
  if (hasBatch && !(Array.isArray(messages) && isWithin(messages.length, 1, BATCH_MESSAGES_MAX))) {
    throw badRequest(`'messages' must be a list of 1 to ${BATCH_MESSAGES_MAX} strings`);
  }
  const list = hasBatch ? (messages as unknown[]) : [message];
  const routeFields =
    route === 'POST /messages' ? { keys: null } : parseBulkFields(fields, list.length);
  const name = (index: number) => (hasBatch ? `messages[${index}]` : 'message');
  for (const [index, item] of list.entries()) checkMessage(item, name(index), messageBytesMax);
  const messagesFields = { messages: packMessages(list as string[]), isBatch: hasBatch };
  const parsed = { ...messagesFields, ...routeFields, ...parseAppendFields(fields) };
  return withTags(parsed, parseTagFields(fields, list.length, route));
}

function checkMessage(value: unknown, name: string, bytesMax: number): void {
  if (typeof value !== 'string') {
    const isBatch = Array.isArray(value) && name === 'message';
    const hint = isBatch
      ? "; use 'messages' for a batch"
      : value === null
        ? ''
        : `; ${STRINGIFY_HINT}`;
    throw badRequest(`'${name}' must be a string, not ${describeType(value)}${hint}`);
  }
  if (!value.isWellFormed())
    throw badRequest(`'${name}' has a lone surrogate, which is not valid Unicode`);
  const bytes = Buffer.byteLength(value);
  if (bytes > bytesMax) throw tooLarge(`'${name}'`, bytes, bytesMax);
}

export function tooLarge(subject: string, bytes: number, limit: number): HttpProblem {
  const detail = `${subject} has ${bytes} bytes; the limit for a message is ${limit}`;
  return new HttpProblem('content-too-large', detail, { limit });
}

/** Validates a write concern: a positive integer, or "majority" or "all" (case-insensitive). */
export function parseW(value: unknown): WriteConcern {
  if (value === 'majority' || value === 'all') return value;
  if (Number.isSafeInteger(value) && (value as number) >= 1) return value as number;
  const word = typeof value === 'string' ? value.trim().toLowerCase() : null;
  if (word === 'majority' || word === 'all') return word;
  const got = typeof value === 'number' ? String(value) : describeType(value);
  const rule = `w must be an integer from 1, "majority" or "all"; got ${got}`;
  throw new HttpProblem('bad-w', `${rule}${hintFor(value)}`);
}

/** A hint for a number that was sent as a string, which command-line tools often do. */
function hintFor(value: unknown): string {
  if (typeof value !== 'string' || !/^[1-9][0-9]{0,14}$/.test(value)) return '';
  return `: send the number ${value} without quotes (httpie: w:=${value})`;
}

/** Parses a write concern from a query parameter. */
export function parseWText(text: string): WriteConcern {
  return parseW(/^[0-9]{1,15}$/.test(text) ? Number(text) : text);
}
