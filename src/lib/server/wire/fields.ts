/**
 * JSON parsing and validation shared by all wire formats. Values are never coerced to another type.
 * Unknown fields from a client are an error. Only named own properties are read, so a `__proto__`
 * in a body has no effect.
 */

import { SETTING_NAMES } from '../../protocol/consumers/settings.ts';
import { PEER_NAME_LENGTH_MAX } from '../../protocol/limits.ts';
import { HttpProblem } from '../../protocol/problems.ts';
import { EPOCH_MAX } from '../core/ballot.ts';
import { findDuplicateName } from './duplicate-keys.ts';
import { isWithinJsonLimits } from './json-limits.ts';
import { decodeText, describeInvalidJson } from './text.ts';

/** The fields of a JSON object, not yet validated. */
export type Fields = Readonly<Record<string, unknown>>;

/**
 * Parses UTF-8 JSON. Throws 400 `bad-json` if it is invalid, and 400 `bad-request` if it has too
 * many values or a duplicate top-level field.
 */
export function parseJson(bytes: Uint8Array, describeError = describeInvalidJson): unknown {
  const text = decodeText(bytes, toEncodingProblem);
  if (!isWithinJsonLimits(bytes)) throw badRequest('the body has too many values');
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new HttpProblem('bad-json', describeError(error as Error));
  }
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
  const duplicate = isObject ? findDuplicateName(text, bytes, value as object) : null;
  if (duplicate !== null) throw badRequest(`field '${duplicate.slice(0, 100)}' is given twice`);
  return value;
}

/** Like `parseJson`, without the parser's message: it can quote a message, and nodes log the errors of frames. */
export function parsePeerJson(bytes: Uint8Array): unknown {
  return parseJson(bytes, () => 'the body is not valid JSON');
}

function toEncodingProblem(reason: string): HttpProblem {
  const advice = 'in PowerShell end the -ContentType with ;charset=utf-8';
  return new HttpProblem('bad-json', `the body ${reason}, and ${advice}`);
}

/** Parses a JSON object; null if the bytes are anything else. */
export function tryParseObject(bytes: Uint8Array): Fields | null {
  try {
    return requireObject(parseJson(bytes));
  } catch {
    return null;
  }
}

/** The hint for a client that sent a message that is not a string. */
export const STRINGIFY_HINT =
  'send its JSON as a string: JSON.stringify, json.dumps, or tojson in jq';

/** The allowed body fields of each route. Requests between nodes may have additional fields. */
const BODIES = {
  'POST /messages': ['message', 'messages', 'w', 'expectedLength', 'tags', 'unless'],
  'POST /appends': ['messages', 'keys', 'key', 'w', 'tags', 'unless'],
  'a line of POST /appends': ['messages', 'keys', 'key', 'w', 'tags', 'unless', 'headers'],
  'PUT /faults': ['delayMs', 'errorRate', 'errorAfterApplyRate', 'reorder', 'partitionMs'],
  'POST /handover': ['to'],
  'POST /recovery': ['acceptLoss'],
  "'unless'": ['tags', 'after'],
  'PUT /consumers/{name}': SETTING_NAMES as readonly string[],
  'POST /consumers/{name}/pull': ['max', 'ack', 'nack', 'extend', 'release', 'snooze'],
  "an item of 'nack'": ['id', 'error', 'retryMs', 'permanent'],
  "an item of 'snooze'": ['id', 'retryMs'],
  'POST /consumers/{name}/pause': [] as string[],
  'POST /consumers/{name}/resume': [] as string[],
  'POST /consumers/{name}/reset': ['from', 'since', 'newKeys'],
  'a line of a pull stream': ['pull', 'poll', 'maxAfterWait'],
  'POST /consumers/{name}/retry': ['seqs', 'tags', 'delayed'],
  'POST /consumers/{name}/replay': ['from', 'since', 'key', 'newKeys'],
  'PUT /consumers/{name}/filter': ['tags'],
  'POST /replicate': ['logId', 'epoch', 'from'],
};
const CONSUMER_BODY = /consumers|nack|snooze|pull/;
export type BodyOf = Exclude<keyof typeof BODIES, 'POST /replicate'>;

