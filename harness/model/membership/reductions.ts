/** Keeps the search small by ignoring what can no longer affect an invariant. */
import { isEpochAvailable } from './election.ts';
import { isMajority, nodesWithLength, nodesWithList, possibleFollowers } from './quorums.ts';
import { MASTER, type MemberList, type Node, SECONDARY, type State } from './state.ts';

/** An entry can be lost only while an election is possible, or an older master is still active. */
export function mayStillLoseEntries(state: State): boolean {
  let newestEpoch = 0;
  for (const epoch of state.epochs) if (epoch.hasTakenOver) newestEpoch = epoch.number;
  for (const node of state.nodes) {
    if (node.isLost) continue;
    const isNewestMaster = node.role === MASTER && node.epoch === newestEpoch;
    if (node.role !== SECONDARY && !isNewestMaster) return true;
    for (const epoch of state.epochs) if (isEpochAvailable(node, epoch)) return true;
  }
  return false;
}

/** Resets the variables that no later step depends on (TLC: `VIEW`). */
export function forgetIrrelevant(state: State): void {
  const { config } = state;
  if (!config.checksElectionPossible && config.losses === 0) state.confirmedList = state.noList;
  if (config.messages !== 'coarse') return;
  for (const node of state.nodes) {
    if (node.role === MASTER && !canCommit(state, node) && !canChange(state, node)) node.stepDown();
  }
  const { confirmedList } = state;
  for (const list of state.lists) {
    const mayBeInForce = confirmedList !== state.noList && list.id >= confirmedList.id;
    if (list.exists && !mayBeInForce && !isStoredByAnyNode(state, list)) list.clear();
  }
}

export function isStoredByAnyNode(state: State, list: MemberList): boolean {
  for (const node of state.nodes) if (node.list === list) return true;
  return false;
}

/** Whether enough nodes have acknowledged the next seq, or still may. */
function canCommit(state: State, master: Node): boolean {
  const nextSeq = Math.max(master.commitLength + 1, state.epoch(master.epoch).markerSeq);
  const nodes = nodesWithLength(state, master, nextSeq) | possibleFollowers(state, master);
  return isMajority(state, master.list, nodes);
}

/** Whether a change is left, and enough nodes have acknowledged the list, or still may. */
function canChange(state: State, master: Node): boolean {
  const { config } = state;
  if (state.changeCount === config.changes) return false;
  if (!config.changeWaitsForList || !config.listAcksNeedEpoch) return true;
  const nodes = nodesWithList(state, master) | possibleFollowers(state, master);
  return isMajority(state, master.list, nodes);
}
