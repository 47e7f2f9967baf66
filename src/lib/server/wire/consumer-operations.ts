/** Parses the requests with which an operator inspects and repairs a consumer. */

import { DEAD_MAX } from '../../protocol/consumers/limits.ts';
import { PENDING_STATES, type PendingState } from '../../protocol/consumers/pending-states.ts';
import { type SortedFilter, sortFilter } from '../../protocol/consumers/settings.ts';
import { brokenTagRule } from '../../protocol/tags/tags.ts';
import type { RetryRequest } from '../consumers/commands.ts';
import type { ReplayRequest } from '../consumers/reset/replay.ts';
import type { ResetRequest, ResetTarget } from '../consumers/reset/reset.ts';
import type { PendingQuery } from '../consumers/status/pending.ts';
import {
  parsePosition,
  parseQuery,
  positiveParameter,
  requireTime,
} from '../http/inbound/query.ts';
import { parseFlag, parseFrom, parseList } from './consumer-requests.ts';
import { badRequest, describeType, isSeq, requireObject } from './fields.ts';
import { parseFilter, parseFilterQuery } from './tags.ts';

/** A replay's time may be this far ahead, in ms, because clocks differ. */
const FUTURE_MS_MAX = 60_000;

/** Parses the body of `POST /consumers/{name}/retry`. */
export function parseRetry(body: unknown): RetryRequest {
  const { seqs, tags, delayed } = requireObject(body, 'POST /consumers/{name}/retry');
  const list = parseList(seqs, 'seqs', DEAD_MAX);
  if (!list.every(isSeq)) throw badRequest("'seqs' must be a list of integers from 1");
  return {
    seqs: seqs === undefined ? null : list,
    filter: tags === undefined ? null : parseFilter(tags, 'tags'),
    includesDelayed: parseFlag(delayed, 'delayed'),
  };
}

/**
 * Parses the body of `POST /consumers/{name}/reset`.
 * @param calledAt the time from which an age counts, in ms since 1970; default now
 */
export function parseReset(body: unknown, calledAt?: number): Omit<ResetRequest, 'idempotencyKey'> {
  const { from, since, newKeys } = requireObject(body, 'POST /consumers/{name}/reset');
  const target = parseResetTarget(from, since, calledAt);
  const hasNewKeys = parseFlag(newKeys, 'newKeys');
  return { target, hasNewKeys, fingerprint: JSON.stringify([from, since, hasNewKeys]) };
}

/** Parses the fields or the query parameters that name the position of a reset. */
function parseResetTarget(from: unknown, since: unknown, calledAt?: number): ResetTarget {
  if ((from === undefined) === (since === undefined))
    throw badRequest("a reset needs either 'from', a seq or \"end\", or 'since', a time");
  if (from !== undefined) return { from: parseFrom(from) };
  if (typeof since === 'string')
    return { since: requireTime(since, 'since', 'bad-request', calledAt) };
  throw badRequest(
    `'since' must be a string, such as "2026-12-24T18:00:00Z" or "10m", not ${describeType(since)}`,
  );
}

/** Parses the query of `reset-preview`. */
export function parseResetQuery(query: string, calledAt?: number): ResetTarget {
  return parseResetTarget(...readTarget(parseQuery(query, ['from', 'since'])), calledAt);
}

/** Parses the body of `POST /consumers/{name}/replay`. */
export function parseReplay(
  body: unknown,
  calledAt?: number,
): Omit<ReplayRequest, 'idempotencyKey'> {
  const { from, since, key, newKeys } = requireObject(body, 'POST /consumers/{name}/replay');
  const target = parseReplayTarget(from, since, calledAt);
  const orderKey = parseOrderKey(key);
  const hasNewKeys = parseFlag(newKeys, 'newKeys');
  if (hasNewKeys && orderKey !== null)
    throw badRequest(
      "'key' cannot be combined with 'newKeys', which applies to all messages from the target on",
    );
  return {
    target,
    orderKey,
    hasNewKeys,
    fingerprint: JSON.stringify(['replay', from, since, orderKey, hasNewKeys]),
  };
}

/** Parses the query of `replay-preview`. */
export function parseReplayQuery(
  query: string,
  calledAt?: number,
): Pick<ReplayRequest, 'target' | 'orderKey'> {
  const parameters = parseQuery(query, ['from', 'since', 'key']);
  return {
    target: parseReplayTarget(...readTarget(parameters), calledAt),
    orderKey: readOrderKey(parameters),
  };
}

function parseReplayTarget(from: unknown, since: unknown, calledAt?: number): ResetTarget {
  if ((from === undefined) === (since === undefined))
    throw badRequest("a replay needs either 'from', a seq, or 'since', a time");
  if (from === 'end')
    throw badRequest(`'from' cannot be "end", because a replay never skips messages; a reset does`);
  if (from !== undefined && !isSeq(from)) throw badRequest("'from' must be a seq from 1");
  const target = parseResetTarget(from, since, calledAt);
  if ('since' in target && target.since > Date.now() + FUTURE_MS_MAX)
    throw badRequest(
      `'since' is more than a minute in the future; check its time zone. It is now ${new Date().toISOString()}`,
    );
  return target;
}

/** Parses the body of `PUT /consumers/{name}/filter`. */
export function parseNewFilter(body: unknown): SortedFilter | null {
  const { tags } = requireObject(body, 'PUT /consumers/{name}/filter');
  if (tags === undefined)
    throw badRequest("'tags' is missing: send a filter, or null for all messages");
  return tags === null ? null : sortFilter(parseFilter(tags, 'tags').alternatives);
}

/** Parses the query of `pending`, or of `dead`. */
export function parsePendingQuery(query: string, route: 'pending' | 'dead'): PendingQuery {
  const isDead = route === 'dead';
  const parameters = parseQuery(query, [
    'from',
    'limit',
    'tags',
    ...(isDead ? [] : ['state', 'key']),
  ]);
  const state = isDead ? 'dead' : ((parameters.get('state') as PendingState | undefined) ?? null);
  if (state !== null && !PENDING_STATES.includes(state))
    throw badRequest(`'state' must be one of ${PENDING_STATES.join(', ')}`);
  return {
    from: positiveParameter(parameters, 'from', 1),
    limit: positiveParameter(parameters, 'limit', Number.MAX_SAFE_INTEGER),
    state,
    filter: parseFilterQuery(query),
    orderKey: readOrderKey(parameters),
  };
}

function readTarget(parameters: ReadonlyMap<string, string>): [from: unknown, since: unknown] {
  const from = parameters.get('from');
  return [from && (parsePosition(from) ?? from), parameters.get('since')];
}

/** A `+` that was not percent-encoded arrives as a space, which no tag has. */
function readOrderKey(parameters: ReadonlyMap<string, string>): string | null {
  return parseOrderKey(parameters.get('key')?.replaceAll(' ', '+'));
}

function parseOrderKey(value: unknown): string | null {
  if (value === undefined) return null;
  if (typeof value !== 'string')
    throw badRequest(`'key' must be a tag, such as "order:17", not ${describeType(value)}`);
  const rule = brokenTagRule(value);
  if (rule === null) return value;
  throw badRequest(`'key' must be a tag: ${rule}`);
}
