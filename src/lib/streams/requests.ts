/**
 * Parses request headers and bodies into commands, and formats the response headers that describe a
 * stream.
 */
import { isDate } from '../protocol/encoding/parse-time.js';
import { decodeText, describeInvalidJson } from '../server/wire/text.ts';
import type { Append, Create, Limits, Offset, Producer } from './commands.ts';
import { badRequest, type Outcome, RequestError } from './outcome.ts';
import { parsePreconditions } from './preconditions.ts';
import { isJson } from './stream.ts';

/** Node joins repeated headers into one string. */
export type Headers = Readonly<Record<string, string | undefined>>;

const DIGITS = 16;
const MEDIA_TYPE = /^[\w!#$&^.+-]+\/[\w!#$&^.+-]+\s*(;|$)/;
const RFC_3339 = /^\d{4}-\d\d-\d\d[T ]([01]\d|2[0-3]):\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i;

export function offsetText(origin: number, bytes: number): string {
  return `${String(origin).padStart(DIGITS, '0')}_${String(bytes).padStart(DIGITS, '0')}`;
}

/** Parses an offset. `-1` is the start of any stream. */
export function parseOffset(text: string): Offset {
  const [, origin, bytes] = /^(\d{16})_(\d{16})$/.exec(text) ?? [];
  if (bytes !== undefined || text === '-1') return [Number(origin ?? 0), Number(bytes ?? 0)];
  throw badRequest('an offset must be -1, now, or a value of Stream-Next-Offset');
}

/** The headers for a stream's end offset and closed state, as alternating names and values. */
export function endHeaders({ origin, length, state }: NonNullable<Outcome['stream']>): string[] {
  const headers = ['Stream-Next-Offset', offsetText(origin, length)];
  return state === 'closed' ? [...headers, 'Stream-Closed', 'true'] : headers;
}

export function parseCreate(
  path: string,
  headers: Headers,
  lifetimeMs: number,
  limits: Limits,
): Create {
  const ttl = parseCountHeader(headers, 'Stream-TTL');
  const until = headers['stream-expires-at'];
  const expiresAt = until === undefined ? undefined : Date.parse(until);
  if (until !== undefined && (!RFC_3339.test(until) || !isDate(until) || Number.isNaN(expiresAt)))
    throw badRequest('Stream-Expires-At must be a valid time such as 2026-12-24T18:00:00Z');
  if (until !== undefined && ttl !== undefined)
    throw badRequest('Stream-TTL and Stream-Expires-At are mutually exclusive');
  const type = parseContentType(headers);
  const close = parseClose(headers);
  const fork = parseFork(headers);
  const hasOwnOrigin = fork !== undefined || undefined;
  const settings = { type, ttl, expiresAt, lifetimeMs, fork, hasOwnOrigin, close };
  return { op: 'create', path, ...settings, limits, ...parsePreconditions(headers) };
}

function parseFork(headers: Headers): Create['fork'] {
  const { 'stream-forked-from': path, 'stream-fork-offset': offset } = headers;
  const sub = parseCountHeader(headers, 'Stream-Fork-Sub-Offset');
  if (path === undefined) {
    if (offset === undefined && sub === undefined) return undefined;
    throw badRequest('a fork offset requires Stream-Forked-From, the path of the source stream');
  }
  if (offset !== undefined) return { path, offset: parseOffset(offset), sub: sub ?? 0 };
  if (sub) throw badRequest('Stream-Fork-Sub-Offset requires Stream-Fork-Offset');
  return { path, sub: 0 };
}

/** @param hasBody without a body, `Content-Type` is ignored (protocol, 5.2) */
export function parseAppend(
  path: string,
  headers: Headers,
  hasBody: boolean,
  limits: Limits,
): Append {
  const close = parseClose(headers);
  const producer = parseProducer(headers);
  const seq = headers['stream-seq'];
  const type = hasBody ? parseContentType(headers) : undefined;
  const { ifMatch, ifNoneMatch } = parsePreconditions(headers);
  return { op: 'append', path, type, seq, producer, close, limits, ifMatch, ifNoneMatch };
}

/** Throws a 415 for a compressed body, because reads would return it without its encoding. */
export function requireUncompressed({ 'content-encoding': coding }: Headers): void {
  if (!coding || coding.toLowerCase() === 'identity') return;
  const detail = `send the body uncompressed; got Content-Encoding: ${coding}`;
  throw new RequestError(415, 'unsupported-media-type', detail, ['Accept-Encoding', 'identity']);
}

function parseProducer(headers: Headers): Producer | undefined {
  const id = headers['producer-id'];
  const epoch = parseCountHeader(headers, 'Producer-Epoch');
  const seq = parseCountHeader(headers, 'Producer-Seq');
  if (id && epoch !== undefined && seq !== undefined) return [id, epoch, seq];
  if (id === undefined && epoch === undefined && seq === undefined) return undefined;
  throw badRequest(
    'Producer-Id, Producer-Epoch and Producer-Seq must be sent together and must not be empty',
  );
}

function parseCountHeader(headers: Headers, name: string): number | undefined {
  const text = headers[name.toLowerCase()];
  if (text === undefined) return undefined;
  if (/^(0|[1-9]\d*)$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  throw badRequest(`${name} must be a non-negative integer, without a sign or leading zeros`);
}

function parseContentType({ 'content-type': type }: Headers): string | undefined {
  if (!type || MEDIA_TYPE.test(type)) return type || undefined;
  throw badRequest('Content-Type must be a media type, such as text/plain');
}

function parseClose(headers: Headers): true | undefined {
  return headers['stream-closed']?.toLowerCase() === 'true' || undefined;
}

/**
 * Converts the body into its stored form. A JSON array is flattened into its values, which keep their
 * original text.
 */
export function toStoredData(command: Create | Append, bytes: Buffer): Buffer {
  const { op, type, close } = command;
  if (bytes.length === 0) {
    if (op === 'create' || close) return bytes;
    throw badRequest('an append requires a body or Stream-Closed: true');
  }
  if (type === undefined && (op === 'append' || command.fork))
    throw badRequest('a body requires a Content-Type');
  if (type === undefined || !isJson(type)) return bytes;
  const text = decodeText(bytes, (reason) => badRequest(`the body ${reason}`));
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw badRequest(describeInvalidJson(error as Error));
  }
  const values = Array.isArray(value) ? text.trim().slice(1, -1).trim() : text.trim();
  if (values === '' && op === 'append') throw badRequest('cannot append an empty JSON array');
  return Buffer.from(values && `${values},`);
}
