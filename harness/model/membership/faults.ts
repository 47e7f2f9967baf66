/** The loss of a disk, and the limit of the guarantee: at most n-m disks are lost at once. */
import type { Step } from '../checker/model.ts';
import { has, including, NO_NODES, type NodeSet, sizeOf } from '../checker/node-set.ts';
import type { Node, State } from './state.ts';

export function loseDisk(state: State, node: Node): Step {
  const { config } = state;
  if (state.lossCount === config.losses) return null;
  if (config.losesOnlyReadReplicas && has(state.newestList.members, node)) return null;
  state.lossCount += 1;
  node.clear();
  node.isLost = config.identifiesDisks;
  return () => `${node.name} loses its disk`;
}

export function lostDisks(state: State): NodeSet {
  let lost = NO_NODES;
  for (const node of state.nodes) if (node.isLost) lost = including(lost, node);
  return lost;
}

/** Whether every list that may be in force tolerates the absence of these nodes. */
export function isTolerated(state: State, absent: NodeSet): boolean {
  const { extraLosses, limitsBothLists } = state.config;
  const oldest = limitsBothLists ? state.confirmedList : state.newestList;
  for (const list of state.lists) {
    if (list.id < oldest.id || !list.exists) continue;
    const missing = sizeOf(list.members & absent) + list.vacantSlots;
    if (missing > list.size - list.majority + extraLosses) return false;
  }
  return true;
}
