/** The last known health of the cluster, and the per-node message states derived from it. */

/** @import { Health, HealthBody, SecondaryHealth, WriteConcern } from './answers.d.ts' */
import { addressHere, isMember } from './setup.js';

/**
 * The state of a message on one node. `uncommitted`: visible but not yet committed. `stale`: visible
 * when the node, now unreachable, was last seen.
 * @typedef {'visible' | 'uncommitted' | 'buffered' | 'sent' | 'absent' | 'stale'} ShownState
 */

/**
 * Replication progress of one node: the last seq in each state. Each field is at least the previous
 * one.
 * @typedef {object} Ends
 * @property {number} visible
 * @property {number} overtaken messages up to here are in flight, while later ones are already
 *   buffered
 * @property {number} buffered
 * @property {number} sent
 */

/** @type {Health | null} */
export let health = null;
/** When `health` was received, by `performance.now()`. */
let healthAt = 0;
/** When the endpoint last sent anything, by `performance.now()`. */
export let aliveAt = 0;
/** Whether the health stream, or polling, is working. */
export let hasContact = false;
/** @type {(() => void)[]} */
const clusterListeners = [];
/**
 * The last seq that each secondary had received when its heartbeat last changed `held` (its number
 * of buffered entries).
 * @type {Map<string, number>}
 */
const bufferedEnds = new Map();
/** The secondaries with the `reorder` fault enabled. @type {Set<string>} */
export const disordered = new Set();

/**
 * The last known state of a node, shown while the endpoint reports nothing about it.
 * @typedef {{url: string, ends: Ends, at: number | null, isGone: boolean}} Known
 */

/** @type {Map<string, Known>} */
const knownNodes = new Map();

/**
 * A change of master as observed by this tab: the time without a master, and the log length under
 * the old master and under the new one.
 * @typedef
 *   {{from: string, to: string, at: number, gapMs: number, lengthBefore: number, length: number}}
 *   Takeover
 */

/** @type {Takeover | null} */
export let takeover = null;
/** The last known master, and the log length at that time. */
let lastMaster = { id: '', length: 0 };
/** The master of each epoch that this tab has observed. @type {Map<number, string>} */
export const mastersByEpoch = new Map();
/**
 * Since when no master is known, by `performance.now()`; null if one is known. @type
 * {number | null}
 */
let masterlessSince = null;

/** Calls the listener after each health update and on disconnect. @param {() => void} listener */
export function onCluster(listener) {
  clusterListeners.push(listener);
}

/**
 * Fills in the fields that the node omits. If `role` is missing it is inferred: only a master
 * reports `secondaries`.
 * @param {HealthBody} body @returns {Health}
 */
export function filledIn(body) {
  const { master = null, members = [], waiting = 0, secondaries = [], readers = [] } = body;
  const { role = body.secondaries === undefined ? 'secondary' : 'master' } = body;
  const nodes = Math.max(1, members.length);
  const { quorum = { required: Math.floor(nodes / 2) + 1, available: 0, nodes } } = body;
  return { ...body, role, master, members, quorum, waiting, secondaries, readers };
}

/** All nodes that the master replicates to. @param {Health} now */
export function peersOf({ secondaries, readers }) {
  return [...secondaries, ...readers];
}

/**
 * Applies a health report and notifies the listeners.
 * @param {HealthBody} body @param {string} [from] the URL of the reporting node
 */
export function heard(body, from = '') {
  const next = filledIn(body);
  const known = health === null ? [] : peersOf(health);
  // A different master has different secondaries, and the recorded buffer positions no longer
  // apply.
  if (next.role !== health?.role || next.nodeId !== health.nodeId) bufferedEnds.clear();
  if (next.logId !== health?.logId) knownNodes.clear();
  for (const secondary of peersOf(next)) {
    const before = known.find(({ id }) => id === secondary.id);
    if (before !== undefined && before.held === secondary.held) continue;
    bufferedEnds.set(secondary.id, secondary.length + (secondary.held ?? 0));
  }
  health = next;
  healthAt = performance.now();
  aliveAt = healthAt;
  hasContact = true;
  remember(next, from);
  noteMaster(next);
  for (const listener of clusterListeners) listener();
}

