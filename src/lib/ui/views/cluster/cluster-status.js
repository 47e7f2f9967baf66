/** The cluster status line: what the cluster can do now, and why. */

/** @import { Health } from '../../data/responses.d.ts' */
/** @import { Failover } from '../../data/cluster.js' */
import { appendListeners, waitingAppendCount } from '../../data/appends.js';
import {
  failover,
  hasElections,
  health,
  isConnected,
  isMaster,
  knownQuorum,
  listPeers,
  logStart,
  nodeViews,
  onCluster,
} from '../../data/cluster.js';
import {
  isLosingQuorum,
  listVoters,
  mayElectMaster,
  nodeState,
  quorumState,
} from '../../data/cluster-state.js';
import { isTakenDown } from '../../data/faults.js';
import { isServedBySecondary, masterUrl } from '../../data/setup.js';
import { byId, element, setData, setText } from '../dom.js';
import { counted, duration, explainError, formatLength, listed, number } from '../format.js';
import { explainFullMaster } from './storage-status.js';

const MODE_ICONS = {
  ok: '✓',
  degraded: '!',
  'read-only': '✕',
  full: '✕',
  'replica-full': '!',
  recovering: '↻',
  fenced: '⊘',
  'no-contact': '?',
  secondary: '↓',
  stale: '!',
  'no-master': '↻',
};
/** How long a failover is shown beside the status, in ms. */
const FAILOVER_NOTICE_MS = 60_000;

/** @typedef {keyof typeof MODE_ICONS} Mode */
/** @typedef {{mode: Mode, summary: string, detail: string}} ClusterStatus */

/** Describes a failover. @param {Failover} failover */
export function failoverText({ from, to, gapMs, length, lengthBefore }) {
  const after = gapMs === 0 ? '' : ` after ${duration(gapMs)} without a master`;
  // The lengths show only the net change: a failover may also have lost appends.
  const growth = length - lengthBefore;
  const meanwhile = growth > 0 ? ` Meanwhile the log grew by ${counted(growth, 'message')}.` : '';
  return `Failover from ${from} to ${to}${after}.${meanwhile}`;
}

/**
 * Such as `Nodes s1 and s2 are down`; empty if there are no nodes.
 * @param {string[]} ids @param {string} adjective
 */
function describeNodes(ids, adjective) {
  if (ids.length === 0) return '';
  return `${ids.length === 1 ? `Node ${ids[0]} is` : `Nodes ${listed(ids)} are`} ${adjective}`;
}

/** The secondaries that are down or slow. The master notices an outage only after some heartbeats. */
function listAilingSecondaries() {
  const ids = { down: /** @type {string[]} */ ([]), slow: /** @type {string[]} */ ([]) };
  for (const node of nodeViews()) {
    if (node.peer === null || node.role === 'reader') continue;
    const isDown = ['taken-down', 'stopped'].includes(nodeState(node));
    if (isDown || node.status === 'Unhealthy') ids.down.push(node.id);
    else if (node.status === 'Suspected') ids.slow.push(node.id);
  }
  return ids;
}

/** @param {string} id @returns {ClusterStatus} */
function takenDownMasterStatus(id) {
  const detail = 'The other members get no heartbeats, and will elect a new master.';
  return { mode: 'no-master', summary: `The master, ${id}, is taken down`, detail };
}

/** @returns {ClusterStatus} */
function disconnectedStatus() {
  const mode = 'no-contact';
  if (health === null)
    return { mode, summary: 'Not connected', detail: 'The node has not responded yet.' };
  const { nodeId } = health;
  const others = nodeViews().filter(({ id, url }) => id !== nodeId && url !== '');
  const trying = others.length === 0 ? '' : ` Trying ${listed(others.map(({ id }) => id))}.`;
  const detail = `${isMaster() ? 'It was the master.' : ''}${trying} Showing the last known state.`;
  return { mode, summary: `Node ${nodeId} is unreachable`, detail: detail.trim() };
}

