/**
 * Checks that this member can reach the master, which it must do to forward requests. Each probe
 * uses a new connection, because existing connections outlive an expired certificate. If the master
 * is unreachable at its listed address, the source address of its heartbeats is tried too. The
 * master receives the result, and either corrects its address or steps down.
 */

import type { MembersConfig } from '../core/election/membership.ts';
import type { Called } from '../core/node-ports.ts';
import { leaveConnection } from '../replication/peer-fetch.ts';
import { isSameMaster, type NodeDriver } from './driver.ts';

/** Probes the master periodically, until the node stops. */
export async function keepCallingMaster(
  driver: NodeDriver,
  { timeoutMs, heartbeatIntervalMs }: MembersConfig,
): Promise<void> {
  /** When the current run of failed probes began, in ms; null if the last probe succeeded. */
  let failsSince: number | null = null;
  while (!driver.stopping.aborted) {
    // A brief stall is no reason to change an address or the master.
    const isLost = failsSince !== null && driver.now() - failsSince >= timeoutMs;
    const called = await callMaster(driver, isLost);
    const hasFailed = called !== null && called.problem !== null;
    if (called !== null && (isLost || !hasFailed)) driver.core.called(called);
    failsSince = hasFailed ? (failsSince ?? driver.now()) : null;
    const known = driver.core.masterAt(driver.now());
    const pauseMs = hasFailed ? heartbeatIntervalMs : timeoutMs;
    await driver.until((master) => !isSameMaster(master, known), pauseMs);
  }
}

/**
 * Probes the master once. Returns null if this node knows of no live master, or is the master
 * itself.
 * @param isUnreachable whether to also try the source address of the master's heartbeats
 */
async function callMaster(driver: NodeDriver, isLost: boolean): Promise<Called | null> {
  const { core, masterFrom } = driver;
  const now = driver.now();
  const master = core.heardMaster(now);
  const url = core.masterAt(now)?.url ?? '';
  // The sender of the heartbeats may no longer be in the member list.
  if (master === null || url === '') return null;
  const { id, bootId } = master;
  let problem: string | null = null;
  for (const at of new Set([url, isLost && masterFrom !== null ? masterFrom : url])) {
    leaveConnection(at);
    const answer = await driver.look(at);
    if ('bootId' in answer && answer.bootId === bootId)
      return { id, bootId, url: at, problem: null };
    problem ??= 'reason' in answer ? answer.reason : `a different node responded: ${answer.nodeId}`;
  }
  return { id, bootId, url, problem };
}