/** @param {Health} now @param {string} from */
function remember(now, from) {
  const { nodeId, members, role } = now;
  const peers = peersOf(now);
  const told = new Set([nodeId, ...members.map(({ id }) => id), ...peers.map(({ id }) => id)]);
  // Only the master reports every node.
  if (role === 'master')
    for (const id of knownNodes.keys()) if (!told.has(id)) knownNodes.delete(id);
  const none = { visible: 0, overtaken: 0, buffered: 0, sent: 0 };
  for (const { id, url } of members) {
    knownNodes.set(id, {
      ends: none,
      at: null,
      isGone: false,
      ...knownNodes.get(id),
      url: addressHere(url),
    });
  }
  const url = knownNodes.get(nodeId)?.url || from;
  knownNodes.set(nodeId, { url, ends: ownEnds(now), at: healthAt, isGone: false });
  for (const peer of peers) {
    const isGone = peer.status === 'Unhealthy';
    const address = /^https?:/.test(peer.url) ? addressHere(peer.url) : '';
    const before = knownNodes.get(peer.id);
    // A new master has no data on a node that was already down, so keep the last snapshot.
    const isKnown = !isGone || peer.lastSeenMsAgo !== null || !before;
    const last = isKnown ? { progress: endsOf(peer), lastSeenAt: lastHeardAt(peer) } : before;
    knownNodes.set(peer.id, { ...last, url: address, isGone });
  }
}

/** @param {Health} now */
function noteMaster({ role, nodeId, master, length, epoch }) {
  const id = role === 'master' ? nodeId : (master?.id ?? '');
  const at = performance.now();
  if (id === '') {
    masterlessSince ??= at;
    return;
  }
  if (lastMaster.id !== '' && lastMaster.id !== id) {
    const gapMs = masterlessSince === null ? 0 : at - masterlessSince;
    takeover = { from: lastMaster.id, to: id, at, gapMs, lengthBefore: lastMaster.length, length };
  }
  mastersByEpoch.set(master?.epoch ?? epoch, id);
  lastMaster = { id, length: Math.max(length, lastMaster.id === id ? lastMaster.length : 0) };
  masterlessSince = null;
}

/** The URLs at which this browser reaches all known nodes. */
export function knownUrls() {
  return [...knownNodes.values()].map(({ url }) => url);
}

/**
 * A node as displayed. `peer` is the master's report on it, if any. The status is `unknown` if
 * there is no current report.
 * @typedef {object} ShownNode
 * @property {string} id
 * @property {string} url
 * @property {Health['role']} role
 * @property {SecondaryHealth['status'] | 'unknown'} status
 * @property {Ends} ends
 * @property {boolean} isSilent if true, the last known state of its log is shown
 * @property {number | null} at when it was last seen
 * @property {SecondaryHealth | null} peer
 */

/**
 * All known nodes. Members come first, in membership order, so that columns stay in place when the
 * master changes.
 * @returns {ShownNode[]}
 */
export function shownNodes() {
  if (health === null) return [];
  const { nodeId, role, members, master, readers } = health;
  const peers = new Map(peersOf(health).map((peer) => [peer.id, peer]));
  const ids = new Set([...members.map(({ id }) => id), ...knownNodes.keys()]);
  return [...ids].map((id) => {
    const { url, ends, at, isGone } = /** @type {Known} */ (knownNodes.get(id));
    const peer = peers.get(id) ?? null;
    const isOwn = id === nodeId;
    const roleOfPeer = readers.some((one) => one.id === id) ? 'reader' : 'secondary';
    const roleNow = id === master?.id ? 'master' : roleOfPeer;
    const unheard = isGone ? 'Unhealthy' : 'unknown';
    const heardStatus = isOwn ? 'Healthy' : (peer?.status ?? unheard);
    const status = hasContact ? heardStatus : unheard;
    const isSilent = status === 'Unhealthy' || status === 'unknown';
    return {
      id,
      url,
      role: isOwn ? role : roleNow,
      status,
      progress: ends,
      isUnreachable: isSilent,
      lastSeenAt: at,
      peer,
    };
  });
}

