/**
 * The scan behind every page and tail, with or without a filter. It walks a range of the log, and
 * yields runs of consecutive seqs to a sink, which encodes them into one chunk of the response.
 *
 * A scan pauses to load blocks from disk, to let other requests run, and to wait until its client
 * has drained a chunk. A response of any size therefore needs memory for one chunk. The log may
 * change during a pause, so the scan checks for a truncation, a trim and a disconnect after each.
 */
import type { ServerResponse } from 'node:http';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { TagSpan } from '../../core/log/cold-log.ts';
import type { Log } from '../../core/log/log.ts';
import { TagSearch } from '../../core/tags/tag-search.ts';
import type { TagFilter } from '../../core/tags/tags.ts';
import { readyForMore } from '../../http/server/request-context.ts';
import { prefetch } from '../../replication/prefetch.ts';
import { SEARCH_SLICE_MS } from '../limits.ts';
import { PREFETCH_BYTES, PREFETCH_PAUSE_MS, SEARCH_MATCHES_MAX } from './limits.ts';

/** The entries `from..to`, inclusive; empty if `from > to`. */
export interface SeqRange {
  readonly from: number;
  readonly to: number;
}

/** Receives the runs of a scan. A filtered scan yields each match as a run of its own. */
export interface Sink {
  /** The approximate size at which the sink is full. */
  readonly bytesMax: number;
  readonly isFull: boolean;
  /**
   * Takes the entry `from`, and as many of the entries up to `to` as fit. Returns the last seq that
   * it took. It must read the entries now, because the log may lose them during the next pause.
   */
  add(from: number, to: number): number;
}

/** A piece of a response that is written at once. */
export type ResponseChunk = readonly (string | Uint8Array)[];

/** A sink that turns runs into the chunks of a response. */
export interface Encoder extends Sink {
  /** Returns the entries that were added since the previous call, and empties the sink. */
  takeChunk(): ResponseChunk;
}

export interface ScanOptions {
  /** The maximum number of entries to yield; no limit by default. */
  readonly limit?: number;
  /** Null, the default, yields every entry. */
  readonly filter?: TagFilter | null;
  /** Yields the newest match first. Requires a filter. */
  readonly isBackward?: boolean;
}

/** A sink that keeps nothing, for a scan that only counts. */
export const DISCARD: Sink = {
  bytesMax: Number.POSITIVE_INFINITY,
  isFull: false,
  add: (_from, to) => to,
};

export class Scan {
  readonly #res: ServerResponse;
  readonly #log: Log;
  readonly #truncations: number;
  readonly #isBackward: boolean;
  /** Null without a filter. */
  readonly #search: TagSearch | null;
  /** The entries that remain to be scanned. With a filter, this is the search itself. */
  readonly #rest: { from: number; to: number };
  #remaining: number;
  #lastYielded = 0;
  /** The last seq of the most recent prefetch; 0 if the next step on disk needs a new one. */
  #loadedTo = 0;
  /** The length of the log at the most recent prefetch, or at the start of the scan. */
  #logLength: number;
  #sliceEndsAt = performance.now() + SEARCH_SLICE_MS;

  constructor(
    res: ServerResponse,
    log: Log,
    { from, to }: SeqRange,
    { limit = Number.MAX_SAFE_INTEGER, filter = null, isBackward = false }: ScanOptions = {},
  ) {
    this.#res = res;
    this.#log = log;
    this.#truncations = log.truncations;
    this.#isBackward = isBackward;
    this.#search = filter === null ? null : new TagSearch(log, filter, from, to, isBackward);
    this.#rest = this.#search ?? { from, to: Math.min(to, from + limit - 1) };
    this.#remaining = limit;
    this.#logLength = log.length;
  }

  /** How many more entries the limit allows. */
  get remaining(): number {
    return this.#remaining;
  }

  /** The seq that was yielded most recently; 0 before the first. */
  get lastYielded(): number {
    return this.#lastYielded;
  }

  /** The last seq that a forward scan has covered, whether it matched or not. */
  get scannedTo(): number {
    return this.#rest.from - 1;
  }

  /** Whether the scan has reached its limit or the end of its range. */
  get isDone(): boolean {
    return this.#remaining === 0 || this.#rest.from > this.#rest.to;
  }

