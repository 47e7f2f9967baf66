/** The last known health of the cluster, and the per-node message states derived from it. */

/** @import { Health, HealthBody, SecondaryHealth, WriteConcern } from './responses.d.ts' */
import { isMember, servingUrl, toBrowserUrl } from './setup.js';

/**
 * The state of a message on one node. `uncommitted`: visible but not yet committed. `stale`: visible
 * when the node, now unreachable, was last seen. `unknown`: no node reports on it.
 * @typedef {'visible' | 'uncommitted' | 'buffered' | 'sent' | 'absent' | 'stale' | 'unknown'} MessageState
 */

/**
 * Replication progress of one node: the last seq in each state. Each field is at least the previous
 * one.
 * @typedef {object} Progress
 * @property {number} visible
 * @property {number} overtaken messages up to here are in flight, while later ones are already
 *   buffered
 * @property {number} buffered
 * @property {number} sent
 * @property {boolean} [isLowerBound] whether the node may have more messages than were reported
 */

/** @type {Health | null} */
export let health = null;
/** When `health` was received, by `performance.now()`. */
let healthAt = 0;
/** When the endpoint last sent anything, by `performance.now()`. */
export let aliveAt = 0;
/** Whether the health stream, or polling, is working. */
export let isConnected = false;
/** @type {(() => void)[]} */
const clusterListeners = [];
/**
 * The last seq that each secondary had received when its heartbeat last changed `held` (its number
 * of buffered entries).
 * @type {Map<string, number>}
 */
const bufferedEnds = new Map();
/** The secondaries with the `reorder` fault enabled. @type {Set<string>} */
export const reorderingNodes = new Set();
/**
 * The quorum and the cluster size as last reported; null if they never were. The secondary of a
 * fixed master reports neither.
 * @type {Health['quorum'] | null}
 */
export let knownQuorum = null;

/**
 * The last known state of a node, shown while the endpoint reports nothing about it.
 * @typedef {{url: string, progress: Progress, lastSeenAt: number | null, isDown: boolean}} NodeSnapshot
 */

/** @type {Map<string, NodeSnapshot>} */
const knownNodes = new Map();

/**
 * A change of master as observed by this tab: the time without a master, and the log length under
 * the old master and under the new one.
 * @typedef
 *   {{from: string, to: string, at: number, gapMs: number, lengthBefore: number, length: number}}
 *   Failover
 */

/** @type {Failover | null} */
export let failover = null;
/** The last known master, and the log length at that time. */
let lastMaster = { id: '', length: 0 };
/** The master of each epoch that this tab has observed. @type {Map<number, string>} */
export const mastersByEpoch = new Map();
/**
 * Since when no master is known, by `performance.now()`; null if one is known. @type
 * {number | null}
 */
let masterlessSince = null;
/**
 * The epoch of an elected master that was last seen partitioned. The other members still report it
 * until their election timeout ends.
 * @type {number | null}
 */
let partitionedEpoch = null;

/** Calls the listener after each health update and on disconnect. @param {() => void} listener */
export function onCluster(listener) {
  clusterListeners.push(listener);
}

/**
 * Fills in the fields that the node omits. If `role` is missing it is inferred: only a master
 * reports `secondaries`.
 * @param {HealthBody} body @returns {Health}
 */
export function withDefaults(body) {
  const { master = null, members = [], waiting = 0, secondaries = [], readers = [] } = body;
  const { role = body.secondaries === undefined ? 'secondary' : 'master' } = body;
  const nodes = Math.max(1, members.length);
  const { quorum = { required: Math.floor(nodes / 2) + 1, available: 0, nodes } } = body;
  return { ...body, role, master, members, quorum, waiting, secondaries, readers };
}

/** All nodes that the master replicates to. @param {Health} now */
export function listPeers({ secondaries, readers }) {
  return [...secondaries, ...readers];
}

/**
 * Applies a health report and notifies the listeners.
 * @param {HealthBody} body @param {string} [from] the URL of the reporting node
 */
