/**
 * A reference model of the HTTP API. It predicts the media type of a response, and the statuses
 * that a request may get: one for each defect of the request.
 */
import { DOCUMENT } from '../openapi/document.ts';
import type { Sent } from './exchange.ts';

export const MESSAGE_BYTES_MAX = 200;
export const NODES = 2;
const PATHS = [
  '/messages',
  '/messages/{}',
  '/health',
  '/livez',
  '/readyz',
  '/metrics',
  '/openapi.json',
];
const FAULTS_OF = '/secondaries/{}/faults';
export const MASTER_PATHS = [...PATHS, FAULTS_OF];
export const SECONDARY_PATHS = [...PATHS, '/heartbeat', '/faults', '/replicate'];
const JSON_TYPE = 'application/json';
const LINES = 'application/x-ndjson';
export const EVENTS = 'text/event-stream';
const HTML = 'text/html';
const TEXT = 'text/plain';
/** The media types of each route, the preferred type first. Other routes return JSON. */
export const TYPES: Readonly<Record<string, readonly string[]>> = {
  'GET /messages': [JSON_TYPE, LINES, EVENTS],
  'GET /health': [JSON_TYPE, EVENTS],
  'GET /metrics': [TEXT],
  'GET /': [HTML],
};
/** `Accept` values, each with the quality that it gives to the listed types and to all `others`. */
export const ACCEPTS: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  '*/*': { others: 1 },
  'text/html': { [HTML]: 1 },
  'application/json;q=0': {},
  'application/*': { [JSON_TYPE]: 1, [LINES]: 1 },
  ',;q': {},
  'TEXT/Event-Stream': { [EVENTS]: 1 },
  'text/event-stream; q=0.5, application/json;q=0.4': { [EVENTS]: 0.5, [JSON_TYPE]: 0.4 },
  'application/x-ndjson;q=0.9, */*;q=0.1': { [LINES]: 0.9, others: 0.1 },
  'text/*, */*;q=0.2': { [EVENTS]: 1, [HTML]: 1, [TEXT]: 1, others: 0.2 },
  'text/event-stream;q=0, */*': { [EVENTS]: 0, others: 1 },
  'application/json;q=x, text/event-stream;q=0.001': { [EVENTS]: 0.001 },
  'application/x-ndjson;level=1, text/plain;q=1.0': { [LINES]: 1, [TEXT]: 1 },
};

/** A body with a duplicate field. Accepting it would lose one of the two messages. */
export const DUPLICATE_FIELD_BODY = '{"message":"a","message":"b"}';

export interface Input extends Sent {
  readonly route: string;
  readonly parameter: string;
  readonly query: readonly (readonly [string, string])[];
}

const isPosition = (value: string) =>
  /^[1-9]\d*$/.test(value) && Number.isSafeInteger(Number(value));
const decoded = (value: string) => decodeURIComponent(value.replaceAll('+', ' '));
const isValidW = (value: unknown) =>
  /^(all|majority)$/i.test(typeof value === 'string' ? value : '') ||
  (Number.isSafeInteger(value) && Number(value) >= 1);

function hasInvalidQuery({ query }: Input, known: readonly string[]): boolean {
  const names = query
    .map(([name]) => name)
    .filter((name, i) => name !== '' || query[i]?.[1] !== undefined);
  return names.some((name) => !known.includes(name)) || new Set(names).size < names.length;
}

/**
 * Only `local` is generated as a valid value, because the model does not track the committed
 * length.
 */
function hasInvalidReadConcern({ query }: Input): boolean {
  const concern = query.find(([name]) => name === 'readConcern')?.[1] ?? 'local';
  return decoded(concern).toLowerCase() !== 'local';
}

