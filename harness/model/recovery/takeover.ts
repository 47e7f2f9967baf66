/** The actions by which a node becomes the master (Paxos phase 1), and how it stops being one. */
import type { Step } from '../checker/model.ts';
import { has, type NodeSet } from '../checker/node-set.ts';
import { formatBallot, formatNames } from './format.ts';
import { checkLeaderCompleteness } from './invariants.ts';
import { type Ballot, CANDIDATE, MASTER, type Node, SECONDARY, type State } from './state.ts';
import { findBestLog, findTakeoverRule } from './takeover-rules.ts';

/** The writers of new ballots move away from this value, up to win a tie and down to lose it. */
const MIDDLE_WRITER = 8;

/** Whether a new ballot is newer or older than all existing ballots of the same epoch. */
export type Tie = 'wins' | 'loses';

/** A node chooses a ballot, and sends its prepare to all others. */
export function campaign(state: State, node: Node, epoch: number, tie: Tie): Step {
  const { config } = state;
  if (state.ballotCount === config.ballots || !mayCampaign(state, node)) return null;
  if (tie === 'loses' && !isEpochUsed(state, epoch)) return null;
  stepDown(state, node);
  const ballot = createBallot(state, node, epoch, tie);
  node.role = CANDIDATE;
  node.ballot = ballot;
  if (config.detectsStaleDisk) node.promisedBeforeCampaign = node.promised;
  if (config.candidatePromises) node.promised = ballot;
  return () => `${node.name} campaigns with ballot ${formatBallot(ballot)}`;
}

function mayCampaign(state: State, node: Node): boolean {
  return node.isRunning && node.role !== MASTER && isEligible(state, node);
}

/** In an election, an incomplete member campaigns only to create the log, and only the first. */
export function isEligible(state: State, node: Node): boolean {
  const isFirst = node.index === state.first.index;
  if (state.config.master === 'fixed') return isFirst;
  return node.isComplete || (isFirst && !node.log.exists);
}

function isEpochUsed(state: State, epoch: number): boolean {
  for (let id = 1; id <= state.ballotCount; id += 1) {
    if (state.ballot(id).epoch === epoch) return true;
  }
  return false;
}

export function createBallot(state: State, owner: Node, epoch: number, tie: Tie): Ballot {
  state.ballotCount += 1;
  const ballot = state.ballot(state.ballotCount);
  ballot.epoch = epoch;
  ballot.writer = tie === 'wins' ? MIDDLE_WRITER + ballot.id : MIDDLE_WRITER - ballot.id;
  ballot.ownerIndex = owner.index;
  return ballot;
}

/** A voter receives the prepare, promises its ballot, and responds with its state. */
export function promise(state: State, candidate: Node, voter: Node): Step {
  const { config } = state;
  const { ballot } = candidate;
  const response = ballot.responseOf(voter);
  const respondsAnyway = !config.voterPromises && !response.exists;
  if (!ballot.isNewerThan(voter.promised) && !respondsAnyway) return null;
  for (const peer of candidate.peers) ballot.responseOf(peer).isConfirmed = false;
  response.incarnation = voter.incarnation;
  response.isComplete = voter.isComplete;
  response.log.copyFrom(voter.log);
  response.hadNewerPromise =
    config.detectsStaleDisk && voter.promised.isNewerThan(candidate.promisedBeforeCampaign);
  if (config.voterPromises) {
    voter.promised = ballot;
    stepDown(state, voter);
  }
  const verb = config.voterPromises ? 'promises' : 'responds without promising';
  return () => `${voter.name} ${verb} ${formatBallot(ballot)} to ${candidate.name}`;
}

/** The same incarnation confirms that its promise is still its newest. */
export function confirmPromise(state: State, candidate: Node, voter: Node): Step {
  const response = candidate.ballot.responseOf(voter);
  if (!state.config.confirmsPromises || response.isConfirmed) return null;
  if (response.incarnation !== voter.incarnation || voter.promised !== candidate.ballot)
    return null;
  response.isConfirmed = true;
  return () => `${voter.name} confirms its promise to ${candidate.name}`;
}

/** Whether the candidate may count the response of this voter. */
export function hasUsableResponse(state: State, candidate: Node, voter: Node): boolean {
  const response = candidate.ballot.responseOf(voter);
  return state.config.confirmsPromises ? response.isConfirmed : response.exists;
}

/** The responses of these voters have arrived. The candidate adopts the best log and takes over. */
export function takeOver(state: State, candidate: Node, voterSet: NodeSet): Step {
  const { ballot, log } = candidate;
  const voters = candidate.peers.filter((peer) => has(voterSet, peer));
  const responses = voters.map((voter) => ballot.responseOf(voter));
  const rule = findTakeoverRule(state, candidate, responses);
  if (rule === null) return null;
  const best = findBestLog(state, candidate, responses);
  if (best === null) log.id = ballot.id;
  else log.copyFrom(best);
  becomeMaster(state, candidate);
  for (const voter of voters) startProgress(state, candidate, voter);
  for (const peer of candidate.peers) ballot.responseOf(peer).clear();
  checkLeaderCompleteness(state, candidate);
  return () => `${candidate.name} takes over (${rule}) with ${formatNames([candidate, ...voters])}`;
}

export function becomeMaster(state: State, node: Node): void {
  const { ballot, log } = node;
  if (state.config.writesMarkerAtTakeover) log.startEpoch(ballot.id);
  node.role = MASTER;
  node.isComplete = true;
  node.promised = ballot;
  node.promisedBeforeCampaign = state.noBallot;
  ballot.hasTakenOver = true;
  ballot.log.copyFrom(log);
}

function startProgress(state: State, { ballot, log }: Node, voter: Node): void {
  const { incarnation, isComplete } = ballot.responseOf(voter);
  const progress = ballot.progressOf(voter);
  progress.incarnation = incarnation;
  progress.completeFrom = log.length;
  progress.isAdmitted = isComplete;
  if (state.config.framesNameIncarnation) ballot.setAddressee(voter, incarnation);
}

/** Ends a campaign or a mastership, if the node has one. A master's frames stay in flight. */
export function stepDown(state: State, node: Node): void {
  const { ballot, role } = node;
  const { framesNameIncarnation, framesToUnseenIncarnations } = state.config;
  if (role === SECONDARY) return;
  if (role === MASTER && framesNameIncarnation && framesToUnseenIncarnations) {
    for (const follower of state.followers) ballot.setAddressee(follower, follower.incarnation);
  }
  for (const peer of node.peers) {
    ballot.responseOf(peer).clear();
    ballot.progressOf(peer).clear();
  }
  node.role = SECONDARY;
  node.ballot = state.noBallot;
}
