/**
 * The conditions under which a step of the self-check tests replication: the master and the members
 * are those of its start, the nodes are up as the step needs, and no other fault is set.
 */

/** @import { Health } from '../../data/responses.d.ts' */
import { ResponseError } from '../../data/api.js';
import { nodeViews, withDefaults } from '../../data/cluster.js';
import { nodeState } from '../../data/cluster-state.js';
import { endpointUrl, probeNode } from '../../data/endpoint.js';
import { faultReport, getFaults, isTakenDown } from '../../data/faults.js';
import { listed } from '../format.js';
import { describeFaults } from './faults.js';

const CONDITIONS_READ_TIMEOUT_MS = 5000;

/**
 * @typedef {object} Conditions
 * @property {Health} start the master's health when the check began
 * @property {string} victim the secondary that is down during the check
 * @property {'down' | 'up' | 'any'} victimState
 * @property {number} firstSeq the seq of Msg1, which a victim that is down lacks; Infinity until it is known
 */

/** Why the self-check cannot start in this state; empty if it can. @param {Health} now */
export function findSelfCheckObstacle({ secondaries, partitionedUntil, nodeId }) {
  if (secondaries.length < 2) return 'it needs two secondaries, so that one can be down.';
  if (partitionedUntil !== undefined) return `bring back ${nodeId} first.`;
  const down = secondaries.filter(({ status }) => status !== 'Healthy').map(({ id }) => id);
  if (down.length <= 1) return '';
  return `only one secondary may be down. Bring back ${listed(down.slice(0, -1))} first.`;
}

/** Whether the node has stopped, even if the heartbeats do not show that yet. @param {string} id */
export function hasStopped(id) {
  const error = faultReport(id)?.error;
  if (error instanceof ResponseError && error.problem === 'no-answer') return true;
  return nodeViews().some((node) => node.id === id && nodeState(node) === 'stopped');
}

/**
 * Reads the health and the faults again, because a step can fail before the event or the poll that
 * explains it. Resolves with null if the endpoint does not respond.
 */
export async function readClusterNow() {
  const body = await probeNode(endpointUrl, CONDITIONS_READ_TIMEOUT_MS);
  if (body === null) return null;
  const now = withDefaults(body);
  // A request for a stopped node may take seconds to fail.
  const running = now.secondaries.filter(
    ({ id, status }) => status === 'Healthy' || !hasStopped(id),
  );
  await Promise.allSettled(running.map(({ id }) => getFaults(id)));
  return now;
}

/**
 * Describes the first condition that does not hold; empty if all do.
 * @param {Conditions} conditions @param {Health | null} now null if the endpoint does not respond
 */
export function findBrokenCondition({ start, victim, victimState, firstSeq }, now) {
  const master = start.nodeId;
  if (now === null) return `${master} did not respond`;
  if (isTakenDown(master) || (now.nodeId === master && now.partitionedUntil !== undefined))
    return `${master} was taken down`;
  if (now.nodeId !== master || now.role !== 'master')
    return `${master} stopped, or another node became the master`;
  if (now.logId !== start.logId || now.epoch !== start.epoch)
    return `${master} restarted, or was elected again`;
  const listIds = (/** @type {Health} */ { secondaries }) =>
    secondaries.map(({ id }) => id).toSorted();
  if (listIds(now).join() !== listIds(start).join()) return 'the membership changed';
  for (const { id, length } of now.secondaries) {
    const needed = id === victim ? victimState : 'up';
    // Its acks show this even if it has been taken down again since.
    if (needed === 'down' && length >= firstSeq) return `${id} was brought back before step 6`;
    if (needed === 'up' && isTakenDown(id)) return `${id} was taken down`;
    if (needed === 'up' && hasStopped(id)) return `${id} did not respond`;
    const faults = describeFaults(faultReport(id)?.faults ?? null);
    if (faults !== '') return `a fault was set on ${id} (${faults})`;
  }
  return '';
}
