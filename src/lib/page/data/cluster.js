/** The last known health of the cluster, and the state of each message by it. */

/** @import { Health, HealthBody, SecondaryHealth, WriteConcern } from './answers.d.ts' */
import { addressHere, isMember } from './setup.js';

/**
 * How a message is shown on one node. One that is visible, but not committed yet, is `uncommitted`; one that a silent node showed
 * when it was last heard is `was`.
 * @typedef {'visible' | 'uncommitted' | 'buffered' | 'sent' | 'absent' | 'was'} ShownState
 */

/**
 * The last seq in each state on one node; each is at least the one before.
 * @typedef {object} Ends
 * @property {number} visible
 * @property {number} overtaken those up to here are on their way, though later ones are there and buffered
 * @property {number} buffered
 * @property {number} sent
 */

/** @type {Health | null} */
export let health = null;
/** When `health` came, by `performance.now()`. */
let healthAt = 0;
/** When the node that is asked last gave a sign of life. */
export let aliveAt = 0;
/** Whether the stream of events is alive. */
export let hasContact = false;
/** @type {(() => void)[]} */
const clusterListeners = [];
/** The last seq that each secondary had received when its heartbeat last changed `held`. @type {Map<string, number>} */
const bufferedEnds = new Map();
/** The secondaries that get messages out of order. @type {Set<string>} */
export const disordered = new Set();

/**
 * What was last known of a node, for the time when the node that is asked knows nothing of it.
 * @typedef {{url: string, ends: Ends, at: number | null, isGone: boolean}} Known
 */

/** @type {Map<string, Known>} */
const knownNodes = new Map();

/**
 * Another master than before, as this page has seen it: after how long without one, and how long the log was at the end of
 * the one and at the beginning of the other.
 * @typedef {{from: string, to: string, at: number, gapMs: number, lengthBefore: number, length: number}} Takeover
 */

/** @type {Takeover | null} */
export let takeover = null;
/** The last master that was heard of, and how long the log was then. */
let lastMaster = { id: '', length: 0 };
/** Who was the master under which epoch, as far as this page has heard. @type {Map<number, string>} */
export const mastersByEpoch = new Map();
/** Since when none is known, by `performance.now()`; null if one is. @type {number | null} */
let masterlessSince = null;

/** Calls the listener after each event, and when contact is lost. @param {() => void} listener */
export function onCluster(listener) {
  clusterListeners.push(listener);
}

/**
 * Fills in what the node does not tell. Who is not the master knows no other node's log, and so a node that tells no
 * role is told by that.
 * @param {HealthBody} body @returns {Health}
 */
export function filledIn(body) {
  const { master = null, members = [], waiting = 0, secondaries = [], readers = [] } = body;
  const { role = body.secondaries === undefined ? 'secondary' : 'master' } = body;
  const nodes = Math.max(1, members.length);
  const { quorum = { required: Math.floor(nodes / 2) + 1, available: 0, nodes } } = body;
  return { ...body, role, master, members, quorum, waiting, secondaries, readers };
}

/** All nodes that a master sends its log to. @param {Health} now */
export function peersOf({ secondaries, readers }) {
  return [...secondaries, ...readers];
}

/** @param {HealthBody} body @param {string} [from] the URL of the node that says so */
export function heard(body, from = '') {
  const next = filledIn(body);
  const known = health === null ? [] : peersOf(health);
  // Another master has other secondaries, and what it knew of their frames ahead is gone.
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
  // Only a master knows all others.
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
    // A new master knows nothing of who was gone before.
    const isKnown = !isGone || peer.lastSeenMsAgo !== null || !before;
    const last = isKnown ? { ends: endsOf(peer), at: lastHeardAt(peer) } : before;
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

/** The addresses of all nodes that are known, as this browser reaches them. */
export function knownUrls() {
  return [...knownNodes.values()].map(({ url }) => url);
}

/**
 * A node as the page shows it; `peer` is what the master says of it, if it does. `unknown`: nobody says how it is now.
 * @typedef {object} ShownNode
 * @property {string} id
 * @property {string} url
 * @property {Health['role']} role
 * @property {SecondaryHealth['status'] | 'unknown'} status
 * @property {Ends} ends
 * @property {boolean} isSilent whether it is not heard, so that its log is shown as it was
 * @property {number | null} at when it was last heard
 * @property {SecondaryHealth | null} peer
 */

/** All nodes that are known: members first, in the order of their list, so that one sees the role of the master move. @returns {ShownNode[]} */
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
    return { id, url, role: isOwn ? role : roleNow, status, ends, isSilent, at, peer };
  });
}