/** The status while the endpoint is not the master. @param {Health} now @returns {ClusterStatus} */
function nonMasterStatus({ role, master, members, quorum, reason, nodeId, logId, stale }) {
  const isReader = role === 'reader';
  const stopped = listVoters('stopped');
  const summary = `Node ${nodeId} is a ${isReader ? 'read replica' : 'secondary'}`;
  const caveat =
    stale === undefined ? '' : ` Its data may be out of date: ${explainError(stale.reason)}.`;
  /** @type {ClusterStatus} */
  const staleStatus = {
    mode: 'stale',
    summary: `Node ${nodeId} is stale`,
    detail: `${summary}.${caveat}`,
  };
  if (!hasElections()) {
    if (logId === null) {
      const hint = isReader
        ? 'It keeps trying to join until a master responds'
        : 'List it in the SECONDARIES of a master';
      const detail = `No master has replicated to it yet. ${hint}.${isReader ? caveat : ''}`;
      return { mode: 'no-master', summary: `Node ${nodeId} is waiting for a master`, detail };
    }
    if (stopped.length > 0) {
      const down = describeNodes(stopped, 'unreachable');
      const detail = `Switched to node ${nodeId}, which has a replica of the log.${caveat}`;
      return { mode: 'read-only', summary: `${down} · writes unavailable`, detail };
    }
    if (stale !== undefined) return staleStatus;
    const where =
      masterUrl === '' ? ' (for a link, set MASTER_URL to its address in this browser)' : '';
    const detail = `It replicates the master's log. Send appends to the master${where}.`;
    return { mode: 'secondary', summary, detail };
  }
  const takenDown = listVoters('taken-down');
  const outages = [
    takenDown.length === 0 ? '' : `Taken down: ${listed(takenDown)}. `,
    stopped.length === 0 ? '' : `${describeNodes(stopped, 'unreachable')}. `,
  ].join('');
  const needs = `An election needs ${quorum.required} of ${counted(members.length, 'member')}.`;
  if (quorumState() === 'lost') {
    const detail = `${outages}${needs} There is no majority. Reads still work.`;
    return { mode: 'read-only', summary: 'No quorum · writes unavailable', detail };
  }
  if (mayElectMaster()) {
    const election = quorumState() === 'reached' ? 'An election is in progress.' : needs;
    const last = reason === undefined || isReader ? '' : ` ${nodeId}: ${explainError(reason)}.`;
    const behind = stale === undefined ? '' : ` The data of node ${nodeId} may be out of date.`;
    const detail = `${outages}${election} Appends wait for the new master.${last}${behind}`;
    return { mode: 'no-master', summary: 'No master', detail };
  }
  if (master === null) {
    const detail = 'It exchanges nothing with other nodes, so it does not know the master.';
    return { mode: 'no-master', summary: `Node ${nodeId} is taken down`, detail };
  }
  if (isTakenDown(master.id)) return takenDownMasterStatus(master.id);
  if (stale !== undefined) return staleStatus;
  const detail = `Node ${master.id} is the master. Node ${nodeId} forwards appends to it.`;
  return { mode: 'secondary', summary, detail };
}

/** The status of a master, apart from its storage. @param {Health} now @returns {ClusterStatus} */
function masterStatus(now) {
  const { quorum, fenced, nodeId, reason } = now;
  const are = `${number(quorum.available)} ${quorum.available === 1 ? 'is' : 'are'}`;
  const quorumText = `The quorum is ${number(quorum.required)} of ${counted(quorum.nodes, 'node')}, and ${are} up.`;
  // To a partitioned master, all other nodes seem to be down.
  const isPartitioned = isTakenDown(nodeId);
  const ailing = listAilingSecondaries();
  const down = isPartitioned ? `Node ${nodeId} is taken down` : describeNodes(ailing.down, 'down');
  if (fenced !== undefined) {
    const by = fenced.byEpoch === null ? '' : ` in epoch ${fenced.byEpoch}`;
    const detail = `A newer master was started${by}. Node ${nodeId} rejects all writes.`;
    return { mode: 'fenced', summary: `Node ${nodeId} is no longer the master`, detail };
  }
  if (isLosingQuorum()) {
    if (hasElections() && quorumState() !== 'lost') return takenDownMasterStatus(nodeId);
    const detail = 'The master will reject appends as soon as its heartbeats have failed.';
    return { mode: 'degraded', summary: `${down} · losing the quorum`, detail };
  }
  switch (now.status === 'ok' && down !== '' ? 'degraded' : now.status) {
    case 'ok': {
      const peers = listPeers(now).map(({ id }) => id);
      const name = nodeId === 'master' ? 'the master' : `the master, ${nodeId}`;
      const detail =
        peers.length === 0
          ? `Node ${nodeId} is a standalone master: it has no secondaries.`
          : `Appends go to ${name}, which replicates them to ${listed(peers)}.`;
      const summary =
        quorum.nodes === 1 ? 'The node is up' : `All ${number(quorum.nodes)} nodes are up`;
      return { mode: 'ok', summary, detail };
    }
    case 'degraded': {
      const late = isPartitioned ? '' : describeNodes(ailing.slow, 'slow');
      const summary = `${down}${down && late && ' · '}${late} · writes available`;
      // The master still counts a node that has only just gone down.
      const isCounted = quorum.available + ailing.down.length > quorum.nodes;
      const detail = `${isCounted ? '' : `${quorumText} `}Nodes catch up when they return.`;
      return { mode: 'degraded', summary, detail };
    }
    case 'recovering': {
      const waits = reason === undefined ? '' : ` Blocked: ${explainError(reason)}.`;
      const detail = `It recovers the log from the other nodes before it accepts appends.${waits}`;
      return { mode: 'recovering', summary: `Node ${nodeId} is recovering`, detail };
    }
    case 'read-only': {
      const detail = `${quorumText} Reads still work.`;
      return { mode: 'read-only', summary: `${down || 'No quorum'} · writes unavailable`, detail };
    }
  }
}

