/** The injected faults of the nodes: the requests that read and set them, and the last responses. */

/** @import { NodeView } from './cluster.js' */
/** @import { Faults } from './responses.d.ts' */
import { callApi, isAuthorized, ResponseError } from './api.js';
import {
  hasElections,
  health,
  isConnected,
  isMaster,
  nodeViews,
  onCluster,
  reorderingNodes,
} from './cluster.js';
import { hasFaultInjection } from './setup.js';
import { sleep } from './throttle.js';

/** How long a node stays down after "Take down", in ms. */
export const TAKE_DOWN_MS = 120_000;
/** Longer than the master waits for a secondary, so that only a hung master times out. */
const FAULTS_TIMEOUT_MS = 6000;
/** How often the faults are polled, in ms. Other clients may change them too. */
const FAULT_READ_INTERVAL_MS = 2000;
/** The interval after a failed read, in ms. A hung node delays the reads of all others. */
const FAULT_RETRY_INTERVAL_MS = 15_000;
/** How often the nodes are checked for a due read, in ms. */
const FAULT_DUE_CHECK_MS = 200;

/**
 * `faults` is the node's last response, and `at` its time by `performance.now()`. `error` is set if
 * the last read failed.
 * @typedef {{faults: Faults | null, at: number, error: Error | null}} FaultReport
 */

/** @type {Map<string, FaultReport>} */
const faultReports = new Map();
/**
 * When each node is read next, unless its `circumstances` change before then.
 * @type {Map<string, {dueAt: number, circumstances: string}>}
 */
const nextFaultReads = new Map();
/** Called with the node's id after each read and each change. @type {((id: string) => void)[]} */
export const faultListeners = [];
/** Counts the completed changes. A read that overlaps one may be stale, so it is not recorded. */
let faultChanges = 0;

/** @param {string} id */
function faultsPath(id) {
  return `/secondaries/${encodeURIComponent(id)}/faults`;
}

/** Undefined until the node has been read. @param {string} id */
export function faultReport(id) {
  return faultReports.get(id);
}

/** @param {string} id @param {FaultReport} report */
function recordFaults(id, report) {
  faultReports.set(id, report);
  if (report.faults?.reorder) reorderingNodes.add(id);
  else reorderingNodes.delete(id);
  for (const listener of faultListeners) listener(id);
}

/** @param {string} id @returns {Promise<Faults>} */
export async function getFaults(id) {
  const changesBefore = faultChanges;
  try {
    const signal = AbortSignal.timeout(FAULTS_TIMEOUT_MS);
    const faults = await (await callApi(faultsPath(id), { signal })).json();
    if (faultChanges === changesBefore)
      recordFaults(id, { faults, at: performance.now(), error: null });
    return faults;
  } catch (thrown) {
    const error = /** @type {Error} */ (thrown);
    // Faults end with the node's process. Any other failure, such as the endpoint's, leaves them.
    const isGone = error instanceof ResponseError && error.problem === 'no-answer';
    const last = isGone ? undefined : faultReports.get(id);
    if (faultChanges === changesBefore) recordFaults(id, { faults: null, at: 0, ...last, error });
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
  recordFaults(id, { faults, at: performance.now(), error: null });
}

/** Makes the next read of the node due. @param {string} id */
export function rereadFaults(id) {
  nextFaultReads.delete(id);
}

/** Polls one node at a time, so that hung nodes cannot use up the browser's six connections. */
export async function monitorFaults() {
  onCluster(dropOutdatedReport);
  for (;;) {
    for (const node of nodeViews())
      if (canSetFaults() && isAuthorized() && !document.hidden) await readFaultsIfDue(node);
    await sleep(FAULT_DUE_CHECK_MS);
  }
}

/** @param {NodeView} node */
async function readFaultsIfDue({ id, status }) {
  const circumstances = `${status} ${health?.nodeId} ${health?.epoch}`;
  const last = nextFaultReads.get(id);
  if (last?.circumstances === circumstances && performance.now() < last.dueAt) return;
  const next = { circumstances, dueAt: performance.now() + FAULT_READ_INTERVAL_MS };
  nextFaultReads.set(id, next);
  await getFaults(id).catch(() => {
    next.dueAt = performance.now() + FAULT_RETRY_INTERVAL_MS;
  });
}

/** The endpoint's health is newer than its faults, which would count again after a switch. */
function dropOutdatedReport() {
  if (health === null) return;
  const { nodeId } = health;
  const missesPartition = isTakenDown(nodeId) && partitionLeftMs(nodeId) === 0;
  if (isConnected && !missesPartition) return;
  faultReports.delete(nodeId);
  rereadFaults(nodeId);
}

/** Whether the endpoint forwards faults to the other nodes. A fixed master's secondary does not. */
export function canSetFaults() {
  return hasFaultInjection && isConnected && (isMaster() || hasElections());
}

/** The injected delay of a node, in ms; 0 if it is unknown. @param {string} id */
export function injectedDelayMs(id) {
  return faultReports.get(id)?.faults?.delayMs ?? 0;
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
