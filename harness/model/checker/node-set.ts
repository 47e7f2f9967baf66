/** Sets of nodes as bit masks: bit i is set if the node with index i is in the set. */

export type NodeSet = number;

interface Indexed {
  readonly index: number;
}

export const NO_NODES: NodeSet = 0;

/** The set of the first `count` nodes. The numbers from 0 to this one are all of its subsets. */
export function firstNodes(count: number): NodeSet {
  return (1 << count) - 1;
}

export function has(set: NodeSet, node: Indexed): boolean {
  return (set & (1 << node.index)) !== 0;
}

export function including(set: NodeSet, node: Indexed): NodeSet {
  return set | (1 << node.index);
}

export function excluding(set: NodeSet, node: Indexed): NodeSet {
  return set & ~(1 << node.index);
}

export function isSubset(set: NodeSet, superset: NodeSet): boolean {
  return (set & ~superset) === 0;
}

export function sizeOf(set: NodeSet): number {
  let size = 0;
  for (let rest = set; rest !== 0; rest &= rest - 1) size += 1;
  return size;
}

/** The same set after the node with index `order[i]` has moved to index i. */
export function permuteSet(set: NodeSet, order: readonly number[]): NodeSet {
  let permuted = NO_NODES;
  for (let i = 0; i < order.length; i += 1) permuted |= ((set >> (order[i] as number)) & 1) << i;
  return permuted;
}
