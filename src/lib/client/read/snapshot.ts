/**
 * Copies the options of a read when the call is made, because the caller may reuse the object before a request is sent.
 * Fields are read by name: a spread would drop getters and inherited defaults.
 */
import type { ReadOptions, TailOptions } from '../options.ts';
import type { TagFilter } from '../tags.ts';

/** A copy that later changes to `options` or its Date and filter do not affect. */
export function snapshotReadOptions(options: ReadOptions): ReadOptions {
  const { from, last, since, limit, minSeq, afterMyWrites, waitMs, readConcern, signal } = options;
  const range = { tags: copyNested(options.tags), from, last, since: copyDate(since), limit };
  return {
    ...range,
    until: copyDate(options.until),
    minSeq,
    afterMyWrites,
    waitMs,
    readConcern,
    signal,
  };
}

/** A copy that later changes to `options` or its Date and filter do not affect. */
export function snapshotTailOptions(options: TailOptions): TailOptions {
  const { from, last, since, after, readConcern, onReset, signal } = options;
  const tags = copyNested(options.tags);
  return { tags, from, last, since: copyDate(since), after, readConcern, onReset, signal };
}

/** Does not validate, so that an invalid filter rejects the first `next()` like any other option. */
function copyNested(filter: TagFilter | undefined): TagFilter | undefined {
  if (!Array.isArray(filter)) return filter;
  return filter.map((item) => (Array.isArray(item) ? [...item] : item));
}

function copyDate(date: Date | undefined): Date | undefined {
  // `instanceof` is false for a Date of another realm, as under Jest.
  return typeof date?.getTime === 'function' ? new Date(date.getTime()) : date;
}
