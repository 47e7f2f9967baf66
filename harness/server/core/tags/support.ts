/** Builds tagged messages, and searches them without an index. */

import { TagFilter } from '../../../../src/lib/protocol/tags/tags.ts';
import type { Log } from '../../../../src/lib/server/core/log/log.ts';
import { type PackedMessages, packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import { TagSearch } from '../../../../src/lib/server/core/tags/tag-search.ts';

export const WRITER = { epoch: 1, writer: 'W' };

/** One message for each tag string. */
export function tagged(tags: readonly string[]): PackedMessages {
  return { ...packMessages(tags.map(() => 'm')), tags };
}

/** A filter with one alternative for each tag string. */
export function filterOf(...alternatives: string[]): TagFilter {
  return new TagFilter(alternatives.map((tags) => tags.split(',')));
}

/** The seqs at `from..to` that match, given the tag string of each seq. */
export function naiveMatches(
  tagsAt: (seq: number) => string,
  { alternatives }: TagFilter,
  from: number,
  to: number,
): number[] {
  const seqs: number[] = [];
  for (let seq = from; seq <= to; seq += 1) {
    const tags = `,${tagsAt(seq)},`;
    if (alternatives.some((all) => all.every((tag) => tags.includes(`,${tag},`)))) seqs.push(seq);
  }
  return seqs;
}

/** Runs a search to its end, and returns the matches in ascending order. */
export function searchAll(
  log: Log,
  filter: TagFilter,
  { from = log.start, to = log.length, isBackward = false, perStep = 1000 } = {},
): number[] {
  const search = new TagSearch(log, filter, from, to, isBackward);
  const seqs: number[] = [];
  while (!search.isDone) seqs.push(...search.step(perStep));
  return isBackward ? seqs.reverse() : seqs;
}
