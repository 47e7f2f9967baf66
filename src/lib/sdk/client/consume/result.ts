/** Appends the result of a handler exactly once, under the idempotency key of its message. */

import { formatResultOf } from '../../../protocol/appends/result-of.ts';
import { markResult, unmarkResult } from '../append/result-marks.ts';
import { parseMessages } from '../decide.ts';
import { ProblemError } from '../errors.ts';
import type { AppendOptions } from '../options.ts';
import { copyFilter, copyTags, matchesFilter, type TagFilter } from '../tags.ts';
import type { Delivery, Result } from './types.ts';

const RESULT_FIELDS = ['message', 'messages', 'tags', 'unless'];
/** The statuses with which a node rejects the content of an append. */
const INVALID_STATUSES = [400, 413];
/** The statuses with which every result would be rejected, whatever its content. */
const FATAL_STATUSES = [401, 403, 405, 421, 507];

/** The part of the client that a worker uses to append results. */
export interface ResultLog {
  readonly nodes: readonly string[];
  append(messages: string | readonly string[], options: AppendOptions): Promise<unknown>;
}

/**
 * Whether a handler has returned a result to append. Other values are ignored, because a handler
 * such as `(entry) => send(entry)` returns them by accident.
 */
export function isResult(value: unknown): value is Result {
  return typeof value === 'object' && value !== null && ('message' in value || 'messages' in value);
}

/** What is wrong with a value that is no result but looks like unfinished work; null for any other value. */
export function describeIgnoredWork(value: unknown): string | null {
  if (isGenerator(value)) return 'a generator, whose body the worker does not run';
  if (!Array.isArray(value)) return null;
  if (value.some((item) => item instanceof Promise))
    return 'an array of promises, which the worker does not await; use Promise.all';
  const isResultList = value.some((item) => isResult(item) && listUnknownFields(item).length === 0);
  return isResultList ? 'an array of results, which are not appended; return { messages }' : null;
}

/** Whether this is a generator or a generator function, async or not. */
export function isGenerator(value: unknown): boolean {
  const tag = (value as { [Symbol.toStringTag]?: unknown } | undefined)?.[Symbol.toStringTag];
  return typeof tag === 'string' && tag.includes('Generator');
}

/** The fields that no result has. They suggest an accident, such as a returned entry or database row. */
export function listUnknownFields(result: Result): string[] {
  return Object.getOwnPropertyNames(result).filter((field) => !RESULT_FIELDS.includes(field));
}

/** The fields of a delivery as they were before its handler ran. */
export type Input = Required<Pick<Delivery, 'message' | 'tags' | 'idempotencyKey'>>;

/**
 * Whether a consumer with this filter would receive its input again if the result were appended. A result
 * that sets other tags is a new message.
 * @throws TypeError if the result is invalid
 */
export function repeatsInput(result: Result, input: Input, filter: TagFilter | null): boolean {
  const messages = [parseMessages(result, 'a result')].flat();
  const lists = copyTags(result.tags, messages.length) ?? [[]];
  const alternatives = filter === null ? [[]] : copyFilter(filter);
  return messages.some((message, index) => {
    const tags = lists[index] ?? (lists[0] as readonly string[]);
    if (message !== input.message) return false;
    if (result.tags !== undefined && !hasSameTags(input, tags)) return false;
    return matchesFilter(alternatives, tags);
  });
}

/** Whether a result is the handler's entry with other tags, which is no accident. */
export function isRetaggedInput(result: Result, input: Input): boolean {
  const isCopy = 'idempotencyKey' in result && result.idempotencyKey === input.idempotencyKey;
  return isCopy && result.tags !== undefined && !hasSameTags(input, result.tags);
}

function hasSameTags(input: Input, tags: unknown): boolean {
  if (!Array.isArray(tags)) return false;
  return (
    tags.every((tag) => input.tags.includes(tag)) && input.tags.every((tag) => tags.includes(tag))
  );
}

/** Whether this error of `appendResult` means that the client or a node found the result invalid. */
export function isInvalidResult(error: unknown): boolean {
  if (error instanceof ProblemError) return INVALID_STATUSES.includes(error.status);
  return error instanceof TypeError || error instanceof RangeError;
}

/** Whether this error of `appendResult` must stop the worker, so that it does not fail one message after another. */
export function isFatal(error: unknown): boolean {
  return error instanceof ProblemError && FATAL_STATUSES.includes(error.status);
}

/** What the results of one pull add to `Prefer`. They share these strings, which makes comparing them cheap. */
export interface ResultPreferences {
  readonly ordinary: string;
  readonly replayed: string;
}

/** @param logId the `Log-Id` of the pull */
export function buildPreferences(logId: string | null): ResultPreferences | null {
  if (logId === null) return null;
  const format = (isReplayed: boolean) => formatResultOf({ logId, isReplayed });
  return { ordinary: format(false), replayed: format(true) };
}

/** Whether this error of `appendResult` means that the result has outlived its input. */
export function isInputExpired(error: unknown): error is ProblemError {
  return error instanceof ProblemError && error.problem === 'input-expired';
}

/**
 * Resolves when this result, or that of an earlier attempt, is committed.
 * @param preferences name the result's input; null if its pull had no `Log-Id`
 * @throws ConflictError if its `unless` is not met
 */
export async function appendResult(
  log: ResultLog,
  result: Result,
  key: string,
  preferences: string | null,
  signal: AbortSignal,
): Promise<void> {
  const messages = parseMessages(result, 'a result');
  if (Array.isArray(messages) && messages.length === 0) return;
  const unless = result.unless ?? undefined;
  const mark = preferences === null ? null : { preferences, nodes: log.nodes };
  try {
    if (mark !== null) markResult(key, mark);
    await log.append(messages, { tags: result.tags, unless, key, w: 'majority', signal });
  } catch (error) {
    // A 422 means that an earlier attempt has stored a different result under this key. The master
    // sends it only once that result is committed, so the message is done.
    if (!(error instanceof ProblemError && error.status === 422)) throw error;
  } finally {
    if (mark !== null) unmarkResult(key, mark);
  }
}
