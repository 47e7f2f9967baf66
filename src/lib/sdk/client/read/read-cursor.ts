/**
 * The progress of a streamed read: which seq may come next, where the read ends, and the range with
 * which it resumes after an interrupted response.
 */
import { NoAnswerError } from '../errors.ts';
import type { Range } from '../options.ts';
import type { Position } from './position.ts';

/** The part of the log that a response covers, from its headers. */
export interface Extent {
  readonly position: Position;
  /** The last seq that is visible at the read concern. */
  readonly visibleEnd: number;
  /** The `Log-Position` header, which a mock or a proxy may omit. */
  readonly endId: string | null;
  /** The seq of the response's last entry; 0 if it has none, or without the `Log-Last-Seq` header. */
  readonly lastSeq: number;
}

/** The methods that take a `url` throw a NoAnswerError if that node's response is invalid. */
export interface ReadCursor {
  /** The position at which a read with a filter ends; empty without a filter. */
  readonly endId: string;
  /** The range of the next request; null if nothing is left. */
  nextRange(): Range | null;
  beginResponse(extent: Extent, url: string): void;
  /** Moves past an entry. Returns false if the entry is beyond the end of the read. */
  advance(seq: number, url: string): boolean;
  /** Checks that a response which has ended lacks no entries. */
  requireComplete(url: string): void;
}

export function createCursor(range: Range): ReadCursor {
  // A limit of 0 needs no request, with or without a filter.
  const isConsecutive = range.tags === undefined || range.limit === 0;
  return isConsecutive ? new ConsecutiveCursor(range) : new FilteredCursor(range);
}

/** Without a filter, seqs have no gaps. The first response fixes the end. */
class ConsecutiveCursor implements ReadCursor {
  readonly endId = '';
  #range: Range;
  #next: number | null;
  #end: number | null = null;
  #lastSeq = 0;
  #remaining: number;

  constructor(range: Range) {
    this.#range = range;
    this.#next = range.from;
    this.#remaining = range.limit ?? Number.MAX_SAFE_INTEGER;
  }

  nextRange(): Range | null {
    if (!(this.#remaining > 0)) return null;
    if (this.#next === null || this.#end === null) return this.#range;
    const limit = Math.min(this.#end - this.#next + 1, this.#remaining);
    return limit > 0 ? resumeRange(this.#range, this.#next, limit) : null;
  }

  beginResponse({ position, visibleEnd, endId, lastSeq }: Extent): void {
    const { last, since, until, before } = this.#range;
    this.#lastSeq = lastSeq;
    // A read that has no start yet begins again, and the log may have grown meanwhile.
    if (this.#next === null) this.#end = null;
    // With `last` or `since`, the start is known only from the first entry.
    if (last === undefined && since === undefined) this.#next ??= position.start;
    // Only the node knows where a range with an upper bound ends.
    if (until !== undefined || before !== undefined)
      this.#end ??= endId === null ? visibleEnd : Number.parseInt(endId, 10);
    this.#end ??=
      this.#next === null ? visibleEnd : Math.min(visibleEnd, this.#next + this.#remaining - 1);
    this.#range = pinRange(this.#range, this.#end, position.logId);
  }

  advance(seq: number, url: string): boolean {
    if (seq !== (this.#next ?? seq))
      throw new NoAnswerError(`${url} returned seq ${seq}; expected ${this.#next}`);
    this.#next = seq + 1;
    this.#remaining -= 1;
    return true;
  }

  requireComplete(url: string): void {
    if (this.#next === null ? this.#lastSeq > 0 : this.nextRange() !== null)
      throw new NoAnswerError(`the response from ${url} ended before seq ${this.#end}`);
  }
}

/**
 * With a filter, seqs have gaps, so `Log-Position` gives the end. Until the first entry, an
 * interrupted read starts over.
 */
class FilteredCursor implements ReadCursor {
  endId = '';
  readonly #range: Range;
  #next: number;
  #end = 0;
  #lastSeq = 0;
  #remaining: number;
  #logId: string | null = null;
  #hasAdvanced = false;

  constructor(range: Range) {
    this.#range = range;
    this.#next = range.from ?? 1;
    this.#remaining = range.limit ?? Number.MAX_SAFE_INTEGER;
  }

  nextRange(): Range | null {
    if (!this.#hasAdvanced) return this.#range;
    if (this.#next > this.#end) return null;
    const pinned = pinRange({ ...this.#range, until: undefined }, this.#end, this.#logId);
    return resumeRange(pinned, this.#next, this.#remaining);
  }

  beginResponse({ position, endId, lastSeq }: Extent, url: string): void {
    if (this.#hasAdvanced) return;
    this.#lastSeq = lastSeq;
    this.#logId = position.logId;
    this.endId = endId ?? '';
    this.#end = Number.parseInt(this.endId, 10);
    if (Number.isNaN(this.#end))
      throw new NoAnswerError(`the response from ${url} lacks Log-Position`);
  }

  advance(seq: number, url: string): boolean {
    if (seq < this.#next)
      throw new NoAnswerError(`${url} returned seq ${seq}; expected at least ${this.#next}`);
    // The log has grown since the first response.
    if (seq > this.#end) return false;
    this.#next = seq + 1;
    this.#remaining -= 1;
    this.#hasAdvanced = true;
    return true;
  }

  requireComplete(url: string): void {
    if (this.#next <= this.#lastSeq)
      throw new NoAnswerError(`the response from ${url} ended before seq ${this.#lastSeq}`);
  }
}

/** Restricts a range to nodes that have the same log up to `end`. */
function pinRange(range: Range, end: number, logId: string | null): Range {
  // The first response has confirmed the log up to `end`, so a resumed read needs only `majority`.
  const readConcern = range.readConcern === 'linearizable' ? 'majority' : range.readConcern;
  return {
    ...range,
    readConcern,
    minSeq: Math.max(range.minSeq, end),
    logId: range.logId ?? logId,
  };
}

function resumeRange(range: Range, from: number, limit: number): Range {
  return { ...range, from, last: undefined, since: undefined, limit };
}