/** Records a keep-alive from the endpoint. */
export function heardSomething() {
  aliveAt = performance.now();
}

export function lostContact() {
  hasContact = false;
  const own = knownNodes.get(health?.nodeId ?? '');
  if (own !== undefined) Object.assign(own, { lastSeenAt: aliveAt, isDown: true });
  if (isMaster()) masterlessSince ??= performance.now();
  for (const listener of clusterListeners) listener();
}

/** The age of `health`, in ms. */
export function healthAgeMs() {
  return performance.now() - healthAt;
}

/** Whether the cluster elects its master. */
export function isElected() {
  return isMember || (health !== null && health.members.length > 0);
}

/** Whether the endpoint is the master, according to its last report. */
export function isMaster() {
  return health?.role === 'master';
}

/** Whether the endpoint is a master that accepts appends, according to its last report. */
export function isWritable() {
  const isReady = health?.status === 'ok' || health?.status === 'degraded';
  return hasContact && isMaster() && isReady && health?.fenced === undefined;
}

/** Whether the endpoint handles appends, as the master or by forwarding them. */
export function mayAppend() {
  return hasContact && (isMaster() || isElected());
}

/** The seq of the first retained message. */
export function logStart() {
  return health?.start ?? 1;
}

/** The progress of the endpoint itself. @param {Health} now @returns {Ends} */
export function ownEnds({ length, held = 0 }) {
  return { visible: length, overtaken: length, buffered: length + held, sent: length + held };
}

/** @param {SecondaryHealth} secondary @returns {Ends} */
export function endsOf(secondary) {
  const { id, length, sent } = secondary;
  const isDisordered = disordered.has(id) && sent > length;
  // All later messages wait for the first missing one.
  const overtaken = isDisordered ? length + 1 : length;
  const buffered = secondary.held ? Math.min(bufferedEnds.get(id) ?? length, sent) : length;
  return {
    visible: length,
    overtaken,
    buffered: Math.max(overtaken, buffered),
    sent: Math.max(length, sent),
  };
}

/**
 * Whether the state of a secondary is unknown: it is down or partitioned, or the web UI is
 * disconnected.
 * @param {SecondaryHealth} secondary
 */
export function isSilent({ status }) {
  return !hasContact || status === 'Unhealthy';
}

/**
 * When the secondary was last seen, by `performance.now()`; null if never.
 * @param {SecondaryHealth} secondary
 */
function lastHeardAt({ status, lastSeenMsAgo }) {
  if (lastSeenMsAgo === null) return null;
  // The master sends no event for a heartbeat that succeeds in time.
  return status === 'Healthy' ? aliveAt : healthAt - lastSeenMsAgo;
}

/**
 * The state of a message on a node.
 * @param {Ends} ends @param {number} seq @param {boolean} isSilent @returns {ShownState}
 */
export function stateAt(ends, seq, isSilent) {
  if (isSilent) return seq <= ends.visible ? 'stale' : 'absent';
  if (seq <= ends.visible)
    return isElected() && seq > (health?.committed ?? seq) ? 'uncommitted' : 'visible';
  if (seq <= ends.overtaken) return 'sent';
  if (seq <= ends.buffered) return 'buffered';
  return seq <= ends.sent ? 'sent' : 'absent';
}

/** @type {Record<ShownState, string>} */
export const STATE_WORDS = {
  visible: 'visible',
  uncommitted: 'visible, not committed',
  buffered: 'buffered',
  sent: 'in flight',
  absent: 'missing',
  stale: 'visible when last seen',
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
export function holdersOf(seq) {
  if (health === null) return { acked: [], pending: [] };
  const has = health.secondaries.filter(({ length }) => length >= seq);
  const lacks = health.secondaries.filter(({ length }) => length < seq);
  return {
    acked: [health.nodeId, ...has.map(({ id }) => id)],
    pending: lacks.map(({ id }) => id),
  };
}
