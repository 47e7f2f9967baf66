/** Parses query parameters. Unknown and repeated parameters are rejected. */

import { parseTime } from '../../../protocol/encoding/parse-time.js';
import { HttpProblem } from '../../../protocol/problems.ts';

export const EMPTY_QUERY: ReadonlyMap<string, string> = new Map();
/** Each occurrence is one alternative of a filter. */
const REPEATABLE = 'tags';
/** Body fields that users mistakenly send in the query. */
const IN_BODY = ['message', 'messages', 'w'];

/** Parses a query. Throws 400 `bad-request` if a parameter is not in `known`, or is repeated. */
export function parseQuery(query: string, known: readonly string[]): ReadonlyMap<string, string> {
  if (query === '') return EMPTY_QUERY;
  const values = new Map<string, string>();
  for (const [name, value] of new URLSearchParams(query)) {
    if (!known.includes(name)) {
      const list =
        known.length === 0 ? 'this route has none' : `known parameters: ${known.join(', ')}`;
      const hint = IN_BODY.includes(name) ? `; an append takes '${name}' in its body` : '';
      throw new HttpProblem(
        'bad-request',
        `unknown query parameter '${name.slice(0, 100)}'; ${list}${hint}`,
      );
    }
    if (values.has(name) && name !== REPEATABLE) {
      throw new HttpProblem('bad-request', `query parameter '${name}' is given twice`);
    }
    values.set(name, value);
  }
  return values;
}

/**
 * Parses a non-negative integer parameter; null if it is absent. Throws 400 `bad-range` if it is
 * invalid.
 */
export function countParameter(values: ReadonlyMap<string, string>, name: string): number | null {
  const text = values.get(name);
  if (text === undefined) return null;
  const value = text === '0' ? 0 : parsePosition(text);
  if (value !== null) return value;
  throw new HttpProblem('bad-range', `'${name}' must be an integer from 0`);
}

/**
 * Parses a time parameter into Unix ms; null if it is absent. Throws 400 `bad-range` if it is
 * invalid.
 */
export function timeParameter(values: ReadonlyMap<string, string>, name: string): number | null {
  const text = values.get(name);
  return text === undefined ? null : requireTime(text, name, 'bad-range');
}

/**
 * As `timeParameter`, for the value of any field.
 * @param calledAt the time from which an age counts, in ms since 1970
 */
export function requireTime(
  text: string,
  name: string,
  problem: 'bad-range' | 'bad-request',
  calledAt = Date.now(),
): number {
  const parsed = parseTime(text, 'Z', calledAt);
  if (parsed?.isUnambiguous) return parsed.time;
  const detail =
    parsed === null
      ? 'must be a time, such as 2026-12-24T18:00:00Z, 10m, 1h or seconds since 1970'
      : `must include a time zone; in UTC it would be ${new Date(parsed.time).toISOString()}`;
  const fields = problem === 'bad-request' ? { invalidTime: name } : {};
  throw new HttpProblem(problem, `'${name}' ${detail}`, fields);
}

/**
 * Parses a positive integer parameter; `fallback` if it is absent. Throws 400 `bad-range` if it is
 * invalid.
 */
export function positiveParameter(
  values: ReadonlyMap<string, string>,
  name: string,
  fallback: number,
): number {
  const text = values.get(name);
  if (text === undefined) return fallback;
  const value = parsePosition(text);
  if (value !== null) return value;
  throw new HttpProblem('bad-range', `'${name}' must be an integer from 1`);
}

/** Parses a positive safe integer without leading zeros; null for any other string. */
export function parsePosition(text: string): number | null {
  const value = /^[1-9][0-9]*$/.test(text) ? Number(text) : 0;
  return Number.isSafeInteger(value) && value > 0 ? value : null;
}

/**
 * Percent-decodes a path segment. A malformed segment is returned unchanged, and so matches no node
 * id.
 */
export function decodePathSegment(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
