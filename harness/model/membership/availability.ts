/**
 * `ElectionPossible`: whichever nodes are down or lost within the guarantee, the others can elect a
 * master. Its majority then has its list and its marker, so it can finish or undo any change that
 * was in progress. This is a state invariant, not a temporal property.
 */
import type { Violation } from '../checker/model.ts';
import { firstNodes, has, isSubset, NO_NODES, type NodeSet, sizeOf } from '../checker/node-set.ts';
import { enforcedList, foundingMembers, hasAnyLog } from './bootstrap.ts';
import { isTolerated, lostDisks } from './faults.ts';
import { formatNames } from './format.ts';
import type { Invariant } from './invariants.ts';
import type { MemberList, Node, State } from './state.ts';

export function checkElectionPossible(state: State): Violation<Invariant> | null {
  const all = firstNodes(state.config.disks);
  const lost = lostDisks(state);
  for (let down = NO_NODES; down <= all; down += 1) {
    if ((down & lost) !== NO_NODES || !isTolerated(state, down | lost)) continue;
    const up = all & ~(down | lost);
    if (canBootstrap(state, up) || canElect(state, up)) continue;
    // Bootstrap waits for all members by design, because an absent one may have the only log.
    if (state.config.bootstraps && down !== NO_NODES && !hasAnyLog(state, up)) continue;
    const detail = `${formatNames(state, up)} are up, but cannot elect a master`;
    return { invariant: 'ElectionPossible', detail };
  }
  return null;
}

function canBootstrap(state: State, up: NodeSet): boolean {
  const members = foundingMembers(state);
  return members !== NO_NODES && isSubset(members, up) && !hasAnyLog(state, members);
}

function canElect(state: State, up: NodeSet): boolean {
  for (const candidate of state.nodes) {
    if (!has(up, candidate) || !candidate.hasLog) continue;
    const { members, majority } = discoverList(state, candidate, up);
    if (has(members, candidate) && sizeOf(members & up) >= majority) return true;
  }
  return false;
}

/** A candidate polls the members of its list, and starts again if one of them has a newer list. */
function discoverList(state: State, candidate: Node, up: NodeSet): MemberList {
  let newest = candidate.list;
  let polled: MemberList;
  do {
    polled = newest;
    for (const node of state.nodes) {
      if (!has(polled.members & up, node)) continue;
      const list = enforcedList(state, node);
      if (list.id > newest.id) newest = list;
    }
  } while (newest !== polled);
  return newest;
}
