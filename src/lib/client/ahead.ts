/**
 * Detects that a tail is connected to a stale node. A node that is partitioned from the master
 * keeps the connection open but sends no entries. So while the tail is idle, the other nodes are
 * polled in turn for their log length: one small request per interval, and none while entries
 * arrive.
 */
import { type ReadConcern, shownTo } from '../core/concerns/read-concern.ts';
import type { Caller } from './caller.ts';
import { askPosition, type Position } from './position.ts';
import type { Scope } from './scope.ts';

/**
 * Resolves with a node that is ahead of the current one: a full interval later, the current node
 * still has not reached that node's position. The new node checks for itself, by the id of the
 * tail's last entry, whether it has the same log.
 * @param others the nodes to poll
 * @param initial the position of the current node when the tail connected; null if it sent none
 * @param lastSeq the seq of the last entry received from the current node
 * @param concern which part of each log is compared
 * @throws the reason why the scope ended
 */
export async function nodeAhead(
  caller: Caller,
  scope: Scope,
  ours: string,
  others: readonly string[],
  known: Position | null,
  last: () => number,
  concern: ReadConcern,
): Promise<string> {
  const ask = async (url: string): Promise<Position | null> => {
    const position = await askPosition(caller, scope, url);
    return position && { ...position, length: shownTo(position, concern) };
  };
  let seen: { url: string; theirs: Position } | null = null;
  let own = known;
  for (let turn = 0; ; turn += 1) {
    const before = last();
    await scope.sleep(caller.tailCheckMs);
    const url: string = seen?.url ?? (others[turn % others.length] as string);
    const theirs = last() === before ? await ask(url) : null;
    // The current node is polled only if the other node may be ahead.
    const isNews = theirs !== null && mayBeAhead(theirs, own, last());
    const answer: Position | null = isNews ? await ask(ours) : null;
    own = answer ?? own;
    // If the current node does not respond, as when it hangs, its length is taken to be the last
    // seq received.
    const now: Position | null =
      isNews && own !== null ? (answer ?? { ...own, length: last() }) : null;
    if (theirs === null || now === null || !mayBeAhead(theirs, now, last())) {
      seen = null;
      continue;
    }
    if (seen !== null && isAhead(theirs, now, seen.theirs)) return url;
    seen = { url, theirs };
  }
}

function isOtherLog(theirs: Position, own: Position): boolean {
  return theirs.logId !== null && theirs.logId !== own.logId;
}

/** Whether the two nodes should be compared again after another interval. */
function mayBeAhead(theirs: Position, own: Position | null, last: number): boolean {
  if (own === null || isOtherLog(theirs, own)) return true;
  // A longer log from an older epoch does not count: its extra entries may be those that the
  // current node has truncated.
  return theirs.epoch > own.epoch || (theirs.epoch === own.epoch && theirs.length > last);
}

/** @param otherBefore the position of the other node one interval ago */
function isAhead(theirs: Position, own: Position, theirsBefore: Position): boolean {
  // With two different logs, prefer the one that grows: it has an active master.
  if (isOtherLog(theirs, own)) {
    const isGrowing = theirs.logId === theirsBefore.logId && theirs.length > theirsBefore.length;
    return isGrowing || (own.logId === null && theirs.length > own.length);
  }
  // Compares with the other node's earlier position, so that the tail stays at a node that lags but
  // makes progress.
  return own.epoch < theirsBefore.epoch || own.length < theirsBefore.length;
}
