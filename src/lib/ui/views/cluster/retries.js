/**
 * The retries above the table: one line for each node with failed deliveries or dropped duplicates,
 * with its counters, its backoff and its last failure.
 */

/** @import { SecondaryHealth } from '../../data/responses.d.ts' */
import {
  health,
  healthAgeMs,
  isConnected,
  isMaster,
  listPeers,
  onCluster,
} from '../../data/cluster.js';
import { byId, element, setChildren, setData, setText } from '../dom.js';
import { counted, duration, explainError, number, shortened } from '../format.js';

/** How often a running countdown is redrawn, in ms. */
const COUNTDOWN_MS = 100;

/** The last report of a master. It stays on screen while no master reports. @type {SecondaryHealth[]} */
let retriedPeers = [];
/** @type {Map<string, HTMLElement>} */
let retryLines = new Map();
let countdownTimer = 0;

/** A counter; a phone omits the `wide` word. @param {string} name */
function counter(name) {
  return element('span', name, element('span', ''), element('span', 'wide'));
}

/** @param {string} id */
function createRetryLine(id) {
  const parts = [counter('failed'), counter('duplicates'), element('span', 'backoff')];
  const last = element('span', 'last-failure');
  return element('li', { 'data-retries': id }, element('b', '', id), ...parts, last);
}

/** @param {SecondaryHealth} peer */
function lastFailureText({ lastFailure, lastSeenMsAgo }) {
  if (lastFailure === undefined) return '';
  const { error, from, to, backoffMs } = lastFailure;
  const range = to === from ? '' : `–${number(to)}`;
  // The master does not know which seqs a node lacks until the node has responded.
  const seqs = lastSeenMsAgo === null ? '' : `seq ${number(from)}${range}, `;
  return `Last failure (${seqs}backoff ${duration(backoffMs)}): ${explainError(shortened(error, 140))}`;
}

/** The remaining backoff in ms; 0 if none runs. @param {SecondaryHealth} peer */
function backoffLeftMs({ nextAttemptInMs }) {
  return isConnected && isMaster() ? Math.max(0, (nextAttemptInMs ?? 0) - healthAgeMs()) : 0;
}

/**
 * Whether a retry is due. A node stays at its number of consecutive failures while there is nothing
 * to send.
 * @param {SecondaryHealth} peer
 */
function isRetrying({ failures, lag, status }) {
  return isConnected && isMaster() && failures > 0 && (lag > 0 || status !== 'Healthy');
}

/** @param {SecondaryHealth} peer */
function backoffText(peer) {
  if (!isConnected || !isMaster()) return 'last known';
  const leftMs = backoffLeftMs(peer);
  if (leftMs > 0) return `retry in ${(Math.ceil(leftMs / 100) / 10).toFixed(1)} s`;
  if (isRetrying(peer)) return 'retrying now';
  return peer.lag === 0 ? 'all delivered' : 'delivering';
}

/** @param {HTMLElement} line @param {SecondaryHealth} peer */
function updateRetryLine(line, peer) {
  const [, failed, dropped, backoff, last] = /** @type {HTMLElement[]} */ ([...line.children]);
  const { failedDeliveries = 0, duplicates = 0, lastFailure, lastSeenMsAgo } = peer;
  setText(failed.children[0], `${number(failedDeliveries)} failed`);
  setText(failed.children[1], failedDeliveries === 1 ? ' delivery' : ' deliveries');
  // The node reports its duplicates in its heartbeats.
  dropped.hidden = lastSeenMsAgo === null;
  setText(dropped.children[0], counted(duplicates, 'duplicate'));
  setText(dropped.children[1], ' dropped');
  const leftMs = backoffLeftMs(peer);
  setText(backoff, backoffText(peer));
  setData(backoff, 'active', String(leftMs > 0 || isRetrying(peer)));
  backoff.style.setProperty('--share', String(Math.min(1, leftMs / (lastFailure?.backoffMs || 1))));
  setText(last, lastFailureText(peer));
}

function showRetries() {
  if (health !== null && isMaster())
    retriedPeers = listPeers(health).filter((peer) => peer.failedDeliveries || peer.duplicates);
  const lines = retriedPeers.map((peer) => {
    const line = retryLines.get(peer.id) ?? createRetryLine(peer.id);
    updateRetryLine(line, peer);
    return /** @type {const} */ ([peer.id, line]);
  });
  retryLines = new Map(lines);
  setChildren(byId('retries'), [...retryLines.values()]);
  byId('retries').hidden = lines.length === 0;
  clearTimeout(countdownTimer);
  if (retriedPeers.some((peer) => backoffLeftMs(peer) > 0))
    countdownTimer = window.setTimeout(showRetries, COUNTDOWN_MS);
}

export function startRetries() {
  // With many nodes the list scrolls, which must work with the keyboard too.
  byId('retries').tabIndex = 0;
  onCluster(showRetries);
}
