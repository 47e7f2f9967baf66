/**
 * The scan behind every page and tail, with or without a filter. It walks a range of the log, and
 * yields runs of consecutive seqs to a sink, which encodes them into one chunk of the response.
 *
 * A scan pauses to load blocks from disk, to let other requests run, and to wait until its client
 * has drained a chunk. A response of any size therefore needs memory for one chunk
 * (`response-writer.ts`) and one block (`block-lease.ts`). The log may change during a pause, so the
 * scan checks for a truncation, a trim and a disconnect after each.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { TagFilter } from '../../../protocol/tags/tags.ts';
import type { BlockInfo, TagSpan } from '../../core/log/cold-log.ts';
import type { Log } from '../../core/log/log.ts';
import { TagSearch } from '../../core/tags/tag-search.ts';
import type { Reply } from '../../http/inbound/reply.ts';
import { SEARCH_SLICE_MS } from '../limits.ts';
import { BlockLease, describeBlock, prefetchInOrder } from './block-lease.ts';
import {
  LARGE_BLOCK_BYTES,
  PREFETCH_BYTES,
  PREFETCH_PAUSE_MS,
  SEARCH_MATCHES_MAX,
} from './limits.ts';
import { hasReadTime, yieldToOthers } from './read-queue.ts';
import type { ResponseWriter } from './response-writer.ts';

/** The entries `from..to`, inclusive; empty if `from > to`. */
export interface SeqRange {
  readonly from: number;
  readonly to: number;
}

/** Receives the runs of a scan. A filtered scan yields each match as a run of its own. */
export interface Sink {
  readonly isFull: boolean;
  /**
   * Takes the entry `from`, and as many of the entries up to `to` as fit. Returns the last seq that
   * it took. It must read the entries now, because the log may lose them during the next pause.
   */
  add(from: number, to: number): number;
}

/** A sink that turns runs into the chunks of a response. Flushing its writer empties it. */
export interface Encoder extends Sink {
  readonly writer: ResponseWriter;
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
  isFull: false,
  add: (_from, to) => to,
};

/** Its first step runs at once, so the caller must have time to read (`read-queue.ts`). */
export class Scan {
  readonly #res: Reply;
  readonly #log: Log;
  readonly #truncations: number;
  readonly #isBackward: boolean;
  /** Null without a filter. */
  readonly #search: TagSearch | null;
  /** The entries that remain to be scanned. With a filter, this is the search itself. */
  readonly #rest: { from: number; to: number };
  #remaining: number;
  #lastYielded = 0;
  /** The last seq of the most recent load of an unfiltered scan. */
  #loadedTo = 0;
  /** Has the large block that the scan is in; null until it reaches one. */
  #lease: BlockLease | null = null;
  /** The matches of a forward step that did not fit in the sink, and where that step ended. */
  #unsent: { readonly seqs: number[]; readonly next: number } | null = null;
  /** The length of the log at the most recent prefetch, or at the start of the scan. */
  #logLength: number;

  constructor(
    res: Reply,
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
    while (!this.isDone && !this.isInterrupted) {
      await this.fill(encoder);
      if (encoder.writer.isEmpty) continue;
      await encoder.writer.flush();
      if (!this.isDone) await yieldToOthers();
    }
    this.release();
  }