/** The node is alive, and has no news. */
export function heardSomething() {
  aliveAt = performance.now();
}

export function lostContact() {
  hasContact = false;
  const own = knownNodes.get(health?.nodeId ?? '');
  if (own !== undefined) Object.assign(own, { at: aliveAt, isGone: true });
  if (isMaster()) masterlessSince ??= performance.now();
  for (const listener of clusterListeners) listener();
}

/** The age of `health`, in ms. */
export function healthAgeMs() {
  return performance.now() - healthAt;
}

/** Whether the members elect their master. */
export function isElected() {
  return isMember || (health !== null && health.members.length > 0);
}

/** Whether the node that is asked is the master, as far as the page knows. */
export function isMaster() {
  return health?.role === 'master';
}

/** Whether appends are taken here, as far as the page knows. */
export function isWritable() {
  const isReady = health?.status === 'ok' || health?.status === 'degraded';
  return hasContact && isMaster() && isReady && health?.fenced === undefined;
}

/** Whether the node that is asked takes appends, or passes them on. */
export function mayAppend() {
  return hasContact && (isMaster() || isElected());
}

/** The seq of the first message that is kept. */
export function logStart() {
  return health?.start ?? 1;
}

/** The ends of this node's own lane. @param {Health} now @returns {Ends} */
export function ownEnds({ length, held = 0 }) {
  return { visible: length, overtaken: length, buffered: length + held, sent: length + held };
}

/** @param {SecondaryHealth} secondary @returns {Ends} */
export function endsOf(secondary) {
  const { id, length, sent } = secondary;
  const isDisordered = disordered.has(id) && sent > length;
  // All others wait for the first one that is missing.
  const overtaken = isDisordered ? length + 1 : length;
  const buffered = secondary.held ? Math.min(bufferedEnds.get(id) ?? length, sent) : length;
  return {
    visible: length,
    overtaken,
    buffered: Math.max(overtaken, buffered),
    sent: Math.max(length, sent),
  };
}

/** Whether nobody knows what the secondary shows now: it is dead or cut off, or there is no news of it here. @param {SecondaryHealth} secondary */
export function isSilent({ status }) {
  return !hasContact || status === 'Unhealthy';
}

/** When the secondary was last heard, by `performance.now()`; null if it never was. @param {SecondaryHealth} secondary */
function lastHeardAt({ status, lastSeenMsAgo }) {
  if (lastSeenMsAgo === null) return null;
  // A heartbeat that is answered in time is no news.
  return status === 'Healthy' ? aliveAt : healthAt - lastSeenMsAgo;
}

/** How a message is shown on a node. @param {Ends} ends @param {number} seq @param {boolean} isSilent @returns {ShownState} */
export function stateAt(ends, seq, isSilent) {
  if (isSilent) return seq <= ends.visible ? 'was' : 'absent';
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
  buffered: 'held back',
  sent: 'on its way',
  absent: 'not there',
  was: 'was visible',
};

/** A write concern as a number of nodes. @param {WriteConcern} w */
export function nodesFor(w) {
  const nodes = health?.quorum.nodes ?? 1;
  if (w === 'all') return nodes;
  return w === 'majority' ? Math.floor(nodes / 2) + 1 : w;
}

/** Which of the nodes that count hold `seq`, and which do not yet. @param {number} seq */
export function holdersOf(seq) {
  if (health === null) return { acked: [], pending: [] };
  const has = health.secondaries.filter(({ length }) => length >= seq);
  const lacks = health.secondaries.filter(({ length }) => length < seq);
  return {
    acked: [health.nodeId, ...has.map(({ id }) => id)],
    pending: lacks.map(({ id }) => id),
  };
}
