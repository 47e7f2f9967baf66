/**
 * The recovery model: who may take over, which nodes are complete, and which acks count, while the
 * set of members is constant. Start reading at `next`, which lists every action.
 */
import type { Emit, Model } from '../checker/model.ts';
import { including, isSubset, NO_NODES } from '../checker/node-set.ts';
import { checkTakeoverPossible } from './availability.ts';
import { type Config, DEFAULTS } from './config.ts';
import { applyFaultModel } from './fault-model.ts';
import {
  loseData,
  replaceMaster,
  restartFromOldDisk,
  restartMaster,
  restartMember,
  stopZombie,
} from './faults.ts';
import { formatState } from './format.ts';
import { createInitialState } from './init.ts';
import type { Invariant } from './invariants.ts';
import {
  acceptsFrames,
  admit,
  append,
  becomeComplete,
  receiveFrame,
  receiveHeartbeat,
} from './replication.ts';
import { type Ballot, CANDIDATE, type Node, type State } from './state.ts';
import { Symmetry } from './symmetry.ts';
import { campaign, confirmPromise, hasUsableResponse, promise, takeOver } from './takeover.ts';

export function createRecoveryModel(overrides: Partial<Config>): Model<Invariant> {
  const config = { ...DEFAULTS, ...overrides };
  // Beyond these bounds, a set of nodes, a marker or a writer would overflow its bits.
  if (config.nodes > 7 || config.entries > 6 || config.ballots > 7) {
    throw new RangeError('the recovery model allows at most 7 nodes, 6 entries and 7 ballots');
  }
  const state = createInitialState(config);
  const symmetry = new Symmetry(state);
  return {
    words: state.words,
    nodes: state.members,
    next: (emit) => next(state, emit),
    takeStepViolation: () => state.takeViolation(),
    checkState: () => (config.checksTakeoverPossible ? checkTakeoverPossible(state) : null),
    applyConstraint: () => applyFaultModel(state),
    canonicalize: () => symmetry.canonicalize(),
    format: () => formatState(state),
  };
}

/** `emit` undoes each action, so every line here starts from the same state. */
function next(state: State, emit: Emit): void {
  const { nodes } = state;
  for (const node of nodes) tryCampaigns(state, node, emit);
  for (const node of nodes) if (node.role === CANDIDATE) tryPromises(state, node, emit);
  for (const node of nodes) if (node.role === CANDIDATE) tryTakeovers(state, node, emit);
  for (const node of nodes) emit(append(state, node));
  for (let id = 1; id <= state.ballotCount; id += 1) tryReplication(state, state.ballot(id), emit);
  tryFaults(state, emit);
}

/** A candidate may have polled any nodes, so any epoch above its own promise is possible. */
function tryCampaigns(state: State, node: Node, emit: Emit): void {
  let highest = 0;
  for (let id = 1; id <= state.ballotCount; id += 1) {
    highest = Math.max(highest, state.ballot(id).epoch);
  }
  for (let epoch = node.promised.epoch + 1; epoch <= highest + 1; epoch += 1) {
    emit(campaign(state, node, epoch, 'wins'));
    emit(campaign(state, node, epoch, 'loses'));
  }
}

function tryPromises(state: State, candidate: Node, emit: Emit): void {
  for (const voter of candidate.peers) {
    emit(promise(state, candidate, voter));
    emit(confirmPromise(state, candidate, voter));
  }
}

/** Any subset of the responses may have arrived. */
function tryTakeovers(state: State, candidate: Node, emit: Emit): void {
  let responders = NO_NODES;
  for (const voter of candidate.peers) {
    if (hasUsableResponse(state, candidate, voter)) responders = including(responders, voter);
  }
  for (let voters = NO_NODES; voters <= responders; voters += 1) {
    if (isSubset(voters, responders)) emit(takeOver(state, candidate, voters));
  }
}

/** Frames may arrive long after their master has stopped. */
function tryReplication(state: State, ballot: Ballot, emit: Emit): void {
  if (!ballot.hasTakenOver) return;
  const master = state.masterOf(ballot);
  for (const node of state.followers) {
    if (master !== null) emit(receiveHeartbeat(state, master, node));
    if (!acceptsFrames(state, ballot, node)) continue;
    for (let length = node.log.sharedLength(ballot.log); length <= ballot.log.length; length += 1) {
      emit(receiveFrame(state, ballot, node, length));
    }
  }
  if (master === null) return;
  for (const node of master.peers) {
    emit(admit(state, master, node));
    emit(becomeComplete(state, master, node));
  }
}

function tryFaults(state: State, emit: Emit): void {
  emit(stopZombie(state));
  for (const node of state.followers) emit(loseData(state, node));
  if (state.config.master === 'elected') {
    for (const node of state.members) emit(restartMember(state, node));
  } else {
    emit(restartFromOldDisk(state));
    emit(restartMaster(state));
    emit(replaceMaster(state));
  }
}
