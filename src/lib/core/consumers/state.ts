/**
 * The replicated state of one consumer: a position, and the open (unfinished) messages before it.
 * Without `orderBy`, all other matches before the position are finished.
 *
 * With `orderBy`, only the first unfinished message of each key is open. The later messages of that
 * key wait for it, and are found again in the log when it is finished. The state therefore stays
 * small however many messages wait.
 */
import type { Log } from '../log/log.ts';
import { TagSearch } from '../tags/tag-search.ts';
import { splitTags, TagFilter } from '../tags/tags.ts';
import type { ConsumerSettings } from './settings.ts';

// The statuses of an open message. The numbers are stored in `consumers.json` and sent in frames.

/** The next pull may deliver the message. */
export const READY = 0;
/** A worker has received the message, and its ack timeout is running. */
export const IN_FLIGHT = 1;
/** The message was nacked, and becomes ready when its delay has passed. */
export const DELAYED = 2;
/** A dead letter: all attempts have failed. Pulls skip it until it is retried. */
export const DEAD = 3;

export interface OpenMessage {
  readonly seq: number;
  status: number;
  attempts: number;
  /** Numbers the deliveries. Unlike `attempts`, it does not decrease after a retry or a release. */
  serial: number;
  /** Why a dead letter has failed; empty for any other message. */
  error: string;
}

export interface Definition {
  readonly name: string;
  /**
   * Random, so that a deleted consumer and its successor share no delivery id or idempotency key.
   */
  readonly id: string;
  /**
   * Incremented when the log has lost entries that the consumer had passed. Part of each delivery
   * id.
   */
  generation: number;
  settings: ConsumerSettings;
}

export interface ConsumerState extends Definition {
  /** The first seq that has not been examined. */
  next: number;
  /** How many matches were trimmed before they were finished. */
  skipped: number;
  /** How many of the skipped matches pulls have reported. */
  reported: number;
  readonly open: Map<number, OpenMessage>;
}

/** New values for a consumer. They are absolute, so applying a change twice is harmless. */
export interface ConsumerChange {
  readonly name: string;
  readonly next: number;
  readonly skipped: number;
  readonly reported: number;
  /** Rows of an open message's seq, status, attempts and serial. */
  readonly open: readonly number[];
  readonly errors: readonly (readonly [seq: number, error: string])[];
  readonly finished: readonly number[];
}

export const OPEN_ROW = 4;

/** The change that brings the messages at `seqs` up to date. */
export function buildChange(state: ConsumerState, seqs: Iterable<number>): ConsumerChange {
  const open: number[] = [];
  const finished: number[] = [];
  const errors: [number, string][] = [];
  for (const seq of seqs) {
    const message = state.open.get(seq);
    if (message === undefined) finished.push(seq);
    else open.push(seq, message.status, message.attempts, message.serial);
    if (message?.error) errors.push([seq, message.error]);
  }
  const { name, next, skipped, reported } = state;
  return { name, next, skipped, reported, open, errors, finished };
}

export function applyChange(state: ConsumerState, change: ConsumerChange): void {
  const { open } = change;
  const errors = new Map(change.errors);
  state.next = change.next;
  state.skipped = change.skipped;
  state.reported = change.reported;
  for (const seq of change.finished) state.open.delete(seq);
  for (let at = 0; at < open.length; at += OPEN_ROW) {
    const seq = open[at] as number;
    state.open.set(seq, {
      seq,
      status: open[at + 1] as number,
      attempts: open[at + 2] as number,
      serial: open[at + 3] as number,
      error: errors.get(seq) ?? '',
    });
  }
}

/** Selects a consumer's messages from the log. */
export class Selector {
  /** Null if every message matches. */
  readonly filter: TagFilter | null;
  readonly #log: Log;
  readonly #orderBy: string | null;

  constructor(log: Log, { tags, orderBy }: ConsumerSettings) {
    this.#log = log;
    this.filter = tags && new TagFilter(tags);
    this.#orderBy = orderBy;
  }

  /** The key of the message at `seq`; null if it has none. */
  readKey(seq: number): string | null {
    const prefix = this.#orderBy;
    if (prefix === null) return null;
    return splitTags(this.#log.tagsAt(seq)).find((tag) => tag.startsWith(prefix)) ?? null;
  }

  /**
   * Yields the matches at `from..to` that have this key; all matches if `key` is null. Each step of
   * the search yields at most `limit` seqs, together with the last seq that was searched.
   */
  *matches(
    key: string | null,
    from: number,
    to: number,
    limit: number,
  ): Generator<[seqs: number[], searchedTo: number]> {
    // Few messages have any one key, so search for its tag and apply the consumer's filter
    // afterwards.
    const filter = key === null ? this.filter : new TagFilter([[key]]);
    const isOfKey = (seq: number) =>
      this.readKey(seq) === key && (this.filter?.matches(this.#log.tagsAt(seq)) ?? true);
    for (let seq = Math.max(from, this.#log.start); seq <= Math.min(to, this.#log.length); ) {
      const end = Math.min(to, this.#log.length);
      let seqs: number[];
      if (filter === null) {
        const first = seq;
        seqs = Array.from({ length: Math.min(limit, end - first + 1) }, (_, i) => first + i);
        seq += seqs.length;
      } else {
        const search = new TagSearch(this.#log, filter, seq, end);
        seqs = search.step(limit);
        seq = search.from;
      }
      yield [key === null ? seqs : seqs.filter(isOfKey), seq - 1];
      seq = Math.max(seq, this.#log.start);
    }
  }
}
