/** Parses request headers as their RFCs define them. No header is assumed to be well-formed. */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { isIdempotencyKey, KEY_LENGTH_MAX } from '../../protocol/appends/key-rules.ts';
import { unquote, withoutQuotes } from '../../protocol/encoding/quoted-string.ts';
import { HttpProblem } from '../../protocol/problems.ts';

/** Throws a 415 unless the body is uncompressed UTF-8 of type `expected`. */
export function requireContentType(req: IncomingMessage, expected: string): void {
  const header = req.headers['content-type'] ?? '';
  if (header === expected && req.headers['content-encoding'] === undefined) return;
  const [type = '', ...parameters] = header.split(';').map((part) => part.trim().toLowerCase());
  const charset = parameters.find((parameter) => parameter.startsWith('charset='));
  const isUtf8 = charset === undefined || /^charset="?utf-?8"?$/.test(charset);
  const coding = req.headers['content-encoding'] ?? 'identity';
  if (type === expected && isUtf8 && coding.toLowerCase() === 'identity') return;
  const got = `${header === '' ? 'no content-type' : `'${header}'`}${coding === 'identity' ? '' : `, ${coding}`}`;
  throw new HttpProblem(
    'unsupported-media-type',
    `send 'content-type: ${expected}' in UTF-8, uncompressed; got ${got} (curl: -H content-type:${expected})`,
    {},
    { Accept: expected },
  );
}

/**
 * The type that an `Accept` header prefers. Ties go to the earlier of `types`; null if none is
 * acceptable.
 */
export function preferredType<Type extends string>(
  accept: string | undefined,
  types: readonly Type[],
): Type | null {
  let best: Type | null = null;
  let bestQuality = 0;
  for (const type of types) {
    const quality = acceptQuality(accept, type);
    if (quality > bestQuality) {
      best = type;
      bestQuality = quality;
    }
  }
  return best;
}

/** The quality, 0 to 1, that an `Accept` header gives `type`; a more specific range wins (RFC 9110, 12.5.1). */
function acceptQuality(accept: string | undefined, type: string): number {
  if (accept === undefined || accept === '*/*' || accept.trim() === '') return 1;
  let specificity = -1;
  let quality = 0;
  for (const item of accept.split(',')) {
    const [range = '', ...parameters] = item.split(';').map((part) => part.trim().toLowerCase());
    const rank = ['*/*', `${type.split('/')[0]}/*`, type].indexOf(range);
    if (rank <= specificity) continue;
    specificity = rank;
    quality = Number(parameters.find((part) => part.startsWith('q='))?.slice(2) ?? 1);
  }
  return quality;
}

/** How long a client wants to wait (`Prefer`, RFC 7240). */
export interface WaitPreference {
  readonly waitMs: number;
  /** The value of `Preference-Applied`. */
  readonly applied: string;
}

/**
 * Parses `Prefer: wait=5` and `Prefer: respond-async`; null if neither is present. The first `wait`
 * applies. Unknown preferences are ignored, as RFC 7240 requires. A malformed `wait` is rejected
 * with 400 instead, because a client that meant 5 s must not wait forever. Unambiguous variants are
 * accepted: `wait=1.5`, `wait=5s`, `wait=500ms`.
 */
export function parsePrefer(header: string | string[] | undefined): WaitPreference | null {
  if (header === undefined) return null;
  if (header !== lastPrefer.header)
    lastPrefer = { header, parsed: findWait(splitPreferences(header)) };
  return lastPrefer.parsed;
}

/** Nearly all appends have the same header. */
let lastPrefer: { header: string | string[]; parsed: WaitPreference | null } = {
  header: '',
  parsed: null,
};

/** As `parsePrefer`, for the result of `splitPreferences`. */
export function findWait(names: readonly string[]): WaitPreference | null {
  const wait = names.find((name) => WAIT.test(name));
  // A program that means "no limit" may send its infinity value.
  if (wait !== undefined && !/=\s*infinity$/.test(wait)) return parseWait(wait.replace(WAIT, ''));
  return names.includes('respond-async') ? { waitMs: 0, applied: 'respond-async' } : null;
}

/** The preferences of a `Prefer` header, each with its value, in lower case. */
export function splitPreferences(header: string | string[] | undefined): string[] {
  return header === undefined ? [] : splitPreferencesAsSent(`${header}`.toLowerCase());
}

/** As `splitPreferences`, for values whose case matters. */
export function splitPreferencesAsSent(header: string | string[]): string[] {
  return (`${header}`.match(PREFERENCE) ?? []).map((name) => name.trim());
}

/**
 * Matches a preference or a parameter, ignoring separators inside quoted strings (RFC 9110, 5.6.4).
 * No supported preference has parameters, so `return=minimal; wait=5` is treated as two
 * preferences.
 */
