/**
 * Small reference models of what the core computes, reimplemented as simply as possible. A checker
 * that called the core would share its bugs.
 */

import type { WriteConcern } from '../../../src/lib/protocol/appends/write-concern-value.ts';
import type { Ballot } from '../../../src/lib/server/core/ballot.ts';
import type { EpochStart } from '../../../src/lib/server/core/log/epochs.ts';

/** The smallest number of nodes that is more than half. */
export function majorityOf(nodes: number): number {
  let count = 0;
  while (2 * count <= nodes) count += 1;
  return count;
}

/** A write concern as a number of nodes. */
export function nodesRequiredBy(w: WriteConcern, nodes: number): number {
  if (w === 'majority') return majorityOf(nodes);
  return w === 'all' ? nodes : w;
}

/** The epoch start that covers the entry at `seq`. */
export function findEpochStart(starts: readonly EpochStart[], seq: number): EpochStart | undefined {
  let covering: EpochStart | undefined;
  for (const start of starts) if (start.firstSeq <= seq) covering = start;
  return covering;
}

/** Whether ballot `a` is newer than `b`. A ballot without a writer is the oldest of its epoch. */
export function isNewer(a: Ballot, b: Ballot): boolean {
  if (a.epoch !== b.epoch) return a.epoch > b.epoch;
  return a.writer > b.writer;
}

/** Alternatives, each a list of tags that must all be present; null for all messages. */
export type Filter = readonly (readonly string[])[] | null;

export function matchesFilter(filter: Filter, tags: readonly string[]): boolean {
  return filter === null || filter.some((needed) => needed.every((tag) => tags.includes(tag)));
}

/** A summary of the responses to a candidate, including its own state. */
export interface PollSummary {
  readonly nodes: number;
  readonly responded: number;
  /** The number of nodes that are complete for the adopted log. */
  readonly complete: number;
  readonly anyHasLog: boolean;
  /** The number of nodes that neither responded nor refused the connection. */
  readonly unresponsive: number;
}

/**
 * Whether these responses allow a takeover. One of three rules must hold:
 * - All nodes responded.
 * - Every majority contains a complete node that responded and, with 3 or more nodes, a majority
 *   responded.
 * - A majority responded, none of them has a log, and all other nodes refused the connection.
 */
export function mayTakeOver(poll: PollSummary): boolean {
  const { nodes, responded, complete, anyHasLog, unresponsive } = poll;
  if (responded === nodes) return true;
  if (responded < majorityOf(nodes) && nodes > 2) return false;
  if (anyHasLog) return complete > nodes - majorityOf(nodes);
  return responded >= majorityOf(nodes) && unresponsive === 0;
}
