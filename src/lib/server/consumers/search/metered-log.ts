/**
 * The log as consumers read it: with a limit on the work in one turn of the event loop. A read beyond
 * that limit throws `Paused`, and its caller repeats the whole call in a later turn.
 *
 * Code that reads through this class must therefore read first and change its state afterwards, and
 * must keep the progress of a long search. The same rule makes a `DamagedError` harmless.
 */

import type { TagFilter } from '../../../protocol/tags/tags.ts';
import { DamagedError, unlessDamaged } from '../../core/log/cold-log.ts';
import type { Log } from '../../core/log/log.ts';
import { TagSearch } from '../../core/tags/tag-search.ts';
import type { BlockTags } from './block-tags.ts';

/** The work of one turn. Handling one message counts as 1. */
export const WORK_MAX = 10_000;
/** The most search steps in one turn. */
export const STEPS_MAX = 100;
/** The most blocks that one turn loads synchronously. A large block counts as several. */
export const LOADS_MAX = 4;
const BLOCK_BYTES = 64 * 1024;
/** Visiting this many items of an index or a list is as much work as handling one message. */
const VISITS_PER_MESSAGE = 8;

/** Thrown by a read that must wait for a later turn. */
export class Paused extends Error {
  /** The entry whose block must be loaded first; null if the work of this turn is used up. */
  readonly seq: number | null;

  constructor(seq: number | null) {
    super('paused until a later turn');
    this.seq = seq;
  }
}

/** Work that keeps its progress. Call it once per turn, until it no longer throws `Paused`. */
export type Metered<Result> = (log: MeteredLog) => Result;

/** Calls `run`, and returns what has stopped it; null if it has finished. */
export function catchStop(run: () => void): Paused | DamagedError | null {
  try {
    run();
    return null;
  } catch (error) {
    if (error instanceof Paused || error instanceof DamagedError) return error;
    throw error;
  }
}

export class MeteredLog {
  readonly log: Log;
  /**
   * Null if any block may be loaded synchronously. A caller that loads blocks in the background sets the
   * seq that it has loaded last, or 0. Only that block may then be read although it is not cached, because
   * it is damaged or was evicted again.
   */
  prefetched: number | null = null;
  #workLeft = WORK_MAX;

  constructor(log: Log) {
    this.log = log;
  }

  /** Whether the work of this turn is used up. */
  get isSpent(): boolean {
    return this.#workLeft <= 0;
  }

  beginTurn(work = WORK_MAX): void {
    this.#workLeft = work;
  }

  /**
   * Begins an operation that reads at most one block. Only its beginning can exceed the limit, so
   * every turn makes progress.
   */
  spend(work: number): void {
    if (this.isSpent) throw new Paused(null);
    this.#workLeft -= work;
  }

  /** Counts a loop over this many items in memory. Never pauses. */
  countVisits(items: number): void {
    this.#workLeft -= items / VISITS_PER_MESSAGE;
  }

  isRetained(seq: number): boolean {
    return seq >= this.log.start && seq <= this.log.length;
  }

  /** Whether the retained entry at `seq` can be read without the disk. */
  isLoaded(seq: number): boolean {
    return this.#bytesToLoad(seq) === 0;
  }

  /** Returns the log, from which the caller may now read the retained entry at `seq`. */
  access(seq: number): Log {
    this.spend(1);
    this.#allowLoad(seq);
    return this.log;
  }

  /** As `Log.firstSince`. If that entry is in a damaged block, returns the block's first seq. */
  firstSince(time: number): number {
    const block = this.log.findTimeBlock(time);
    if (block > 0) this.access(block);
    return unlessDamaged(
      () => this.log.firstSince(time),
      () => block,
    );
  }

  /**
   * Does one step of a search of `from..to`. Returns at most `limit` matches,
   * and the last seq that was searched. Entries that this log does not have never match.
   * @param cache saves the load of a block that was searched before; only for a `KeyFilter`
   */
  search(
    filter: TagFilter,
    from: number,
    to: number,
    limit: number,
    cache?: BlockTags,
  ): [seqs: number[], searchedTo: number] {
    const { log } = this;
    this.spend(WORK_MAX / STEPS_MAX);
    const search = new TagSearch(log, filter, Math.max(from, log.start), Math.min(to, log.length));
    if (search.isDone) return [[], to];
    const { span } = search;
    const first = search.from;
    const needsLoad = cache !== undefined && span.mayMatch && !this.isLoaded(first);
    let seqs = needsLoad ? cache.step(search, filter, span.to, limit) : undefined;
    if (seqs === undefined) {
      if (span.mayMatch) this.#allowLoad(first);
      seqs = search.step(limit, span);
      if (span.mayMatch) cache?.add(first);
    }
    this.countVisits(search.visits);
    return [seqs, search.from - 1];
  }

  #allowLoad(seq: number): void {
    const bytes = this.#bytesToLoad(seq);
    if (bytes === 0) return;
    if ((this.prefetched ?? seq) !== seq) throw new Paused(seq);
    this.#workLeft -= (WORK_MAX / LOADS_MAX) * Math.max(1, bytes / BLOCK_BYTES);
  }

  #bytesToLoad(seq: number): number {
    const { cold } = this.log;
    if (cold === null || seq > cold.length) return 0;
    const { isCached, bytes } = cold.describeBlock(seq);
    return isCached ? 0 : bytes;
  }
}