export function applyHealth(body, from = '') {
  const next = withDefaults(body);
  const known = health === null ? [] : listPeers(health);
  // A different master has different secondaries, and the recorded buffer positions no longer
  // apply.
  if (next.role !== health?.role || next.nodeId !== health.nodeId) bufferedEnds.clear();
  if (body.quorum !== undefined || next.members.length > 0) knownQuorum = next.quorum;
  else if (knownQuorum !== null) next.quorum = { ...knownQuorum, available: 0 };
  for (const secondary of listPeers(next)) {
    const before = known.find(({ id }) => id === secondary.id);
    if (before !== undefined && before.held === secondary.held) continue;
    bufferedEnds.set(secondary.id, secondary.length + (secondary.held ?? 0));
  }
  if (hasElections() && health !== null && next.epoch !== health.epoch)
    forgetUncommitted(health.committed);
  health = next;
  healthAt = performance.now();
  aliveAt = healthAt;
  isConnected = true;
  updateKnownNodes(next, from);
  trackMaster(next);
  for (const listener of clusterListeners) listener();
}

/** A new master may reuse the seqs of uncommitted messages. @param {number} committed */
function forgetUncommitted(committed) {
  const progress = { ...localProgress({ length: committed }), isLowerBound: true };
  for (const node of knownNodes.values())
    if (node.progress.visible > committed) node.progress = progress;
}

/** @param {Health} current @param {string} from */
function updateKnownNodes(current, from) {
  const { nodeId, members, role } = current;
  const peers = listPeers(current);
  const reported = new Set([nodeId, ...members.map(({ id }) => id), ...peers.map(({ id }) => id)]);
  // Only the master reports every node.
  if (role === 'master')
    for (const id of knownNodes.keys()) if (!reported.has(id)) knownNodes.delete(id);
  const none = { visible: 0, overtaken: 0, buffered: 0, sent: 0 };
  for (const { id, url } of members) {
    knownNodes.set(id, {
      progress: none,
      lastSeenAt: null,
      isDown: false,
      ...knownNodes.get(id),
      url: toBrowserUrl(url),
    });
  }
  const url = knownNodes.get(nodeId)?.url || from;
  // A master may list a secondary under another name than its NODE_ID.
  if (!knownNodes.has(nodeId) && from !== servingUrl)
    for (const [id, node] of knownNodes)
      if (node.url === from && from !== '') knownNodes.delete(id);
  knownNodes.set(nodeId, {
    url,
    progress: localProgress(current),
    lastSeenAt: healthAt,
    isDown: false,
  });
  for (const peer of peers) {
    const isDown = peer.status === 'Unhealthy';
    const address = /^https?:/.test(peer.url) ? toBrowserUrl(peer.url) : '';
    const before = knownNodes.get(peer.id);
    // A master has no data on a node that has never responded to it, so keep the last snapshot.
    // A new master also reports length 0 until the first ack, even for a node that has lost nothing.
    const isBeforeAck = peer.length === 0 && peer.complete && (before?.progress.visible ?? 0) > 0;
    const isKnown = (peer.lastSeenMsAgo !== null && !isBeforeAck) || !before;
    const last = isKnown ? { progress: toProgress(peer), lastSeenAt: lastSeenTime(peer) } : before;
    knownNodes.set(peer.id, { ...last, url: address, isDown });
  }
}

/** @param {Health} now */
function trackMaster({ role, nodeId, master, length, epoch }) {
  const id = role === 'master' ? nodeId : (master?.id ?? '');
  const at = performance.now();
  if (role === 'master') partitionedEpoch = isPartitionedMember() ? epoch : null;
  if (id === '' || (master?.epoch ?? epoch) === partitionedEpoch) {
    masterlessSince ??= at;
    return;
  }
  if (lastMaster.id !== '' && lastMaster.id !== id) {
    const gapMs = masterlessSince === null ? 0 : at - masterlessSince;
    failover = { from: lastMaster.id, to: id, at, gapMs, lengthBefore: lastMaster.length, length };
  }
  mastersByEpoch.set(master?.epoch ?? epoch, id);
  lastMaster = { id, length: Math.max(length, lastMaster.id === id ? lastMaster.length : 0) };
  masterlessSince = null;
}

