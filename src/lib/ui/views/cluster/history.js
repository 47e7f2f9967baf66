/**
 * The list of cluster events since the tab was opened, newest first. Each line is written for a
 * newcomer: what happened, to which node, and the consequence.
 */

/** @import { Health, SecondaryHealth } from '../../data/responses.d.ts' */
import {
  failover,
  hasElections,
  health,
  isConnected,
  isLengthKnown,
  isMaster,
  nodeViews,
} from '../../data/cluster.js';
import { mayElectMaster, nodeState, quorumState, writeState } from '../../data/cluster-state.js';
import { announce, byId, element } from '../dom.js';
import { clock } from '../format.js';
import { clusterStatus, failoverText } from './cluster-status.js';

const EVENTS_MAX = 50;

/** Adds an event and announces it to screen readers. @param {string} text */
function addEvent(text) {
  const time = element('time', 'muted', clock.format(new Date()));
  const list = byId('history');
  list.prepend(element('li', '', time, ' ', text));
  while (list.children.length > EVENTS_MAX) list.lastChild?.remove();
  announce(text);
}

/**
 * The state last reported. `statuses` and `readers` come from the master; `readers` is null if the
 * endpoint is not the master.
 * @typedef {ReturnType<typeof takeSnapshot>} ClusterSnapshot
 */

/** @type {ClusterSnapshot | null} */
let lastSnapshot = null;

/** The nodes that were last known to be taken down. @type {Set<string>} */
const takenDownIds = new Set();

/**
 * @param {Health} now @param {Map<string, string>} statuses
 * @param {boolean} wasBlocked whether writes were last known to be unavailable
 */
function takeSnapshot({ nodeId, members, readers }, statuses, wasBlocked) {
  const writes = writeState();
  return {
    nodeId,
    isConnected,
    statuses,
    failover,
    mode: clusterStatus().mode,
    isBlocked: writes === 'unknown' ? wasBlocked : writes === 'unavailable',
    isElecting: mayElectMaster(),
    members: members.map(({ id }) => id),
    readers: isMaster() ? readers.map(({ id }) => id) : null,
  };
}

/** Adds an event for each change since the last call. */
export function reportChanges() {
  if (health === null) return;
  const before = lastSnapshot;
  if (before !== null && !isConnected) {
    // Keep the rest of the snapshot, to compare it with the first report after reconnecting.
    if (before.isConnected) addEvent(disconnectText(health));
    before.isConnected = false;
    return;
  }
  const { nodeId, secondaries, readers } = health;
  // A read replica that has just joined is not Healthy yet, which is not worth an event.
  const watched = readers.filter(({ id, status }) => {
    return status === 'Healthy' || before === null || before.statuses.has(id);
  });
  // To a partitioned node, all others seem to be down.
  const peers = health.partitionedUntil ? [] : [...secondaries, ...watched];
  // Only the master reports the status of other nodes.
  const statuses = new Map(isMaster() ? [] : before?.statuses);
  for (const { id, status } of peers) statuses.set(id, status);
  lastSnapshot = takeSnapshot(health, statuses, before?.isBlocked ?? false);
  if (before === null) return addEvent('Monitoring started.');
  const hasSwitched = before.nodeId !== nodeId;
  // A secondary's web UI also switches to the master at load, when no connection was lost.
  const wasUnreachable = !before.isConnected || (hasSwitched && before.isBlocked);
  if (hasSwitched && !hasElections() && !isMaster())
    addEvent(`Switched to node ${nodeId}, which has a replica of the log.`);
  else if (wasUnreachable && !(hasSwitched && hasElections()))
    addEvent(`Reconnected to node ${nodeId}.`);
  reportPartitions();
  reportMembership(before, lastSnapshot, health);
  for (const peer of peers) {
    const last = before.statuses.get(peer.id);
    if (last !== undefined && last !== peer.status) addEvent(statusChangeText(peer));
  }
  if (hasElections()) reportMasterChange(before, lastSnapshot);
  else reportWritability(before, lastSnapshot, health);
  if (before.isBlocked && !lastSnapshot.isBlocked) addEvent('Writes are available again.');
  const { mode } = lastSnapshot;
  if (mode !== before.mode && (mode === 'full' || mode === 'replica-full'))
    addEvent(`${clusterStatus().summary}.`);
}

