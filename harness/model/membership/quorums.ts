/** Which nodes count, and when they are a majority of a member list. */
import { firstNodes, including, NO_NODES, type NodeSet, sizeOf } from '../checker/node-set.ts';
import type { MemberList, Node, State } from './state.ts';

/** The nodes whose promises and acks count under this list. */
export function votersOf({ config }: State, list: MemberList): NodeSet {
  return config.countsOnlyMembers ? list.members : firstNodes(config.disks);
}

export function countVoters(state: State, list: MemberList, nodes: NodeSet): number {
  return sizeOf(nodes & votersOf(state, list));
}

export function isMajority(state: State, list: MemberList, nodes: NodeSet): boolean {
  return countVoters(state, list, nodes) >= list.majority;
}

/** The nodes that have acknowledged this length. An ack still counts after its disk is lost. */
export function nodesWithLength(state: State, master: Node, length: number): NodeSet {
  let nodes = NO_NODES;
  for (const node of state.nodes) {
    if (master.ackedLengthOf(node) >= length) nodes = including(nodes, node);
  }
  return nodes;
}

/** The nodes that have acknowledged the master's current list. */
export function nodesWithList(state: State, master: Node): NodeSet {
  let nodes = NO_NODES;
  for (const node of state.nodes) if (master.hasListAckOf(node)) nodes = including(nodes, node);
  return nodes;
}

/** The nodes that would still accept a request of this master. */
export function possibleFollowers(state: State, master: Node): NodeSet {
  let nodes = NO_NODES;
  for (const node of state.nodes) {
    if (!node.isLost && node.epoch <= master.epoch) nodes = including(nodes, node);
  }
  return nodes;
}

export function isStoredByMajority(state: State, master: Node, length: number): boolean {
  return isMajority(state, master.list, nodesWithLength(state, master, length));
}

export function isListConfirmed(state: State, master: Node): boolean {
  return isMajority(state, master.list, nodesWithList(state, master));
}
