/** What happens on the link from the master to a node, in words. */

/** @import { NodeView } from '../../data/cluster.js' */
/** @import { SecondaryHealth } from '../../data/responses.d.ts' */
import { healthAgeMs, isConnected, isLengthKnown } from '../../data/cluster.js';
import { injectedDelayMs, isTakenDown } from '../../data/faults.js';
import {
  counted,
  duration,
  explainError,
  formatExactDuration,
  number,
  shortened,
} from '../format.js';

/**
 * `backoffShare` is the part of the backoff that is left; 0 if none runs.
 * @typedef {object} LinkStatus
 * @property {'synced' | 'sending' | 'retrying' | 'broken' | 'unknown'} state
 * @property {string} text
 * @property {number} [backoffShare]
 */

/**
 * Whether the master is retrying a delivery. A node stays at its number of consecutive failures while
 * there is nothing to send.
 * @param {SecondaryHealth | null} peer
 */
export function isDeliveryFailing(peer) {
  return isConnected && peer !== null && peer.failures > 0 && peer.lag > 0;
}

/** @param {NodeView} node @param {string} masterId @returns {LinkStatus} */
export function linkStatus({ id, peer }, masterId) {
  const isCut = isTakenDown(id) || isTakenDown(masterId);
  if (peer === null || !isConnected)
    return isCut
      ? { state: 'broken', text: 'partitioned' }
      : { state: 'unknown', text: 'no report' };
  const { status, lag, nextAttemptInMs, lastFailure } = peer;
  const isHealthy = status === 'Healthy';
  const state = isHealthy && !isCut ? 'retrying' : 'broken';
  if (isDeliveryFailing(peer)) {
    const leftMs = Math.max(0, (nextAttemptInMs ?? 0) - healthAgeMs());
    if (leftMs === 0) return { state, text: 'retrying now' };
    const backoffShare = Math.min(1, leftMs / (lastFailure?.backoffMs || 1));
    return { state, text: `retry in ${(Math.ceil(leftMs / 100) / 10).toFixed(1)} s`, backoffShare };
  }
  if (!isHealthy)
    return { state, text: status === 'Suspected' ? 'missed a heartbeat' : 'no heartbeats' };
  if (isCut) return { state, text: 'partitioned' };
  if (!isLengthKnown()) return { state: 'unknown', text: 'heartbeats only' };
  if (lag === 0) return { state: 'synced', text: 'in sync' };
  const delayMs = injectedDelayMs(id);
  const text = delayMs > 0 ? `delayed ${formatExactDuration(delayMs)}` : `sending ${number(lag)}`;
  return { state: 'sending', text };
}

/** Empty if there are none. @param {SecondaryHealth} peer */
export function failedDeliveriesText({ failedDeliveries: count = 0 }) {
  return count === 0 ? '' : `${number(count)} failed ${count === 1 ? 'delivery' : 'deliveries'}`;
}

/** Empty if there are none. @param {SecondaryHealth} peer */
export function duplicatesText({ duplicates = 0 }) {
  return duplicates === 0 ? '' : `${counted(duplicates, 'duplicate')} dropped`;
}

/** Why the last delivery failed; empty before the first failure. @param {SecondaryHealth} peer */
export function failureCauseText({ lastFailure }) {
  return lastFailure === undefined ? '' : explainError(shortened(lastFailure.error, 140));
}

/** Empty before the first failed delivery. @param {SecondaryHealth} peer */
export function lastFailureText(peer) {
  const { lastFailure, lastSeenMsAgo } = peer;
  if (lastFailure === undefined) return '';
  const { from, to, backoffMs } = lastFailure;
  const range = to === from ? '' : `–${number(to)}`;
  // The master does not know which seqs a node lacks until the node has responded.
  const seqs = lastSeenMsAgo === null ? '' : `seq ${number(from)}${range}, `;
  return `Last failure (${seqs}backoff ${duration(backoffMs)}): ${failureCauseText(peer)}`;
}
