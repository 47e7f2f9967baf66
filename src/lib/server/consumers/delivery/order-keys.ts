/**
 * The keys of a consumer with `orderBy` that have an open message, and the later messages of those keys,
 * which wait for it. Only the number of waiting messages is replicated. A new master reads the keys from
 * the log, and searches it for the waiting messages.
 */

import { BACKLOG_MAX, TURN_KEYS_MAX } from '../../../protocol/consumers/limits.ts';
import { TagFilter } from '../../../protocol/tags/tags.ts';
import { DueQueue } from '../../core/due-queue.ts';
import type { BlockTags } from '../search/block-tags.ts';
import { findKeyTag, KeyFilter } from '../search/key-filter.ts';
import type { MeteredLog } from '../search/metered-log.ts';
import type { ConsumerState } from '../table/state.ts';

/** How many waiting messages of one key are kept in memory as they are passed, to save searches. */
const FOUND_MAX = 8;
/** How many one search keeps. It visits all of the key's messages in a chunk, however few it returns. */
const SEARCH_FOUND_MAX = 64;
/** Limits the filters that are kept between searches, by the sum of their alternatives. */
const KEPT_ALTERNATIVES_MAX = 16_384;

interface OrderKey {
  readonly tag: string;
  /** The seq of its open message. */
  openSeq: number;
  /** The waiting messages up to `searchedTo`, ascending. */
  found: number[];
  searchedTo: number;
  /** No message of this key waits after this seq. */
  lastSeq: number;
  /** With `tagsAtPause`: no message between `openSeq` and this seq matches that filter. */
  earlierFrom: number;
  /** Whether an earlier message of this key was finished recently. */
  hasRepeated: boolean;
}

/** What becomes of a key when its open message is closed. */
export interface Succession {
  /** The message that must be opened instead, if any. */
  readonly successor: number | undefined;
  /** How many waiting messages before it are skipped. */
  readonly skipped: number;
}

export const NO_SUCCESSOR: Succession = { successor: undefined, skipped: 0 };

export class OrderKeys {
  readonly #state: ConsumerState;
  readonly #prefix: string;
  readonly #filter: TagFilter | null;
  readonly #byTag = new Map<string, OrderKey>();
  readonly #bySeq = new Map<number, OrderKey>();
  /** The last seq that the consumer had passed when this object was created. */
  readonly #inheritedTo: number;
  /** The open messages of that time whose key has not been read yet, in log order. */
  readonly #unread: Set<number>;
  /**
   * Only while `state.waiting` is unknown: for each key, the seq from which its waiting messages up to
   * `#inheritedTo` are not counted yet. The lowest goes first, so that all keys share each load of a block.
   */
  readonly #uncounted = new DueQueue<OrderKey>(() => 0);
  /** A search with the same filter object reuses what it has read from the indexes on disk. */
  readonly #filters = new Map<OrderKey, KeyFilter>();
  /** The last keys that were freed: at least `TURN_KEYS_MAX`, in two generations. */
  #freed = new Set<string>();
  #freedEarlier = new Set<string>();
  #waiting: number;