  /**
   * Yields runs until the sink is full, or the scan is done or interrupted. Rejects with a
   * `DamagedError` at a block that cannot be read.
   */
  async fill(sink: Sink): Promise<void> {
    const log = this.#log;
    const search = this.#search;
    let sliceEndsAt = performance.now() + SEARCH_SLICE_MS;
    /** If a block is missing directly after its load, the step reads it and reports the error. */
    let hasLoaded = false;
    for (;;) {
      if (this.#isBackward) this.#rest.from = Math.max(this.#rest.from, log.start);
      if (this.isDone || this.isInterrupted) return this.release();
      const span = search === null ? null : search.span;
      const seq = span === null ? this.#rest.from : Math.max(span.from, log.start);
      const isOnDisk = seq <= log.coldLength && (span === null || span.mayMatch);
      if (isOnDisk && !hasLoaded && !this.#isLoaded(seq)) {
        await this.#load(seq);
        hasLoaded = hasReadTime();
        if (!hasLoaded) await yieldToOthers();
        continue;
      }
      hasLoaded = false;
      if (this.#lease?.find(seq) === undefined) this.release();
      if (search === null) this.#yieldRun(sink);
      else this.#yieldMatches(sink, search, span as TagSpan);
      if (this.isDone) return this.release();
      if (sink.isFull) return;
      if (performance.now() < sliceEndsAt) continue;
      await yieldToOthers();
      sliceEndsAt = performance.now() + SEARCH_SLICE_MS;
    }
  }

  /** Ends the lease of a scan that is left before it is done. */
  release(): void {
    this.#lease?.release();
  }

  /** Whether a step may read the block of `seq`. The cache may evict a block during any pause. */
  #isLoaded(seq: number): boolean {
    if (this.#lease?.find(seq) !== undefined) return true;
    const { isCached, bytes } = describeBlock(this.#log, seq) as BlockInfo;
    return (
      isCached && bytes <= LARGE_BLOCK_BYTES && (this.#search !== null || seq <= this.#loadedTo)
    );
  }

  /**
   * Loads the block of `seq`. An unfiltered scan of small blocks reads ahead. While the log grows,
   * it reads less and pauses first, so that appends keep most of the CPU.
   */
  async #load(seq: number): Promise<void> {
    const log = this.#log;
    const isFiltered = this.#search !== null;
    const hasGrown = log.length !== this.#logLength;
    this.#logLength = log.length;
    const { to, bytes } = describeBlock(log, seq) as BlockInfo;
    this.release();
    if (hasGrown && !isFiltered) await sleep(PREFETCH_PAUSE_MS);
    if (isFiltered || bytes > LARGE_BLOCK_BYTES) {
      this.#lease ??= new BlockLease(this.#res, log);
      await this.#lease.load([seq]);
      this.#loadedTo = to;
      return;
    }
    const bytesMax = hasGrown ? PREFETCH_BYTES / 2 : PREFETCH_BYTES;
    this.#loadedTo = await prefetchInOrder(log, seq, this.#rest.to, bytesMax);
  }

  #yieldRun(sink: Sink): void {
    const { from, to } = this.#rest;
    const last = sink.add(from, from <= this.#log.coldLength ? this.#findCachedEnd(from) : to);
    this.#rest.from = last + 1;
    this.#remaining -= last - from + 1;
    this.#lastYielded = last;
  }

  /** The end of the block of `seq`, and of the prefetched blocks after it that are still cached. */
  #findCachedEnd(seq: number): number {
    let end = (describeBlock(this.#log, seq) as BlockInfo).to;
    while (end < this.#loadedTo) {
      const next = describeBlock(this.#log, end + 1);
      if (next === null || !next.isCached) break;
      end = next.to;
    }
    return Math.min(end, this.#rest.to);
  }

  #yieldMatches(sink: Sink, search: TagSearch, span: TagSpan): void {
    // After a seal, the unsent matches may be in several blocks.
    const unsent = this.#unsent !== null && this.#unsent.next <= span.to + 1 ? this.#unsent : null;
    this.#unsent = null;
    const seqs = unsent?.seqs ?? search.step(Math.min(this.#remaining, SEARCH_MATCHES_MAX), span);
    if (unsent !== null) search.from = unsent.next;
    for (let i = 0; i < seqs.length; i += 1) {
      const seq = seqs[i] as number;
      if (sink.isFull) {
        // The next chunk begins with this match.
        if (this.#isBackward) search.to = seq;
        else {
          this.#unsent = { seqs: seqs.slice(i), next: search.from };
          search.from = seq;
        }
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
  res: Reply,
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
