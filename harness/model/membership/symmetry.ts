/**
 * Symmetry reduction: sorts the nodes by a hash of their state, so that most states that differ
 * only in the names of nodes become one. Nodes that tie keep their order, which may leave a few
 * equivalent states apart, but never merges different ones.
 */
import { copyWords } from '../checker/memory.ts';
import { permuteSet } from '../checker/node-set.ts';
import { NODE_FIELD_BYTES, type Node, SECONDARY, State } from './state.ts';

export class Symmetry {
  readonly #state: State;
  /** A copy of the state, from which the nodes are moved to their new places. */
  readonly #before: State;
  readonly #hashes: Int32Array;
  /** The previous index of each node, after the last `canonicalize`. */
  readonly order: number[];

  constructor(state: State) {
    this.#state = state;
    this.#before = new State(state.config);
    this.#hashes = new Int32Array(state.nodes.length);
    this.order = state.nodes.map(({ index }) => index);
  }

  canonicalize(): void {
    this.#hashOwnFields();
    this.#hashMemberships();
    this.#hashResponses();
    if (this.#sort()) this.#permute();
  }

  #hashOwnFields(): void {
    for (const { bytes, index } of this.#state.nodes) {
      let hash = 7;
      for (let i = 0; i < NODE_FIELD_BYTES; i += 1) hash = mix(hash, bytes[i] as number);
      this.#hashes[index] = hash;
    }
  }

  /** Adds, for each list, whether the node is a member. */
  #hashMemberships(): void {
    const hashes = this.#hashes;
    for (const { members } of this.#state.lists) {
      for (let i = 0; i < hashes.length; i += 1) {
        hashes[i] = mix(hashes[i] as number, (members >> i) & 1);
      }
    }
  }

  /** Adds the node's responses to the candidates and masters, in the order of their epochs. */
  #hashResponses(): void {
    const { nodes } = this.#state;
    const hashes = this.#hashes;
    let lastEpoch = 0;
    for (const node of nodes)
      if (node.role !== SECONDARY) lastEpoch = Math.max(lastEpoch, node.epoch);
    for (let epoch = 1; epoch <= lastEpoch; epoch += 1) {
      const owner = findOwner(nodes, epoch);
      for (let i = 0; i < hashes.length; i += 1) {
        const response = owner === null ? 0 : (owner.bytes[NODE_FIELD_BYTES + i] as number);
        hashes[i] = mix(hashes[i] as number, response);
      }
    }
  }

  /** An insertion sort into `order`. Returns whether any node has to move. */
  #sort(): boolean {
    const { order } = this;
    const hashes = this.#hashes;
    let hasMoved = false;
    for (let index = 0; index < hashes.length; index += 1) {
      let at = index;
      for (; at > 0; at -= 1) {
        const previous = order[at - 1] as number;
        if ((hashes[previous] as number) <= (hashes[index] as number)) break;
        order[at] = previous;
        hasMoved = true;
      }
      order[at] = index;
    }
    return hasMoved;
  }

  #permute(): void {
    const { order } = this;
    const state = this.#state;
    copyWords(state.words, this.#before.words);
    for (const list of state.lists) {
      if (list.exists) list.write(permuteSet(list.members, order), list.vacantSlots);
    }
    for (const { bytes, index } of state.nodes) {
      const source = (this.#before.nodes[order[index] as number] as Node).bytes;
      for (let i = 0; i < NODE_FIELD_BYTES; i += 1) bytes[i] = source[i] as number;
      for (let i = 0; i < order.length; i += 1) {
        bytes[NODE_FIELD_BYTES + i] = source[NODE_FIELD_BYTES + (order[i] as number)] as number;
      }
    }
  }
}

/** The candidate or master of this epoch; null if there is none. */
function findOwner(nodes: readonly Node[], epoch: number): Node | null {
  for (const node of nodes) if (node.role !== SECONDARY && node.epoch === epoch) return node;
  return null;
}

function mix(hash: number, value: number): number {
  const product = Math.imul(hash ^ value, 0x01000193);
  return product ^ (product >>> 15);
}
