/**
 * Symmetry reduction: sorts the interchangeable members by their state, so that most states that
 * differ only in the names of members become one. Members that tie keep their order, which may
 * leave a few equivalent states apart, but never merges different ones.
 */
import { copyWords } from '../checker/memory.ts';
import { has, permuteSet, sizeOf } from '../checker/node-set.ts';
import { type Ballot, type Node, State } from './state.ts';

export class Symmetry {
  readonly #state: State;
  /** A copy of the state, from which the members are moved to their new places. */
  readonly #before: State;
  /** Member 0 keeps its place if it is the fixed master, or must create the first log. */
  readonly #firstMovable: number;
  readonly #order: number[];

  constructor(state: State) {
    const { config } = state;
    this.#state = state;
    this.#before = new State(config);
    this.#firstMovable = config.master === 'fixed' || config.start === 'empty' ? 1 : 0;
    this.#order = state.members.map(({ index }) => index);
  }

  /** Reorders the members, and returns the previous index of each. */
  canonicalize(): readonly number[] {
    if (this.#sort()) this.#permute();
    return this.#order;
  }

  /** An insertion sort into `#order`. Returns whether any member has to move. */
  #sort(): boolean {
    const { members } = this.#state;
    const order = this.#order;
    let hasMoved = false;
    for (const member of members) {
      let at = member.index;
      for (; at > this.#firstMovable; at -= 1) {
        const previous = members[order[at - 1] as number] as Node;
        if (compareMembers(this.#state, previous, member) <= 0) break;
        order[at] = previous.index;
        hasMoved = true;
      }
      order[at] = member.index;
    }
    return hasMoved;
  }

  #permute(): void {
    const state = this.#state;
    const before = this.#before;
    const order = this.#order;
    copyWords(state.words, before.words);
    for (const member of state.members) {
      const source = before.members[order[member.index] as number] as Node;
      member.copyFrom(source);
      for (let id = 1; id <= state.ballotCount; id += 1) {
        const ballot = state.ballot(id);
        const old = before.ballot(id);
        const progress = ballot.progressOf(member);
        if (old.ownerIndex === source.index) ballot.ownerIndex = member.index;
        ballot.setAddressee(member, old.addressee(source));
        ballot.responseOf(member).copyFrom(old.responseOf(source));
        progress.copyFrom(old.progressOf(source));
        progress.roundResponders = permuteSet(progress.roundResponders, order);
      }
    }
  }
}

function compareMembers(state: State, a: Node, b: Node): number {
  let order = a.compare(b);
  for (let id = 1; order === 0 && id <= state.ballotCount; id += 1) {
    order = compareUnderBallot(state, state.ballot(id), a, b);
  }
  return order;
}

/** Compares what a ballot records about two members, without depending on any member's index. */
function compareUnderBallot(state: State, ballot: Ballot, a: Node, b: Node): number {
  const ofA = ballot.progressOf(a);
  const ofB = ballot.progressOf(b);
  return (
    Number(ballot.ownerIndex === a.index) - Number(ballot.ownerIndex === b.index) ||
    ballot.addressee(a) - ballot.addressee(b) ||
    ballot.responseOf(a).compare(ballot.responseOf(b)) ||
    ofA.incarnation - ofB.incarnation ||
    ofA.completeFrom - ofB.completeFrom ||
    ofA.ackedLength - ofB.ackedLength ||
    sizeOf(ofA.roundResponders) - sizeOf(ofB.roundResponders) ||
    Number(ofA.isAdmitted) - Number(ofB.isAdmitted) ||
    countRoundsWith(state, ballot, a) - countRoundsWith(state, ballot, b)
  );
}

function countRoundsWith(state: State, ballot: Ballot, responder: Node): number {
  let count = 0;
  for (const member of state.members) {
    if (has(ballot.progressOf(member).roundResponders, responder)) count += 1;
  }
  return count;
}