const PREFERENCE = /(?:[^,;"]|"(?:[^"\\]|\\.)*"?)+/g;
/** Matches the token `wait`, but not a longer token with that prefix (RFC 9110, 5.6.2). */
const WAIT = /^wait(?![\w!#$%&'*+.^`|~-])/;
/** Effectively unlimited. Every value up to this one prints exactly. */
const WAIT_MS_MAX = 10 ** 15;

/** Parses the text after the name, such as `=5`. */
function parseWait(text: string): WaitPreference {
  const [, , number, unit] = /^\s*=\s*("?)\s*(\d+(?:\.\d+)?)\s*(m?s)?\s*\1$/.exec(text) ?? [];
  if (number === undefined) {
    const detail = "'Prefer: wait' needs a number of seconds, such as wait=5 or wait=0.5";
    throw new HttpProblem('bad-request', detail);
  }
  const ms = Math.round(Number(number) * (unit === 'ms' ? 1 : 1000));
  const waitMs = Math.min(ms, WAIT_MS_MAX);
  return { waitMs, applied: `wait=${waitMs / 1000}` };
}

/** Parses `Idempotency-Key`, quoted or not; null if it is absent. Throws a 400 if it is invalid. */
export function parseIdempotencyKey(req: IncomingMessage): string | null {
  if (req.headers['idempotency-key'] === undefined) return null;
  const values = req.headersDistinct['idempotency-key'] ?? [];
  const [value = ''] = values;
  const isQuoted = value.startsWith('"');
  const key = isQuoted ? unquote(value) : value;
  if (values.length > 1 || key === null || !isIdempotencyKey(key)) {
    throw new HttpProblem(
      'bad-idempotency-key',
      `Idempotency-Key must be one value of 1 to ${KEY_LENGTH_MAX} printable ASCII characters, ` +
        'with or without double quotes',
    );
  }
  return key;
}

/** Whether `If-None-Match` matches this entity tag, by weak comparison (RFC 9110, 13.1.2). */
export function matchesEtag(header: string | undefined, etag: string): boolean {
  return header !== undefined && listsEtag(header.replaceAll('W/', ''), etag);
}

function listsEtag(header: string, etag: string): boolean {
  return header.trim() === '*' || header.split(',').some((item) => item.trim() === etag);
}

/**
 * The supported precondition headers. `If-Unmodified-Since` is ignored, because no resource has a
 * modification date (RFC 9110, 13.1.4).
 */
export const CONDITIONS = ['if-match', 'if-none-match'] as const;

/** Whether the request has a precondition header. */
export function hasCondition({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  return CONDITIONS.some((name) => headers[name] !== undefined);
}

/**
 * The 412 for the first precondition that fails (RFC 9110, 13.1); null if all pass. For a read,
 * only `If-Match` is evaluated here, because `If-None-Match` selects between 200 and 304.
 *
 * @param etags the current entity tags of all representations of the resource; may be empty
 * @param exists whether the resource exists, which is all that `*` tests
 */
export function unmetCondition(
  { headers, method }: Pick<IncomingMessage, 'headers' | 'method'>,
  etags: readonly string[],
  exists = true,
): HttpProblem | null {
  const isRead = method === 'GET' || method === 'HEAD';
  for (const name of CONDITIONS) {
    const value = headers[name];
    if (value === undefined || (isRead && name === 'if-none-match')) continue;
    const isWildcard = value.trim() === '*';
    const compare = name === 'if-match' ? listsEtag : matchesEtag;
    const isMatch = isWildcard ? exists : etags.some((etag) => compare(value, etag));
    if (isMatch === (name === 'if-match')) continue;
    const reason = isWildcard
      ? `the resource ${exists ? 'exists' : 'does not exist'}`
      : etags.length === 0
        ? 'the resource has no entity tag'
        : 'the resource has changed';
    return new HttpProblem(
      'precondition-failed',
      `'${name}' is not met: ${reason}; nothing was changed`,
    );
  }
  return null;
}

/** Throws a 412 unless all preconditions pass; see `unmetCondition`. */
export function requireConditions(
  req: Pick<IncomingMessage, 'headers' | 'method'>,
  etags: readonly string[],
  exists = true,
): void {
  const unmet = unmetCondition(req, etags, exists);
  if (unmet !== null) throw unmet;
}

/** The bearer token of a request; empty if it has none. */
export function readBearerToken(req: IncomingMessage): string {
  return /^bearer +(.*)$/i.exec(req.headers.authorization ?? '')?.[1] ?? '';
}

/** Whether the request carries this bearer token, quoted or not. Compares in constant time. */
export function hasBearerToken(req: IncomingMessage, token: string): boolean {
  const sent = readBearerToken(req);
  return [sent, withoutQuotes(sent)].some((form) => timingSafeEqual(digest(form), digest(token)));
}

function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
