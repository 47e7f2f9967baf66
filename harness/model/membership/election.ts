/** The actions by which a node becomes the master. */
import type { Step } from '../checker/model.ts';
import { excluding, has, including, NO_NODES, type NodeSet } from '../checker/node-set.ts';
import { enforcedList, foundingMembers, mayFound } from './bootstrap.ts';
import { formatNames } from './format.ts';
import { checkLeaderCompleteness } from './invariants.ts';
import { lengthOf } from './log.ts';
import { countVoters, votersOf } from './quorums.ts';
import { follow, recordAck } from './replication.ts';
import {
  CANDIDATE,
  type Epoch,
  FOUNDER,
  MASTER,
  type MemberList,
  type Node,
  type State,
} from './state.ts';

/** A member with a log, or a founder, promises a new epoch and sends its prepare to all others. */
export function campaign(state: State, node: Node, epoch: Epoch): Step {
  if (!isEpochAvailable(node, epoch)) return null;
  if (!(node.hasLog ? has(node.list.members, node) : mayFound(state, node))) return null;
  startCampaign(state, node, epoch);
  return () => `${node.name} campaigns for epoch ${epoch.number}`;
}

export function isEpochAvailable(node: Node, epoch: Epoch): boolean {
  return epoch.number > node.epoch && !epoch.isUsed;
}

function startCampaign(state: State, node: Node, epoch: Epoch): void {
  follow(node, epoch.number);
  epoch.isUsed = true;
  node.role = node.hasLog || !state.config.bootstraps ? CANDIDATE : FOUNDER;
  node.bestLog = node.log;
  node.recordPromise(node);
  if (node.role === FOUNDER) {
    node.list = state.list(epoch.number, 0);
    node.list.write(foundingMembers(state), 0);
  }
}

/** A voter promises the candidate's epoch, and responds with its log. */
export function promise(state: State, candidate: Node, voter: Node): Step {
  const isAccepted =
    candidate.role === FOUNDER
      ? acceptsFounder(voter, candidate)
      : acceptsCandidate(state, voter, candidate.epoch, candidate.list);
  if (!isAccepted) return null;
  grantPromise(state, candidate, voter);
  return () => `${voter.name} promises epoch ${candidate.epoch} to ${candidate.name}`;
}

function acceptsCandidate(state: State, voter: Node, epoch: number, list: MemberList): boolean {
  if (voter.isLost || voter.epoch >= epoch) return false;
  return !state.config.rejectsOlderLists || enforcedList(state, voter).id <= list.id;
}

function acceptsFounder(voter: Node, founder: Node): boolean {
  if (voter.isLost || voter.epoch >= founder.epoch) return false;
  return !voter.hasLog && has(founder.list.members, voter);
}

function grantPromise({ config }: State, candidate: Node, voter: Node): void {
  if (candidate.role === FOUNDER && config.bootstrapPromiseStoresList) voter.list = candidate.list;
  follow(voter, candidate.epoch);
  candidate.recordPromise(voter);
  candidate.bestLog = Math.max(candidate.bestLog, voter.log);
}

/** A candidate with enough promises adopts the best log, and writes its epoch start marker. */
export function takeOver(state: State, candidate: Node): Step {
  const { list, role } = candidate;
  let promises = NO_NODES;
  for (const node of state.nodes) {
    if (candidate.hasPromiseOf(node)) promises = including(promises, node);
  }
  const needsAll = role === FOUNDER && state.config.bootstrapNeedsAllPromises;
  const needed = needsAll ? list.size : electionQuorum(state, list);
  if (countVoters(state, list, promises) < needed) return null;
  becomeMaster(state, candidate);
  return () => `${candidate.name} takes over in epoch ${candidate.epoch}`;
}

function electionQuorum({ config }: State, { size, majority }: MemberList): number {
  return config.electionQuorum === 'majority' ? majority : size - majority + 1;
}

function becomeMaster(state: State, node: Node): void {
  const { bestLog, list } = node;
  const epoch = state.epoch(node.epoch);
  epoch.adoptedLog = bestLog;
  epoch.length = lengthOf(bestLog) + 1;
  node.stepDown();
  node.role = MASTER;
  node.log = epoch.log;
  if (state.config.rewritesListAtTakeover) {
    node.list = state.list(epoch.number, 0);
    node.list.write(list.members, list.vacantSlots);
  }
  recordAck(state, node, node, epoch.length);
  checkLeaderCompleteness(state, node);
}

/** The other nodes that would promise this epoch under this list, and whose promises count. */
export function willingVoters(state: State, node: Node, epoch: Epoch, list: MemberList): NodeSet {
  let willing = NO_NODES;
  for (const voter of state.nodes) {
    if (acceptsCandidate(state, voter, epoch.number, list)) willing = including(willing, voter);
  }
  return excluding(willing & votersOf(state, list), node);
}

/** With `coarse` messages: a node gets a list, campaigns, and takes over with these promises. */
export function electAtOnce(
  state: State,
  node: Node,
  epoch: Epoch,
  list: MemberList,
  voters: NodeSet,
): Step {
  const promises = including(voters, node);
  if (countVoters(state, list, promises) < electionQuorum(state, list)) return null;
  node.list = list;
  startCampaign(state, node, epoch);
  for (const voter of state.nodes) if (has(voters, voter)) grantPromise(state, node, voter);
  becomeMaster(state, node);
  return () =>
    `${node.name} is elected in epoch ${epoch.number} by ${formatNames(state, promises)}`;
}