/** The replicas that cannot store messages, as far as the endpoint knows. @param {Health} now */
function listFullReplicas(now) {
  if (!isMaster()) return now.diskFull ? [now.nodeId] : [];
  // A replica has no size limit, so this problem type means a full disk.
  return listPeers(now)
    .filter(({ status, lastError }) => status !== 'Unhealthy' && lastError?.includes('log-full'))
    .map(({ id }) => id);
}

/** Null unless a log or a disk is full. @param {Health} now @returns {ClusterStatus | null} */
function fullStatus(now) {
  if (isMaster() && (now.diskFull || now.logFull)) {
    const summary = `The ${now.diskFull ? 'disk' : 'log'} is full · writes unavailable`;
    return { mode: 'full', summary, detail: explainFullMaster(now) };
  }
  const ids = listFullReplicas(now);
  if (ids.length === 0) return null;
  const detail = `Replication to ${listed(ids)} has stopped, and appends that depend on it wait. Free disk space, or trim the log if it has only jobs.`;
  return { mode: 'replica-full', summary: `The disk is full on ${listed(ids)}`, detail };
}

/** @returns {ClusterStatus} */
export function clusterStatus() {
  if (health === null || !isConnected) return disconnectedStatus();
  const status = isMaster() ? masterStatus(health) : nonMasterStatus(health);
  const full = fullStatus(health);
  if (full === null) return status;
  // Room alone would not end any other mode, so that mode stays the headline.
  if (!['ok', 'degraded', 'secondary'].includes(status.mode))
    return { ...status, detail: `${status.detail} ${full.detail}` };
  const down = describeNodes(listAilingSecondaries().down, 'down.');
  return { ...full, detail: `${full.detail} ${down}`.trim() };
}

/** @param {Health} now */
function lengthText({ logId, role, status, length }) {
  const isUnknown = logId === null || (role === 'master' && status === 'recovering');
  return isUnknown ? 'length unknown' : formatLength(length, logStart());
}

export function startClusterStatus() {
  if (isServedBySecondary && masterUrl !== '') {
    const link = element('a', { href: `${masterUrl}/` }, 'Open the web UI of the master');
    byId('mode-why').append(' ', link);
  }
  onCluster(showClusterStatus);
  // The status counts the waiting appends of this tab.
  appendListeners.push(showClusterStatus);
}

export function showClusterStatus() {
  const { mode, summary, detail } = clusterStatus();
  setData(byId('mode'), 'mode', mode);
  setText(byId('mode-sign'), MODE_ICONS[mode]);
  setText(byId('mode-word'), summary);
  const isRecent =
    performance.now() - (failover?.at ?? Number.NEGATIVE_INFINITY) < FAILOVER_NOTICE_MS;
  const isRoutine = mode === 'ok' || mode === 'degraded';
  const notice = failover !== null && isRecent && isRoutine ? failoverText(failover) : '';
  setText(/** @type {Node} */ (byId('mode-why').firstChild), notice || detail);
  setData(byId('mode-why'), 'news', String(notice !== ''));
  setData(document.body, 'contact', isConnected ? 'live' : 'none');
  document.title = `${summary} – replicated log`;
  if (health === null) return;
  const { length, epoch, waiting, committed } = health;
  const facts = [lengthText(health)];
  if (hasElections() && committed < length) facts.push(`${number(committed)} committed`);
  facts.push(knownQuorum ? `quorum size ${knownQuorum.required}` : 'quorum unknown');
  if (epoch > 0) facts.push(`epoch ${number(epoch)}`);
  const waits = isMaster() && isConnected ? waiting + waitingAppendCount() : 0;
  if (waits > 0) facts.push(`${counted(waits, 'client')} waiting`);
  facts.push(isConnected ? `live from ${health.nodeId}` : 'disconnected');
  setText(byId('facts'), facts.join(' · '));
}