  /**
   * Whether the client has disconnected, the log was truncated, or the next entry was trimmed.
   * After a truncation, the entries that were already yielded may no longer be in the log either.
   * A trim does not interrupt a backward scan, which then ends at the new start of the log.
   */
  get isInterrupted(): boolean {
    if (this.#res.destroyed || this.#log.truncations !== this.#truncations) return true;
    return !this.#isBackward && !this.isDone && this.#rest.from < this.#log.start;
  }

  /**
   * Writes chunks to the response until the scan is done or interrupted. Does not end the response.
   * Rejects with a `DamagedError` at a block that cannot be read.
   */
  async write(encoder: Encoder): Promise<void> {
    const res = this.#res;
    while (!this.isDone && !this.isInterrupted) {
      await this.fill(encoder);
      const chunk = encoder.takeChunk();
      if (chunk.length === 0) continue;
      res.cork();
      for (const part of chunk) res.write(part);
      res.uncork();
      await readyForMore(res);
    }
  }

  /**
   * Yields runs until the sink is full, or the scan is done or interrupted. Rejects with a
   * `DamagedError` at a block that cannot be read.
   */
  async fill(sink: Sink): Promise<void> {
    const log = this.#log;
    const search = this.#search;
    // The cache may have evicted the blocks since the previous chunk. Only chunks that are smaller
    // than a prefetch share one.
    if (search !== null || sink.bytesMax >= PREFETCH_BYTES) this.#loadedTo = 0;
    for (;;) {
      if (this.#isBackward) this.#rest.from = Math.max(this.#rest.from, log.start);
      if (this.isDone || this.isInterrupted) return;
      const span = search === null ? null : search.span;
      if (this.#needsLoad(span)) {
        this.#loadedTo = await this.#load(span);
        continue;
      }
      if (search === null) this.#yieldRun(sink);
      else this.#yieldMatches(sink, search, span as TagSpan);
      if (sink.isFull || this.isDone) return;
      if (performance.now() < this.#sliceEndsAt) continue;
      await nextTurn();
      this.#sliceEndsAt = performance.now() + SEARCH_SLICE_MS;
    }
  }

  /**
   * Whether the next step reads a block that was not prefetched.
   * @param span the entries of a filtered step; null without a filter
   */
  #needsLoad(span: TagSpan | null): boolean {
    const { coldLength } = this.#log;
    if (span === null) return this.#rest.from <= coldLength && this.#rest.from > this.#loadedTo;
    return span.mayMatch && span.to <= coldLength && span.to !== this.#loadedTo;
  }

  /**
   * Loads the blocks of the next step, and resolves with their last seq. A filtered scan loads only
   * a block that may have a match. An unfiltered scan reads ahead. While the log grows, it reads
   * less and pauses first, so that appends keep most of the CPU.
   */
  async #load(span: TagSpan | null): Promise<number> {
    const log = this.#log;
    if (span !== null) {
      await prefetch(log, Math.max(span.from, log.start), span.to, 0);
      return span.to;
    }
    const hasGrown = log.length !== this.#logLength;
    this.#logLength = log.length;
    if (hasGrown) await sleep(PREFETCH_PAUSE_MS);
    const bytesMax = hasGrown ? PREFETCH_BYTES / 2 : PREFETCH_BYTES;
    return prefetch(log, this.#rest.from, this.#rest.to, bytesMax);
  }

  #yieldRun(sink: Sink): void {
    const { from, to } = this.#rest;
    const last = sink.add(from, from <= this.#log.coldLength ? this.#loadedTo : to);
    this.#rest.from = last + 1;
    this.#remaining -= last - from + 1;
    this.#lastYielded = last;
  }

  #yieldMatches(sink: Sink, search: TagSearch, span: TagSpan): void {
    for (const seq of search.step(Math.min(this.#remaining, SEARCH_MATCHES_MAX), span)) {
      if (sink.isFull) {
        // The next chunk begins with this match.
        if (this.#isBackward) search.to = seq;
        else search.from = seq;
        return;
      }
      this.#lastYielded = sink.add(seq, seq);
      this.#remaining -= 1;
    }
  }
}

/**
 * The seq from which the entries up to `end` have `count` matches. With fewer matches it is the
 * first of them, and without any it is `end + 1`. Null if the scan was interrupted.
 */
export async function findLastMatchesStart(
  res: ServerResponse,
  log: Log,
  filter: TagFilter,
  end: number,
  count: number,
): Promise<number | null> {
  const options = { filter, limit: count, isBackward: true };
  const scan = new Scan(res, log, { from: log.start, to: end }, options);
  await scan.fill(DISCARD);
  return scan.isInterrupted ? null : Math.max(log.start, scan.lastYielded || end + 1);
}
