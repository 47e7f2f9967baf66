/**
 * The membership model: whether acknowledged entries survive, and a master can be elected, while
 * the member list changes and disks are lost. Start reading at `next`, which lists every action.
 */
import type { Emit, Model, Violation } from '../checker/model.ts';
import { has, isSubset, NO_NODES } from '../checker/node-set.ts';
import { checkElectionPossible } from './availability.ts';
import { isReachable } from './bootstrap.ts';
import {
  addMember,
  fillSlot,
  mayChange,
  removeMember,
  replaceDisk,
  vacateSlot,
} from './changes.ts';
import { type Config, DEFAULTS } from './config.ts';
import {
  campaign,
  electAtOnce,
  isEpochAvailable,
  promise,
  takeOver,
  willingVoters,
} from './election.ts';
import { isTolerated, loseDisk, lostDisks } from './faults.ts';
import { formatState } from './format.ts';
import { createInitialState } from './init.ts';
import { checkLinearizableReads, type Invariant } from './invariants.ts';
import { LENGTH_MAX, sharedLength } from './log.ts';
import { forgetIrrelevant, isStoredByAnyNode, mayStillLoseEntries } from './reductions.ts';
import { append, commit, receiveFrame, receiveHeartbeat, receiveList } from './replication.ts';
import {
  CANDIDATE,
  DISKS_MAX,
  type Epoch,
  FOUNDER,
  MASTER,
  type Node,
  type State,
} from './state.ts';
import { Symmetry } from './symmetry.ts';

export function createMembershipModel(overrides: Partial<Config>): Model<Invariant> {
  const config = { ...DEFAULTS, ...overrides };
  validateConfig(config);
  const state = createInitialState(config);
  const symmetry = new Symmetry(state);
  return {
    words: state.words,
    nodes: state.nodes,
    next: (emit) => next(state, emit),
    takeStepViolation: () => state.takeViolation(),
    checkState: () => checkState(state),
    applyConstraint: () => isTolerated(state, lostDisks(state)),
    canonicalize: () => canonicalize(state, symmetry),
    format: () => formatState(state),
  };
}

function validateConfig({ disks, epochs, appends, bootstraps, messages }: Config): void {
  if (disks > DISKS_MAX) throw new RangeError(`disks must be at most ${DISKS_MAX}`);
  if (epochs + appends > LENGTH_MAX) {
    throw new RangeError(`epochs plus appends must be at most ${LENGTH_MAX}`);
  }
  if (bootstraps && messages === 'coarse') {
    throw new RangeError("a coarse election cannot create a log; set messages to 'every-order'");
  }
}

function checkState(state: State): Violation<Invariant> | null {
  const violation = checkLinearizableReads(state);
  return violation ?? (state.config.checksElectionPossible ? checkElectionPossible(state) : null);
}

/** At bootstrap, the nodes are not interchangeable: their index decides which ones are spares. */
function canonicalize(state: State, symmetry: Symmetry): readonly number[] {
  if (!state.config.bootstraps) {
    forgetIrrelevant(state);
    symmetry.canonicalize();
  }
  return symmetry.order;
}

/** `emit` undoes each action, so every line here starts from the same state. */
function next(state: State, emit: Emit): void {
  const { config } = state;
  if (!config.checksElectionPossible && !mayStillLoseEntries(state)) return;
  for (const node of state.nodes) {
    if (node.isLost) continue;
    if (config.messages === 'coarse') tryCoarseElections(state, node, emit);
    else tryElectionSteps(state, node, emit);
    emit(loseDisk(state, node));
    if (node.role !== MASTER) continue;
    emit(append(state, node));
    emit(commit(state, node));
    if (mayChange(state, node)) tryChanges(state, node, emit);
  }
  for (const epoch of state.epochs) if (epoch.hasTakenOver) tryReplication(state, epoch, emit);
}

function tryElectionSteps(state: State, node: Node, emit: Emit): void {
  for (const epoch of state.epochs) emit(campaign(state, node, epoch));
  if (node.role === CANDIDATE || node.role === FOUNDER) {
    for (const voter of state.nodes) emit(promise(state, node, voter));
    emit(takeOver(state, node));
  }
  for (const list of state.lists) emit(receiveList(state, node, list));
}

/** The candidate uses its own list or any newer one, and any subset of the voters promises. */
function tryCoarseElections(state: State, node: Node, emit: Emit): void {
  for (const epoch of state.epochs) {
    if (!isEpochAvailable(node, epoch)) continue;
    for (const list of state.lists) {
      if (list.id < node.list.id || !has(list.members, node)) continue;
      if (!isStoredByAnyNode(state, list)) continue;
      const willing = willingVoters(state, node, epoch, list);
      for (let voters = NO_NODES; voters <= willing; voters += 1) {
        if (isSubset(voters, willing)) emit(electAtOnce(state, node, epoch, list, voters));
      }
    }
  }
}

function tryChanges(state: State, master: Node, emit: Emit): void {
  for (const node of state.nodes) {
    emit(removeMember(state, master, node));
    emit(vacateSlot(state, master, node));
    emit(addMember(state, master, node));
    emit(fillSlot(state, master, node));
    for (const lost of state.nodes) emit(replaceDisk(state, master, lost, node));
  }
}

/** Frames may arrive long after their master has stopped, except with `coarse` messages. */
function tryReplication(state: State, epoch: Epoch, emit: Emit): void {
  const isCoarse = state.config.messages === 'coarse';
  const master = state.masterOf(epoch);
  if (isCoarse && master === null) return;
  for (const node of state.nodes) {
    if (node.isLost || node === master || !isReachable(state, node, master === null)) continue;
    if (master !== null) emit(receiveHeartbeat(state, master, node));
    const shortest = isCoarse ? epoch.length : sharedLength(state, node.log, epoch.log);
    for (let length = shortest; length <= epoch.length; length += 1) {
      emit(receiveFrame(state, epoch, node, length));
    }
  }
}