/** Whether the body of this route may have this field. */
export function isKnownField(route: BodyOf, name: string): boolean {
  return BODIES[route].includes(name);
}

/**
 * Returns the value as an object. Throws 400 `bad-request` if it is not an object, or has a field
 * that the route does not allow.
 */
export function requireObject(value: unknown, route?: BodyOf): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    const isDoubleEncoded = typeof value === 'string' && /^\s*\{/.test(value);
    const hint = isDoubleEncoded ? ': the JSON was encoded twice' : '';
    throw badRequest(`expected a JSON object, not ${describeType(value)}${hint}`);
  }
  const known = route && BODIES[route];
  const unknown = known && Object.keys(value).find((name) => !known.includes(name));
  if (unknown !== undefined) {
    // The fields of consumers have common names, such as `id`, which are more likely part of a payload.
    const isRelated = (name: string) =>
      CONSUMER_BODY.test(name) === CONSUMER_BODY.test(route ?? '');
    const [other] =
      Object.entries(BODIES).find(
        ([name, fields]) => isRelated(name) && fields.includes(unknown),
      ) ?? [];
    const looksLikePayload = !Object.keys(value).some(
      (name) => name !== 'tags' && known?.includes(name.toLowerCase()),
    );
    let hint = '';
    if (other !== undefined) hint = `; '${unknown}' is for ${other}`;
    else if (looksLikePayload && route === 'POST /messages')
      hint = `; if this is the message, ${STRINGIFY_HINT}`;
    throw badRequest(
      `unknown field '${unknown.slice(0, 100)}'; known fields: ${known?.join(', ') || 'none'}${hint}`,
    );
  }
  return value as Fields;
}

/** Whether the value is a non-negative safe integer. */
export function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/** Whether the value is a valid seq: a positive safe integer. */
export function isSeq(value: unknown): value is number {
  return isCount(value) && value > 0;
}

/** Whether the value is an epoch, or 0 for none. */
export function isEpochOrNone(value: unknown): value is number {
  return isCount(value) && value <= EPOCH_MAX;
}

/**
 * Whether the value is a valid log id or node id. It must be well-formed Unicode, because it may be
 * sent in a header as UTF-8.
 */
export function isPeerName(value: unknown): value is string {
  return (
    typeof value === 'string' &&
    isWithin(value.length, 1, PEER_NAME_LENGTH_MAX) &&
    value.isWellFormed()
  );
}

/** Whether the value is a writer's name, or absent. */
export function isWriter(value: unknown): value is string | null | undefined {
  return value === undefined || value === null || isPeerName(value);
}

/**
 * Decodes a name from a percent-encoded header; null if it is absent, malformed, or not 1 to 255
 * characters.
 */
export function decodeName(text: string | string[] | undefined): string | null {
  if (typeof text !== 'string') return null;
  try {
    const name = decodeURIComponent(text);
    return name.length >= 1 && name.length <= PEER_NAME_LENGTH_MAX ? name : null;
  } catch {
    return null;
  }
}

/** Whether the value is between `min` and `max`, inclusive. */
export function isWithin(value: number, min: number, max: number): boolean {
  return value >= min && value <= max;
}

/** The type of a JSON value, in words. */
export function describeType(value: unknown): string {
  if (value === undefined) return 'nothing';
  if (value === null) return 'null';
  if (typeof value === 'object') return Array.isArray(value) ? 'a list' : 'an object';
  return `a ${typeof value}`;
}

/** 400 `bad-request` with this detail. */
export function badRequest(detail: string): HttpProblem {
  return new HttpProblem('bad-request', detail);
}