  /** @param previous the consumer's keys before a replay or a new filter, which need not be read again */
  constructor(
    state: ConsumerState,
    prefix: string,
    filter: TagFilter | null,
    previous: OrderKeys | null = null,
  ) {
    this.#state = state;
    this.#prefix = prefix;
    this.#filter = filter;
    this.#inheritedTo = state.next - 1;
    this.#unread = new Set([...state.open.keys()].sort((a, b) => a - b));
    this.#waiting = state.waiting ?? 0;
    if (previous === null) return;
    for (const [seq, { tag }] of previous.#bySeq)
      if (this.#unread.delete(seq)) this.#inheritKey(tag, seq);
  }

  /** The seq of the open message that has this key, if any. */
  findOpenSeq(tag: string, log: MeteredLog): number | undefined {
    this.readAllKeys(log);
    return this.#byTag.get(tag)?.openSeq;
  }

  /** The key of the open message at `seq`; undefined if it has none, or `readAllKeys` has yet to read it. */
  findKey(seq: number): string | undefined {
    return this.#bySeq.get(seq)?.tag;
  }

  /** Whether the open message at `seq` follows a recent one of its key, which suggests a backlog. */
  hasRepeated(seq: number): boolean {
    return this.#bySeq.get(seq)?.hasRepeated === true;
  }

  /** The number of waiting messages; a lower bound while `state.waiting` is unknown. */
  get waiting(): number {
    return this.#waiting;
  }

  /** Records the next match. Returns whether it may be opened; if not, it waits for its key. */
  admit(seq: number, log: MeteredLog): boolean {
    this.readAllKeys(log);
    const tag = this.readTag(seq, log);
    if (tag === undefined) return true;
    const key = this.#byTag.get(tag);
    if (key === undefined) {
      this.#addKey(tag, seq, seq);
      return true;
    }
    if (key.searchedTo >= key.lastSeq) {
      const hasRoom = key.found.length < FOUND_MAX;
      if (hasRoom) key.found.push(seq);
      key.searchedTo = hasRoom ? seq : seq - 1;
    }
    key.lastSeq = seq;
    this.#addWaiting(1);
    return false;
  }

  /** Whether the match at `seq`, which the consumer has passed, waits for an open message. */
  isWaiting(seq: number, log: MeteredLog): boolean {
    if (!log.isRetained(seq)) return false;
    this.readAllKeys(log);
    const key = this.#byTag.get(this.readTag(seq, log) as string);
    return key !== undefined && key.openSeq < seq;
  }

  /**
   * Gives the key of the open message at `seq` to a waiting message. The caller must then close the
   * one and open the other. Skips waiting messages before `start`, but only those that one step of the
   * search finds, so the successor may be before `start` too.
   */
  release(seq: number, start: number, log: MeteredLog, cache?: BlockTags): Succession {
    if (this.#unread.has(seq)) this.#readKey(seq, log);
    const key = this.#bySeq.get(seq);
    if (key === undefined) return NO_SUCCESSOR;
    while (key.found.length === 0 && key.searchedTo < key.lastSeq) {
      const from = key.searchedTo + 1;
      [key.found, key.searchedTo] =
        from < start
          ? this.#search(key, from, Math.min(key.lastSeq, start - 1), BACKLOG_MAX, log)
          : this.#search(key, from, key.lastSeq, SEARCH_FOUND_MAX, log, cache);
    }
    const earlier = this.#findEarlierMatch(key, log);
    // With two filters, skipping several matches of one could pass over a match of the other.
    const from = this.#state.tagsAtPause === undefined ? start : 0;
    const kept = key.found.findIndex((waiting) => waiting >= from);
    const count = kept < 0 ? key.found.length : kept + 1;
    const passed = earlier === undefined ? key.found.splice(0, count) : [earlier];
    const successor = passed.at(-1);
    this.#bySeq.delete(seq);
    if (successor === undefined) {
      this.#free(key);
      return NO_SUCCESSOR;
    }
    this.#bySeq.set(successor, key);
    key.openSeq = successor;
    key.hasRepeated = true;
    if (earlier === undefined) this.#subtractWaiting(key, passed);
    return { successor, skipped: passed.length - 1 };
  }

  #free(key: OrderKey): void {
    this.#byTag.delete(key.tag);
    this.#uncounted.delete(key);
    this.#filters.delete(key);
    if (this.#freed.add(key.tag).size < TURN_KEYS_MAX) return;
    this.#freedEarlier = this.#freed;
    this.#freed = new Set();
  }

  /**
   * The key's next message, if only `tagsAtPause` matches it. Unless it is opened, it counts as finished, and
   * a corrected filter would not find it again.
   */
  #findEarlierMatch(key: OrderKey, log: MeteredLog): number | undefined {
    const { tagsAtPause } = this.#state;
    if (tagsAtPause === undefined) return undefined;
    const filter = new KeyFilter(key.tag, this.#prefix, tagsAtPause && new TagFilter(tagsAtPause));
    const to = (key.found[0] ?? key.lastSeq + 1) - 1;
    key.earlierFrom = Math.max(key.earlierFrom, key.openSeq + 1);
    while (key.earlierFrom <= to) {
      const [[match], searchedTo] = log.search(filter, key.earlierFrom, to, 1);
      if (match !== undefined) return match;
      key.earlierFrom = searchedTo + 1;
    }
    return undefined;
  }

  /**
   * Counts the waiting messages if the table does not have their number, up to `BACKLOG_MAX`. Returns
   * whether it has set `state.waiting`.
   */
  count(log: MeteredLog): boolean {
    if (this.#state.waiting !== null) return false;
    this.readAllKeys(log);
    for (let key = this.#uncounted.first; key !== undefined; key = this.#uncounted.first) {
      const from = this.#uncounted.nextDueAt;
      if (from > this.#inheritedTo) break;
      if (this.#waiting >= BACKLOG_MAX) return false;
      const [seqs, searchedTo] = this.#search(key, from, this.#inheritedTo, BACKLOG_MAX, log);
      this.#waiting += seqs.length;
      if (searchedTo < this.#inheritedTo) this.#uncounted.set(key, searchedTo + 1);
      else {
        this.#uncounted.delete(key);
        this.#filters.delete(key);
      }
    }
    this.#filters.clear();
    this.#state.waiting = this.#waiting;
    return true;
  }

  #subtractWaiting(key: OrderKey, seqs: readonly number[]): void {
    const from = this.#uncounted.get(key) ?? Number.POSITIVE_INFINITY;
    this.#addWaiting(-seqs.filter((seq) => seq < from || seq > this.#inheritedTo).length);
    const last = seqs.at(-1) as number;
    if (last >= from) this.#uncounted.set(key, last + 1);
  }

  #addWaiting(count: number): void {
    this.#waiting = Math.max(0, this.#waiting + count);
    if (this.#state.waiting !== null) this.#state.waiting = this.#waiting;
  }

  /** Reads the keys of the open messages that this master has inherited. */
  readAllKeys(log: MeteredLog): void {
    for (const seq of this.#unread) this.#readKey(seq, log);
  }

  #readKey(seq: number, log: MeteredLog): void {
    // The log of a secondary may lack an open message.
    const tag = log.isRetained(seq) ? this.readTag(seq, log) : undefined;
    this.#unread.delete(seq);
    if (tag !== undefined) this.#inheritKey(tag, seq);
  }

  #inheritKey(tag: string, seq: number): void {
    const key = this.#addKey(tag, seq, this.#inheritedTo);
    if (this.#state.waiting === null) this.#uncounted.set(key, seq + 1);
  }

  readTag(seq: number, log: MeteredLog): string | undefined {
    return findKeyTag(log.access(seq).tagsAt(seq), this.#prefix);
  }

  #addKey(tag: string, seq: number, lastSeq: number): OrderKey {
    const hasRepeated = this.#freed.has(tag) || this.#freedEarlier.has(tag);
    const key = {
      tag,
      openSeq: seq,
      found: [],
      searchedTo: seq,
      lastSeq,
      earlierFrom: 0,
      hasRepeated,
    };
    this.#byTag.set(tag, key);
    this.#bySeq.set(seq, key);
    return key;
  }

  #search(
    key: OrderKey,
    from: number,
    to: number,
    limit: number,
    log: MeteredLog,
    cache?: BlockTags,
  ) {
    const filters = this.#filters;
    const filter = filters.get(key) ?? new KeyFilter(key.tag, this.#prefix, this.#filter);
    if (filters.size * filter.alternatives.length < KEPT_ALTERNATIVES_MAX) filters.set(key, filter);
    return log.search(filter, from, to, limit, cache);
  }
}
