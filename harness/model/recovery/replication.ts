/** The actions of a master and its secondaries: appends, heartbeats, frames and catching up. */
import type { Step } from '../checker/model.ts';
import { isRoundComplete, markAdmitted, recordRoundResponse, startRound } from './admission.ts';
import { advanceCommit } from './commit.ts';
import { formatBallot } from './format.ts';
import { checkLogMatching } from './invariants.ts';
import { type Ballot, CANDIDATE, MASTER, type Node, type State } from './state.ts';
import { stepDown } from './takeover.ts';

/** A master appends a client's message. */
export function append(state: State, master: Node): Step {
  if (master.role !== MASTER || state.appendCount === state.config.entries) return null;
  const { ballot, log } = master;
  state.appendCount += 1;
  if (log.lastBallotId !== ballot.id) log.startEpoch(ballot.id);
  log.append(state.appendCount);
  ballot.log.copyFrom(log);
  if (state.majority === 1) advanceCommit(state, master);
  return () => `${master.name} appends #${state.appendCount}`;
}

/** A node receives a heartbeat, which includes the prepare, and the master gets its response. */
export function receiveHeartbeat(state: State, master: Node, node: Node): Step {
  if (!acceptsBallot(node, master.ballot)) return null;
  follow(state, node, master.ballot);
  recordResponse(state, master, node);
  advanceCommit(state, master);
  return () => `${node.name} responds to a heartbeat of ${master.name}`;
}

function acceptsBallot(node: Node, ballot: Ballot): boolean {
  return node.index !== ballot.ownerIndex && !node.promised.isNewerThan(ballot);
}

/** A node rejects the frames of an older ballot, of another log, or for another incarnation. */
export function acceptsFrames(state: State, ballot: Ballot, node: Node): boolean {
  if (!acceptsBallot(node, ballot)) return false;
  if (node.log.exists && node.log.id !== ballot.log.id) return false;
  return !state.config.framesNameIncarnation || ballot.addressee(node) === node.incarnation;
}

/**
 * A node that accepts the frames of a ballot truncates its log where it diverges, and stores the
 * ballot's log up to `length`. The master gets the ack, unless it has stopped.
 */
export function receiveFrame(state: State, ballot: Ballot, node: Node, length: number): Step {
  const master = state.masterOf(ballot);
  checkLogMatching(state, node, ballot);
  follow(state, node, ballot);
  node.log.copyFrom(ballot.log);
  node.log.truncate(length, state.config.writesMarkerAtTakeover ? length + 1 : length);
  if (master !== null) recordAck(state, master, node);
  return () => {
    const sender = master === null ? 'a delayed frame' : `a frame of ${master.name}`;
    return `${node.name} stores ${sender} (${formatBallot(ballot)}) up to seq ${length}`;
  };
}

function follow(state: State, node: Node, ballot: Ballot): void {
  node.promised = ballot;
  const keepsCampaigning = node.role === CANDIDATE && !state.config.candidatePromises;
  if (!keepsCampaigning) stepDown(state, node);
}

/** Any response shows the master the node's incarnation, and whether it is complete. */
function recordResponse(state: State, master: Node, node: Node): void {
  const progress = master.ballot.progressOf(node);
  if (state.config.framesNameIncarnation) master.ballot.setAddressee(node, node.incarnation);
  if (progress.incarnation !== node.incarnation) {
    progress.clear();
    progress.incarnation = node.incarnation;
    progress.completeFrom = master.log.length;
    if (!node.isComplete) startRound(state, master, node);
  }
  if (node.isComplete) markAdmitted(progress);
  recordRoundResponse(state, master, node);
}

function recordAck(state: State, master: Node, node: Node): void {
  const progress = master.ballot.progressOf(node);
  recordResponse(state, master, node);
  if (hasRequiredMarker(state, node, master.ballot)) {
    progress.ackedLength = Math.max(progress.ackedLength, node.log.length);
  }
  advanceCommit(state, master);
}

function hasRequiredMarker({ config }: State, node: Node, ballot: Ballot): boolean {
  const isRequired = config.requiresMarker && config.writesMarkerAtTakeover;
  return !isRequired || node.log.lastBallotId === ballot.id;
}

/** A master admits a node that has caught up, once its admission round is complete. */
export function admit(state: State, master: Node, node: Node): Step {
  const progress = master.ballot.progressOf(node);
  if (progress.isAdmitted || progress.ackedLength < progress.completeFrom) return null;
  if (!isRoundComplete(state, master, node)) return null;
  markAdmitted(progress);
  advanceCommit(state, master);
  return () => `${master.name} admits ${node.name}`;
}

/** A node that follows the master, and has caught up with it, becomes complete. */
export function becomeComplete(state: State, master: Node, node: Node): Step {
  const progress = master.ballot.progressOf(node);
  if (!progress.exists || node.isComplete || node.promised !== master.ballot) return null;
  if (!hasCaughtUp(state, master, node) && !obeysStaleCompleteFrom(state, master, node))
    return null;
  node.isComplete = true;
  if (progress.incarnation === node.incarnation) markAdmitted(progress);
  advanceCommit(state, master);
  return () => `${node.name} becomes complete under ${master.name}`;
}

function hasCaughtUp(state: State, master: Node, node: Node): boolean {
  const { config } = state;
  const progress = master.ballot.progressOf(node);
  const needsAdmission = config.completenessNeedsAdmission && config.admissionRound !== 'none';
  if (needsAdmission && !progress.isAdmitted) return false;
  if (config.completeFromNamesIncarnation && progress.incarnation !== node.incarnation)
    return false;
  if (node.log.id !== master.log.id || !hasRequiredMarker(state, node, master.ballot)) return false;
  return node.log.length >= progress.completeFrom;
}

/** The bug in which a node obeys a `completeFrom` of 0 that was sent to an earlier incarnation. */
function obeysStaleCompleteFrom({ config }: State, master: Node, node: Node): boolean {
  if (config.completeFromNamesIncarnation) return false;
  return node.incarnation > 1 && node.log.lastBallotId === master.ballot.id;
}
