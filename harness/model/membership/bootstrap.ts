/** The rules of the first start, in which a founder creates the log and writes the first list. */
import { has, including, NO_NODES, type NodeSet, sizeOf } from '../checker/node-set.ts';
import type { MemberList, Node, State } from './state.ts';

/** The disks that respond under the names of the first members. A spare replaces each lost disk. */
export function foundingMembers({ config, nodes }: State): NodeSet {
  let members = NO_NODES;
  if (!config.bootstraps) return members;
  for (const node of nodes) {
    if (!node.isLost && sizeOf(members) < config.members) members = including(members, node);
  }
  return members;
}

/** Whether a node without a log may campaign to create one. */
export function mayFound(state: State, node: Node): boolean {
  const members = foundingMembers(state);
  if (!has(members, node)) return false;
  return !state.config.bootstrapPollsAll || !hasAnyLog(state, members);
}

export function hasAnyLog(state: State, nodes: NodeSet): boolean {
  for (const node of state.nodes) if (has(nodes, node) && node.hasLog) return true;
  return false;
}

/** The list that a node enforces against candidates. It ignores a first list until it has a log. */
export function enforcedList(state: State, node: Node): MemberList {
  return node.hasLog || !state.config.bootstraps ? node.list : state.noList;
}

/** A spare disk exists only after a loss, and receives nothing from masters that have stopped. */
export function isReachable(state: State, node: Node, hasSenderStopped: boolean): boolean {
  const { config } = state;
  const isSpare = config.bootstraps && node.index >= config.members;
  if (!isSpare) return true;
  const isInstalled = node.index < config.members + state.lossCount;
  return isInstalled && !(config.messagesNameDisk && hasSenderStopped);
}