/** The media type of the response; null if `Accept` allows none. */
export function typeOf({ route, method, headers }: Input): string | null {
  const types = TYPES[`${method === 'HEAD' ? 'GET' : method} ${route}`] ?? [JSON_TYPE];
  const qualities = ACCEPTS[headers.accept ?? '*/*'] as Readonly<Record<string, number>>;
  const quality = (type: string) => qualities[type] ?? qualities.others ?? 0;
  const best = Math.max(...types.map(quality));
  return best === 0 ? null : (types.find((type) => quality(type) === best) as string);
}

/** An event id from a log that no node has. */
export const FOREIGN_ID = '3-otherLog.1.other.1.0.';

/** The seq at which a tail starts; null if `Last-Event-ID` is invalid. */
export function tailStart({ headers, query }: Input): number | null {
  const last = headers['last-event-id']?.trim() ?? '';
  if (last === '') return Number(decoded(query.find(([name]) => name === 'from')?.[1] ?? '1'));
  if (last === FOREIGN_ID) return 1;
  return /^\d$/.test(last) ? Number(last) + 1 : null;
}

function hasInvalidContentType({ headers }: Input): boolean {
  const type = headers['content-type'] ?? '';
  return (
    !/^application\/json(; charset=utf-8)?$/.test(type) || headers['content-encoding'] === 'gzip'
  );
}

/** An invalid `wait` is rejected, because ignoring it could block the client forever. */
const hasInvalidWait = ({ headers }: Input) => headers.prefer === 'wait=x';

/**
 * Returns the message count and `w` of a valid append body, or the statuses that an invalid body
 * may get.
 */
function readAppend(body: Sent['body']): { count: number; w: unknown } | number[] {
  let value: unknown;
  try {
    value = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(Buffer.from(body ?? '')));
  } catch {
    return [400];
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [400];
  if (body === DUPLICATE_FIELD_BODY) return [400];
  const fields = value as Record<string, unknown>;
  const has = (name: string) => Object.hasOwn(fields, name);
  const list = has('message') ? [fields.message] : fields.messages;
  if (Object.keys(fields).some((name) => !['message', 'messages', 'w'].includes(name)))
    return [400];
  if (has('message') === has('messages') || !Array.isArray(list) || list.length === 0) return [400];
  if (!list.every((item) => typeof item === 'string' && item.isWellFormed())) return [400, 413];
  if (has('w') && !isValidW(fields.w)) return [400, 413];
  if (list.some((item) => Buffer.byteLength(item) > MESSAGE_BYTES_MAX)) return [413];
  if (typeof fields.w === 'number' && fields.w > NODES) return [400];
  return { count: list.length, w: fields.w };
}

function expectedAppend(input: Input): number[] {
  const errorStatuses: number[] = [];
  if (hasInvalidQuery(input, [])) errorStatuses.push(400);
  if (hasInvalidContentType(input)) errorStatuses.push(415);
  const key = input.headers['idempotency-key'];
  if (key !== undefined && !/^("k1"|k\d)$/.test(key)) errorStatuses.push(400);
  if (hasInvalidWait(input)) errorStatuses.push(400);
  const body = readAppend(input.body);
  if (Array.isArray(body)) errorStatuses.push(...body);
  if (errorStatuses.length > 0) return errorStatuses;
  const isUnmet = input.headers['if-none-match'] === '*';
  // A retry with a known idempotency key is a duplicate, whatever its preconditions.
  if (isUnmet) return key === undefined ? [412] : [200, 202, 412, 422];
  return key === undefined ? [201, 202] : [200, 201, 202, 422];
}

function expectedEntry(input: Input, isMaster: boolean, length: number): number[] {
  const errorStatuses: number[] = [];
  if (hasInvalidQuery(input, isMaster ? ['w', 'readConcern'] : ['readConcern']))
    errorStatuses.push(400);
  if (hasInvalidReadConcern(input)) errorStatuses.push(400);
  const text = decoded(input.query.find(([name]) => name === 'w')?.[1] ?? '1');
  const w = /^\d{1,15}$/.test(text) ? Number(text) : text;
  if (!isValidW(w) || (typeof w === 'number' && w > NODES)) errorStatuses.push(400);
  const isAwaited = isMaster && input.query.some(([name]) => name === 'w');
  if (isAwaited && hasInvalidWait(input)) errorStatuses.push(400);
  if (!isPosition(input.parameter) || Number(input.parameter) > length) errorStatuses.push(404);
  return errorStatuses.length > 0 ? errorStatuses : [200, 202];
}