/**
 * A node as displayed. `peer` is the master's report on it, if any. The status is `unknown` if
 * there is no current report.
 * @typedef {object} NodeView
 * @property {string} id
 * @property {string} url
 * @property {Health['role']} role
 * @property {SecondaryHealth['status'] | 'unknown'} status
 * @property {Progress} progress
 * @property {boolean} isUnreachable if true, the last known state of its log is shown
 * @property {number | null} lastSeenAt when it was last seen
 * @property {SecondaryHealth | null} peer
 */

/**
 * All known nodes. Members come first, in membership order, so that columns stay in place when the
 * master changes.
 * @returns {NodeView[]}
 */
export function nodeViews() {
  if (health === null) return [];
  const { nodeId, role, members, master, readers } = health;
  // The secondary of a fixed master does not report its master.
  const masterId = hasElections() ? master?.id : lastMaster.id;
  const peers = new Map(listPeers(health).map((peer) => [peer.id, peer]));
  const ids = new Set([...members.map(({ id }) => id), ...knownNodes.keys()]);
  return [...ids].map((id) => {
    const { url, progress, lastSeenAt, isDown } = /** @type {NodeSnapshot} */ (knownNodes.get(id));
    const peer = peers.get(id) ?? null;
    const isEndpoint = id === nodeId;
    const roleOfPeer = readers.some((reader) => reader.id === id) ? 'reader' : 'secondary';
    const roleNow = id === masterId ? 'master' : roleOfPeer;
    const fallbackStatus = isDown ? 'Unhealthy' : 'unknown';
    const reportedStatus = isEndpoint ? 'Healthy' : (peer?.status ?? fallbackStatus);
    const status = isConnected ? reportedStatus : fallbackStatus;
    const isUnreachable = status === 'Unhealthy' || status === 'unknown';
    // A node that was seen to go down has received nothing since.
    const isUnreported = !isEndpoint && (peer === null || peer.lastSeenMsAgo === null);
    const isLowerBound = lastSeenAt === null || status === 'unknown' || (isUnreported && !isDown);
    return {
      id,
      url,
      role: isEndpoint ? role : roleNow,
      status,
      progress: { isLowerBound, ...progress },
      isUnreachable,
      lastSeenAt,
      peer,
    };
  });
}

/** Records a keep-alive from the endpoint. */
export function markAlive() {
  aliveAt = performance.now();
}

export function markDisconnected() {
  isConnected = false;
  const endpoint = knownNodes.get(health?.nodeId ?? '');
  if (endpoint !== undefined) Object.assign(endpoint, { lastSeenAt: aliveAt, isDown: true });
  if (isMaster()) masterlessSince ??= performance.now();
  for (const listener of clusterListeners) listener();
}

/** The age of `health`, in ms. */
export function healthAgeMs() {
  return performance.now() - healthAt;
}

/** Whether the cluster elects its master. */
export function hasElections() {
  return isMember || (health !== null && health.members.length > 0);
}

/** Whether the endpoint is a member that an injected partition separates from the next master. */
export function isPartitionedMember() {
  return hasElections() && health?.partitionedUntil !== undefined;
}

/** Whether the endpoint is the master, according to its last report. */
export function isMaster() {
  return health?.role === 'master';
}

/** Whether the endpoint is a master that accepts appends, according to its last report. */
export function isWritable() {
  return isReadyMaster() && !health?.logFull && !health?.diskFull;
}

/** A master with a full log or disk is still ready: it serves the consumers that may hold its log. */
function isReadyMaster() {
  const isReady = health?.status === 'ok' || health?.status === 'degraded';
  return isConnected && isMaster() && isReady && health?.fenced === undefined;
}

/**
 * Whether `health.length` is the length of the cluster's log, so that lags can be derived from it.
 * Only a master that has recovered knows that length.
 */
