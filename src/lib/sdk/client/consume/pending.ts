/** Pending messages, and the arguments of the calls that list, retry and discard them. */

import type { PendingState } from '../../../protocol/consumers/pending-states.ts';
import type { CallOptions } from '../options.ts';
import type { TagFilter } from '../tags.ts';
import type { Delivery } from './types.ts';

/** An unfinished message. It has no `id` if it is blocked, and lacks the fields of its entry if the node cannot read it. */
export interface PendingMessage extends Partial<Delivery> {
  readonly seq: number;
  /** The number of attempts so far. */
  readonly attempt: number;
  readonly state: PendingState;
  /** Its key of `orderBy`, if any. */
  readonly key?: string;
  /** When a retrying or snoozed message is delivered again, in RFC 3339. */
  readonly dueAt?: string;
  /** The last error of a retrying message or a dead letter. */
  readonly error?: string;
}

/** A `waiting` message has not been taken from the log yet. The consumer will not deliver a `finished` one. */
export type MessageState = PendingState | 'waiting' | 'finished';

/** The status of one message in one consumer. */
export interface MessageStatus {
  readonly seq: number;
  readonly state: MessageState;
  /** The number of attempts so far; absent if it is finished. */
  readonly attempt?: number;
  /** Its key of `orderBy`, if any. */
  readonly key?: string;
  /** When a retrying or snoozed message is delivered again, or `delayMs` ends for a waiting one, in RFC 3339. */
  readonly dueAt?: string;
  /** The last error of a retrying message or a dead letter. */
  readonly error?: string;
}

export interface PendingOptions extends CallOptions {
  readonly state?: PendingState | undefined;
  /** Only the messages that match this filter. */
  readonly tags?: TagFilter | null | undefined;
  /** Only this key of `orderBy`: its open message, and those that are `blocked` behind it. */
  readonly key?: string | undefined;
  /** The first seq; default the oldest pending message. */
  readonly from?: number | undefined;
  /** The maximum number of messages; default no limit. */
  readonly limit?: number | undefined;
}

/** A message is retried if it meets all conditions. */
export interface RetryOptions extends CallOptions {
  /** Only the messages with these seqs. */
  readonly seqs?: readonly number[] | undefined;
  /** Only the messages that match this filter. */
  readonly tags?: TagFilter | null | undefined;
  /** Whether retrying and snoozed messages become due now; by default only dead letters are retried. */
  readonly delayed?: boolean | undefined;
}

/** Messages, or their seqs. */
export type MessageList = readonly (number | { readonly seq: number })[];

/**
 * The seqs that a list names; null for an options object. As options, any other value would select all messages.
 * @throws TypeError if the argument is neither, or if an item is neither a message nor a seq
 */
export function pickSeqs(call: string, argument: unknown): number[] | null {
  const createError = (got: unknown) =>
    new TypeError(`${call}() takes options, or a list of messages or seqs; got ${String(got)}`);
  // A promise is a list whose `await` is missing.
  if (typeof argument !== 'object' || argument === null || 'then' in argument)
    throw createError(argument);
  if (!(Symbol.iterator in argument)) return null;
  return Array.from(argument as Iterable<{ seq?: unknown } | null>, (item) => {
    const seq = String(item?.seq ?? item);
    if (/^[1-9]\d*$/.test(seq)) return Number(seq);
    throw createError(seq);
  });
}

/** @throws TypeError unless every message has an id */
export function pickIds(call: string, messages: readonly Partial<PendingMessage>[]): string[] {
  const fix = 'pass a list of results of pendingMessages() or deadLetters()';
  if (typeof messages?.map !== 'function') throw new TypeError(`${call}() got no list; ${fix}`);
  return Array.from(messages, (message) => {
    if (typeof message?.id === 'string') return message.id;
    const cause =
      message?.state === 'blocked'
        ? `message ${message.seq} is blocked, and has no id until the earlier messages of its key are finished or discarded`
        : `an item has no id; ${fix}`;
    throw new TypeError(`${call}() has discarded nothing: ${cause}`);
  });
}

/** Splits a list for several requests. An empty list takes one too, which checks that the consumer exists. */
export function splitList<Item>(items: readonly Item[], lengthMax: number): Item[][] {
  const length = Math.max(1, Math.ceil(items.length / lengthMax));
  return Array.from({ length }, (_, i) => items.slice(i * lengthMax, (i + 1) * lengthMax));
}