function expectedList(input: Input, length: number): number[] {
  const { query, headers } = input;
  if (hasInvalidQuery(input, ['from', 'limit', 'minSeq', 'readConcern'])) return [400];
  if (hasInvalidReadConcern(input)) return [400];
  const numbers = query.filter(([name]) => name !== 'readConcern');
  if (numbers.some(([, value]) => !isPosition(decoded(value)))) return [400];
  const isTail = typeOf(input) === EVENTS;
  if (isTail && tailStart(input) === null) return [400];
  const minSeq = query.find(([name]) => name === 'minSeq')?.[1] ?? '0';
  if (Number(decoded(minSeq)) > length) return [503];
  return headers['if-none-match'] === '*' && !isTail ? [304] : [200];
}

/** The statuses of a static resource: the web UI or the OpenAPI document. */
function expectedStatic(input: Input): number[] {
  if (hasInvalidQuery(input, [])) return [400];
  return input.headers['if-none-match'] === '*' ? [304] : [200];
}

/** The statuses of a faults request that the master forwards to a secondary. */
function expectedFaults(input: Input, isPut: boolean): number[] {
  if (decoded(input.parameter) !== 's1') return [404, 400, 415];
  if (isPut) return [200, 400, 415];
  return [hasInvalidQuery(input, []) ? 400 : 200];
}

/** The methods of a route; empty if the route does not exist. */
function methodsOf({ route, parameter }: Input, isMaster: boolean): string[] {
  const isEmpty = route.includes('{}') && (parameter === '' || parameter.includes('/'));
  const paths = Object.entries(DOCUMENT.paths);
  const item = paths.find(([path]) => path.replace(/\{\w+\}/, '{}') === route)?.[1];
  if (item === undefined || isEmpty) return [];
  const operations = Object.entries(item);
  const served = operations.filter(([, { tags }]) =>
    tags?.includes(isMaster ? 'master' : 'secondary'),
  );
  return served.map(([method]) => method.toUpperCase());
}

/** The statuses that the request may get from a node with `length` visible messages. */
export function expectedStatuses(input: Input, isMaster: boolean, length: number): number[] {
  const { route, method } = input;
  const kind = method === 'HEAD' ? 'GET' : method;
  const methods = methodsOf(input, isMaster);
  if (methods.length === 0) return [404];
  if (!methods.includes(kind)) return [405];
  const isRead = kind === 'GET';
  // The other writable resources exist but have no entity tag, so only the wildcard matches.
  const isUnmet = route !== '/messages' && input.headers['if-none-match'] === '*';
  if (!isRead && isUnmet) return [406, 412];
  // No master ever contacts this node, so it has no log to export.
  if (route === '/replicate') return isRead ? [406, 400, 404] : [406, 415, 400];
  if (typeOf(input) === null) return [406];
  switch (route) {
    case '/':
    case '/openapi.json':
      return expectedStatic(input);
    case '/messages':
      // No generated case has the required `before` parameter.
      if (kind === 'DELETE') return [400];
      return kind === 'POST' ? expectedAppend(input) : expectedList(input, length);
    case '/messages/{}':
      return expectedEntry(input, isMaster, length);
    case '/heartbeat':
      return [200];
    case FAULTS_OF:
      return expectedFaults(input, kind === 'PUT');
    default:
      if (kind === 'PUT') return [200, 400, 415];
      if (hasInvalidQuery(input, [])) return [400];
      return route === '/readyz' ? [200, 503] : [200];
  }
}
