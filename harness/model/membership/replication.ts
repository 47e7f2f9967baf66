/** The actions of a master and its secondaries: appends, heartbeats, frames, lists and commits. */
import type { Step } from '../checker/model.ts';
import { isReachable } from './bootstrap.ts';
import { formatList } from './format.ts';
import { checkNoStaleCommit } from './invariants.ts';
import { epochAt, lengthOf, prefixOf } from './log.ts';
import { isListConfirmed, isStoredByMajority } from './quorums.ts';
import type { Epoch, MemberList, Node, State } from './state.ts';

/** A master appends a client's message. */
export function append(state: State, master: Node): Step {
  if (state.appendCount === state.config.appends) return null;
  const epoch = state.epoch(master.epoch);
  state.appendCount += 1;
  epoch.length += 1;
  master.log = epoch.log;
  recordAck(state, master, master, epoch.length);
  return () => `${master.name} appends ${epoch.length}@${epoch.number}`;
}

/** A node receives a newer list that some master has written. It stops campaigning or leading. */
export function receiveList(state: State, node: Node, list: MemberList): Step {
  if (list.id <= node.list.id || !list.exists || !state.epoch(list.epoch).hasTakenOver) return null;
  if (!isReachable(state, node, false)) return null;
  node.stepDown();
  node.list = list;
  return () => `${node.name} receives the list ${formatList(state, list)}`;
}

/** A node responds to a heartbeat with the version of its list. */
export function receiveHeartbeat(state: State, master: Node, node: Node): Step {
  const { config } = state;
  if (node.epoch > master.epoch && config.listAcksNeedEpoch) return null;
  follow(node, master.epoch);
  if (config.messages === 'coarse' && master.list.id > node.list.id) node.list = master.list;
  recordAck(state, master, node, 0);
  return () => `${node.name} responds to a heartbeat of ${master.name}`;
}

/**
 * A node replaces its log with that of an epoch, up to `length`. The master gets the ack, unless it
 * has stopped.
 */
export function receiveFrame(state: State, epoch: Epoch, node: Node, length: number): Step {
  if (node.epoch > epoch.number) return null;
  const master = state.masterOf(epoch);
  follow(node, epoch.number);
  node.log = prefixOf(state, epoch.log, length);
  if (master !== null) recordAck(state, master, node, length);
  if (master !== null && state.config.messages === 'coarse') advanceCommit(state, master);
  return () => `${node.name} stores the log of epoch ${epoch.number} up to seq ${length}`;
}

/** Promises the epoch, if it is newer than the node's own. */
export function follow(node: Node, epoch: number): void {
  if (node.epoch >= epoch) return;
  node.stepDown();
  node.epoch = epoch;
}

/** The master learns that a node stores `length` entries, and which list it has. */
export function recordAck(state: State, master: Node, node: Node, length: number): void {
  const hasMarker = length >= state.epoch(master.epoch).markerSeq;
  const ackedLength = Math.max(master.ackedLengthOf(node), hasMarker ? length : 0);
  master.setProgress(node, ackedLength, master.hasListAckOf(node) || node.list === master.list);
  if (master.list.id > state.confirmedList.id && isListConfirmed(state, master)) {
    state.confirmedList = master.list;
  }
}

/** A master commits what a majority stores, and acknowledges it to the clients. */
export function commit(state: State, master: Node): Step {
  if (!advanceCommit(state, master)) return null;
  return () => `${master.name} commits up to seq ${master.commitLength}`;
}

/** As in Raft, a master commits older entries only together with one of its own epoch. */
function advanceCommit(state: State, master: Node): boolean {
  const lowest = Math.max(state.epoch(master.epoch).markerSeq, master.commitLength + 1);
  for (let length = lengthOf(master.log); length >= lowest; length -= 1) {
    if (!isStoredByMajority(state, master, length)) continue;
    master.commitLength = length;
    acknowledgeCommitted(state, master);
    return true;
  }
  return false;
}

function acknowledgeCommitted(state: State, master: Node): void {
  for (const acknowledgement of state.acknowledgements) {
    const { seq } = acknowledgement;
    if (seq > master.commitLength) return;
    const entryEpoch = epochAt(state, master.log, seq);
    if (seq === state.epoch(entryEpoch).markerSeq) continue;
    if (!acknowledgement.exists || master.epoch < acknowledgement.masterEpoch) {
      acknowledgement.entryEpoch = entryEpoch;
      acknowledgement.masterEpoch = master.epoch;
    }
    checkNoStaleCommit(state, master, seq, entryEpoch);
  }
}