export function isLengthKnown() {
  return isMaster() && health?.status !== 'recovering' && health?.fenced === undefined;
}

/** Whether the endpoint handles appends, as the master or by forwarding them. */
export function mayAppend() {
  return isConnected && (isMaster() || hasElections());
}

/** Whether the endpoint is a ready master, or forwards requests to an elected master. */
export function reachesMaster() {
  if (isMaster()) return isReadyMaster();
  return isConnected && hasElections() && Boolean(health?.master);
}

/** The seq of the first retained message. */
export function logStart() {
  return health?.start ?? 1;
}

/** The progress of the endpoint itself. @param {Pick<Health, 'length' | 'held'>} now @returns {Progress} */
export function localProgress({ length, held = 0 }) {
  return { visible: length, overtaken: length, buffered: length, sent: length + held };
}

/** @param {SecondaryHealth} secondary @returns {Progress} */
export function toProgress(secondary) {
  const { id, length, sent } = secondary;
  const isReordering = reorderingNodes.has(id) && sent > length;
  // All later messages wait for the first missing one.
  const overtaken = isReordering ? length + 1 : length;
  // `held` also counts entries that wait for a delay or an fsync, so by itself it shows no gap.
  const hasGap = isReordering && Boolean(secondary.held);
  const buffered = hasGap ? Math.min(bufferedEnds.get(id) ?? length, sent) : length;
  return {
    visible: length,
    overtaken,
    buffered: Math.max(overtaken, buffered),
    sent: Math.max(length, sent),
  };
}

/**
 * When the secondary was last seen, by `performance.now()`; null if never.
 * @param {SecondaryHealth} secondary
 */
function lastSeenTime({ status, lastSeenMsAgo }) {
  if (lastSeenMsAgo === null) return null;
  // The master sends no event for a heartbeat that succeeds in time.
  return status === 'Healthy' ? aliveAt : healthAt - lastSeenMsAgo;
}

/**
 * The state of a message on a node.
 * @param {Progress} progress @param {number} seq @param {boolean} isUnreachable @returns {MessageState}
 */
export function messageState(progress, seq, isUnreachable) {
  if (progress.isLowerBound && seq > progress.visible) return 'unknown';
  if (isUnreachable) return seq <= progress.visible ? 'stale' : 'absent';
  if (seq <= progress.visible)
    return hasElections() && seq > (health?.committed ?? seq) ? 'uncommitted' : 'visible';
  if (seq <= progress.overtaken) return 'sent';
  if (seq <= progress.buffered) return 'buffered';
  return seq <= progress.sent ? 'sent' : 'absent';
}

/** @type {Record<MessageState, string>} */
export const STATE_LABELS = {
  visible: 'visible',
  uncommitted: 'visible, not committed',
  buffered: 'buffered',
  sent: 'in flight',
  absent: 'missing',
  stale: 'visible when last seen',
  unknown: 'unknown',
};

/** Resolves a write concern to a number of nodes. @param {WriteConcern} w */
export function nodesFor(w) {
  const nodes = health?.quorum.nodes ?? 1;
  if (w === 'all') return nodes;
  return w === 'majority' ? Math.floor(nodes / 2) + 1 : w;
}

/**
 * Splits the nodes that count toward `w` by whether they have acknowledged `seq`. @param {number}
 * seq
 */
export function acksFor(seq) {
  if (health === null) return { acked: [], pending: [] };
  const acked = health.secondaries.filter(({ length }) => length >= seq);
  const behind = health.secondaries.filter(({ length }) => length < seq);
  return {
    acked: [health.nodeId, ...acked.map(({ id }) => id)],
    pending: behind.map(({ id }) => id),
  };
}

/**
 * The largest write concern for which any client waits at this seq; 0 if the master reports none.
 * @param {number} seq
 */
export function blockedW(seq) {
  const ranges = isConnected ? (health?.blocked ?? []) : [];
  return Math.max(
    0,
    ...ranges.filter(({ from, to }) => from <= seq && seq <= to).map(({ w }) => w),
  );
}
