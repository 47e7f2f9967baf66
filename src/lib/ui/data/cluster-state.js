/**
 * The state of each node and of the quorum, derived from the health reports and the faults. The
 * views only display it.
 */

/** @import { NodeView } from './cluster.js' */
import { ResponseError } from './api.js';
import { hasElections, health, isConnected, isMaster, isWritable, nodeViews } from './cluster.js';
import { canSetFaults, faultReport, isTakenDown } from './faults.js';
import { isServedBySecondary } from './setup.js';

/**
 * `taken-down`: it runs, but is partitioned by the injected fault. `stopped`: it is down for another
 * reason, so the web UI cannot bring it back. The master reports both as Unhealthy.
 * @typedef {'up' | 'taken-down' | 'stopped' | 'unknown'} NodeState
 */

/** @param {NodeView} node @returns {NodeState} */
export function nodeState({ id, role, status }) {
  if (isTakenDown(id)) return 'taken-down';
  if (status === 'Healthy') return 'up';
  // Requests for faults pass a partition, so they show whether the process runs.
  const report = canSetFaults() ? faultReport(id) : undefined;
  if (report?.error === null) return 'up';
  if (report?.error instanceof ResponseError && report.error.problem === 'no-answer')
    return 'stopped';
  // A secondary's web UI reads no faults. It would still reach a master that is only taken down.
  const mayBeTakenDown = isServedBySecondary ? role !== 'master' : canSetFaults() && !report;
  return status === 'Unhealthy' && !mayBeTakenDown ? 'stopped' : 'unknown';
}

/** The ids of the nodes in this state that count toward the quorum. @param {NodeState} state */
export function listVoters(state) {
  const isVoter = (/** @type {NodeView} */ { id, role }) =>
    hasElections() ? health?.members.some((member) => member.id === id) : role !== 'reader';
  return nodeViews()
    .filter((node) => isVoter(node) && nodeState(node) === state)
    .map(({ id }) => id);
}

/** Whether enough nodes are up for a quorum. @returns {'reached' | 'lost' | 'unknown'} */
export function quorumState() {
  if (health === null) return 'unknown';
  const { required, nodes } = health.quorum;
  if (listVoters('up').length >= required) return 'reached';
  // An elected master had a majority moments ago, so earlier reports of outages may be outdated.
  const followsMaster = !isMaster() && health.master !== null;
  const down = listVoters('taken-down').length + (followsMaster ? 0 : listVoters('stopped').length);
  return nodes - down < required ? 'lost' : 'unknown';
}

/**
 * Whether the endpoint still accepts appends only because its heartbeats have not yet shown that it
 * has lost its quorum.
 */
export function isLosingQuorum() {
  if (health === null || !isWritable() || health.quorum.required === 1) return false;
  return isTakenDown(health.nodeId) || quorumState() === 'lost';
}

/** Whether the cluster accepts appends. @returns {'available' | 'unavailable' | 'unknown'} */
export function writeState() {
  if (!isConnected) return 'unknown';
  if (isMaster()) {
    if (isLosingQuorum()) return 'unknown';
    return isWritable() ? 'available' : 'unavailable';
  }
  const master = nodeViews().find(({ role }) => role === 'master');
  const isLost = hasElections() ? quorumState() === 'lost' : master?.status === 'Unhealthy';
  return isLost ? 'unavailable' : 'unknown';
}

/** Whether there is no master, and an election may succeed. A partitioned endpoint cannot know. */
export function mayElectMaster() {
  if (health === null || !hasElections() || isMaster() || health.master !== null) return false;
  return !isTakenDown(health.nodeId) && quorumState() !== 'lost';
}
