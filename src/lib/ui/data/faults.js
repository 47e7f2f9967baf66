/** The injected faults of the nodes: the requests that read and set them, and the last responses. */

/** @import { NodeView } from './cluster.js' */
/** @import { Faults } from './responses.d.ts' */
import { callApi } from './api.js';
import { hasElections, health, isConnected, isMaster } from './cluster.js';
import { hasFaultInjection } from './setup.js';

/** How long a node stays down after "Take down", in ms. */
export const TAKE_DOWN_MS = 120_000;
/** Longer than the master waits for a secondary, so that only a hung master times out. */
const FAULTS_TIMEOUT_MS = 6000;

/**
 * The last response of each node, and its time by `performance.now()`. A node whose last read failed
 * has no entry.
 * @type {Map<string, {faults: Faults, at: number}>}
 */
const faultReports = new Map();
/** Counts the completed changes. A read that overlaps one may be stale, so it is not recorded. */
let faultChanges = 0;

/** @param {string} id */
function faultsPath(id) {
  return `/secondaries/${encodeURIComponent(id)}/faults`;
}

/** @param {string} id @returns {Promise<Faults>} */
export async function getFaults(id) {
  const changesBefore = faultChanges;
  try {
    const signal = AbortSignal.timeout(FAULTS_TIMEOUT_MS);
    const faults = await (await callApi(faultsPath(id), { signal })).json();
    if (faultChanges === changesBefore) faultReports.set(id, { faults, at: performance.now() });
    return faults;
  } catch (error) {
    if (faultChanges === changesBefore) faultReports.delete(id);
    throw error;
  }
}

/**
 * @param {string} id @param {Partial<Faults>} changes
 * @param {boolean} [isUnloading] whether the tab is closing
 */
export async function putFaults(id, changes, isUnloading = false) {
  const signal = AbortSignal.timeout(FAULTS_TIMEOUT_MS);
  const request = { method: 'PUT', body: changes, keepalive: isUnloading, signal };
  const faults = await (await callApi(faultsPath(id), request)).json();
  faultChanges += 1;
  faultReports.set(id, { faults, at: performance.now() });
}

/** Whether the endpoint forwards faults to the other nodes. A fixed master's secondary does not. */
export function canSetFaults() {
  return hasFaultInjection && isConnected && (isMaster() || hasElections());
}

/** The injected delay of a node, in ms; 0 if it is unknown. @param {string} id */
export function injectedDelayMs(id) {
  return faultReports.get(id)?.faults.delayMs ?? 0;
}

/** The time until a node's partition heals, in ms; 0 if none is known. @param {string} id */
export function partitionLeftMs(id) {
  const { faults, at = 0 } = faultReports.get(id) ?? {};
  return Math.max(0, (faults?.partitionMs ?? 0) - (performance.now() - at));
}

/** Whether the node is partitioned by the injected fault. @param {string} id */
export function isTakenDown(id) {
  if (id === health?.nodeId) return isConnected && health.partitionedUntil !== undefined;
  return partitionLeftMs(id) > 0;
}

/**
 * Whether the node is down, and does not respond to requests for its faults either. The web UI
 * cannot bring such a node back.
 * @param {NodeView} node
 */
export function isStopped({ id, status, peer }) {
  const responds = peer !== null && faultReports.has(id);
  return status === 'Unhealthy' && !responds && !isTakenDown(id);
}
