/**
 * A quorum is a majority of the members, including the master. Any two majorities share a node,
 * which is how a new master finds every entry that an earlier one committed.
 */

/** The smallest number of nodes that is more than half of `nodes`. */
export function majorityOf(nodes: number): number {
  return Math.floor(nodes / 2) + 1;
}
