/**
 * Reads the entries that match a filter, for pages and tails. A search yields to other requests
 * after each millisecond, and waits for blocks on disk without blocking.
 */
import type { ServerResponse } from 'node:http';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Log } from '../../core/log/log.ts';
import { TagSearch } from '../../core/tags/tag-search.ts';
import type { TagFilter } from '../../core/tags/tags.ts';
import { readyForMore } from '../../http/server/request-context.ts';
import { prefetch } from '../../replication/prefetch.ts';
import { SEARCH_SLICE_MS } from '../limits.ts';
import { ENTRIES_CHUNK_BYTES, SEARCH_MATCHES_MAX } from './limits.ts';
import type { Range } from './serializers.ts';

/** Encodes the entry at a seq, which is in memory or in the cache. */
export type Encode = (seq: number) => string;

/** A search that ends early if its client has left, or if the log loses the entries that remain. */
export class MatchReader {
  readonly #res: ServerResponse;
  readonly #log: Log;
  readonly #search: TagSearch;
  readonly #isBackward: boolean;
  readonly #truncations: number;
  #yieldAt = performance.now() + SEARCH_SLICE_MS;
  #remaining: number;
  /** The most recent match; 0 before the first. */
  lastMatch = 0;

  /** @param limit the maximum number of matches */
  constructor(
    res: ServerResponse,
    log: Log,
    filter: TagFilter,
    { from, to }: Range,
    limit: number,
    isBackward = false,
  ) {
    this.#res = res;
    this.#log = log;
    this.#search = new TagSearch(log, filter, from, to, isBackward);
    this.#isBackward = isBackward;
    this.#truncations = log.truncations;
    this.#remaining = limit;
  }

  /** How many more matches may be read. */
  get remaining(): number {
    return this.#remaining;
  }

  /** Whether the limit or the end of the range was reached. */
  get isDone(): boolean {
    return this.#remaining === 0 || this.#search.isDone;
  }

  /** The last seq that a forward search has covered. */
  get scannedTo(): number {
    return this.#search.from - 1;
  }

  /** Whether the search cannot continue, or what it has found may no longer be in the log. */
  get isBroken(): boolean {
    if (this.#res.destroyed || this.#log.truncations !== this.#truncations) return true;
    return !this.#isBackward && !this.isDone && this.#search.from < this.#log.start;
  }

  /**
   * Continues until it has encoded about `bytes` bytes, is done or is broken.
   * @param encode null to only count the matches
   */
  async read(encode: Encode | null, bytes = ENTRIES_CHUNK_BYTES): Promise<string> {
    const [log, search] = [this.#log, this.#search];
    let text = '';
    let loaded = 0;
    while (text.length < bytes) {
      if (this.#isBackward) search.from = Math.max(search.from, log.start);
      if (this.isDone || this.isBroken) break;
      const { span } = search;
      if (span.mayMatch && span.to <= log.coldLength && loaded !== span.to) {
        await prefetch(log, Math.max(span.from, log.start), span.to, 0);
        loaded = span.to;
        continue;
      }
      const matches = search.step(Math.min(this.#remaining, SEARCH_MATCHES_MAX), span);
      for (const seq of matches) {
        if (text.length >= bytes) {
          search.from = seq;
          break;
        }
        text += encode?.(seq) ?? '';
        this.#remaining -= 1;
        this.lastMatch = seq;
      }
      if (performance.now() < this.#yieldAt) continue;
      await nextTurn();
      this.#yieldAt = performance.now() + SEARCH_SLICE_MS;
    }
    return text;
  }

  /** Writes the matches to the response, until the search is done or broken. */
  async write(encode: Encode): Promise<void> {
    while (!this.isDone && !this.isBroken) {
      const text = await this.read(encode);
      if (text === '') continue;
      this.#res.write(text);
      await readyForMore(this.#res);
    }
  }
}

/**
 * The seq from which `1..end` has `count` matches, or the start of the log if it has fewer. Null if
 * the log was truncated meanwhile.
 */
export async function startOfLastMatches(
  res: ServerResponse,
  log: Log,
  filter: TagFilter,
  end: number,
  count: number,
): Promise<number | null> {
  const reader = new MatchReader(res, log, filter, { from: log.start, to: end }, count, true);
  await reader.read(null);
  return reader.isBroken ? null : Math.max(log.start, reader.lastMatch || end + 1);
}