/** Reports the start and the end of each partition, whether a click in this tab caused it or not. */
function reportPartitions() {
  for (const node of nodeViews()) {
    const { id } = node;
    const state = nodeState(node);
    if (state === 'taken-down' && !takenDownIds.has(id)) {
      takenDownIds.add(id);
      addEvent(`Node ${id} is taken down: it exchanges nothing with other nodes.`);
    }
    if (state === 'up' && takenDownIds.delete(id))
      addEvent(`Node ${id} is brought back: its partition has ended.`);
    if (state === 'stopped') takenDownIds.delete(id);
  }
}

/**
 * Reports members and read replicas that were added or removed.
 * @param {ClusterSnapshot} before @param {ClusterSnapshot} now @param {Health} health
 */
function reportMembership(before, { members, readers }, { quorum }) {
  const majority = `The quorum is ${quorum.required} of ${quorum.nodes}.`;
  for (const id of without(members, before.members))
    addEvent(`Node ${id} is now a member. ${majority}`);
  for (const id of without(before.members, members)) {
    addEvent(`Node ${id} is no longer a member and can be stopped. ${majority}`);
  }
  if (readers === null || before.readers === null) return;
  for (const id of without(readers, [...before.readers, ...before.members])) {
    addEvent(`Node ${id} joined as a read replica. It does not count toward w or the quorum.`);
  }
  for (const id of without(before.readers, [...readers, ...members])) {
    addEvent(`Read replica ${id} was down for too long and has been removed.`);
  }
}

/** @param {string[]} ids @param {string[]} others */
function without(ids, others) {
  return ids.filter((id) => !others.includes(id));
}

/** @param {Health} last */
function disconnectText({ nodeId, role, members }) {
  const isReplaced = hasElections() && members.length > 1;
  const consequence = isReplaced
    ? 'The other members will elect a new master.'
    : 'Writes are unavailable until it is back.';
  return `Lost the connection to node ${nodeId}.${role === 'master' ? ` ${consequence}` : ''}`;
}

/** @param {SecondaryHealth} secondary */
function statusChangeText({ id, status, lag }) {
  if (status === 'Suspected')
    return `Node ${id} missed a heartbeat: Suspected. It is slow or down.`;
  if (status === 'Unhealthy') {
    return `Node ${id} is down: Unhealthy. It will catch up when it is back.`;
  }
  if (!isLengthKnown()) return `Node ${id} is up.`;
  return `Node ${id} is up and ${lag === 0 ? 'in sync' : 'catching up'}.`;
}

/** Reports a failover, or the loss of the master. @param {ClusterSnapshot} before @param {ClusterSnapshot} now */
function reportMasterChange(before, { failover, isElecting, mode }) {
  if (failover !== null && failover !== before.failover) addEvent(failoverText(failover));
  const election = quorumState() === 'reached' ? 'is in progress' : 'needs a majority';
  if (isElecting && !before.isElecting) addEvent(`No master: an election ${election}.`);
  if (mode === 'read-only' && before.mode !== mode)
    addEvent('Writes are unavailable: there is no majority. Reads still work.');
}

/**
 * Reports why a fixed master's writes have become unavailable.
 * @param {ClusterSnapshot} before @param {ClusterSnapshot} now @param {Health} health
 */
function reportWritability(before, { mode, nodeId }, { quorum }) {
  if (mode === before.mode) return;
  const up = `${quorum.available} ${quorum.available === 1 ? 'is' : 'are'}`;
  // Only the master knows how many nodes are up.
  const cause = isMaster()
    ? `the quorum is ${quorum.required} of ${quorum.nodes} nodes, and ${up} up`
    : 'the master is unreachable';
  const reason = {
    'read-only': `Writes are unavailable: ${cause}. Reads still work.`,
    stale: `Node ${nodeId} is stale: its data may be out of date.`,
    recovering: `Node ${nodeId} has started and is recovering the log from the other nodes. Writes are unavailable until it finishes.`,
    fenced: `Node ${nodeId} was replaced by a newer master. Send appends there.`,
  }[String(mode)];
  if (reason !== undefined) addEvent(reason);
}
