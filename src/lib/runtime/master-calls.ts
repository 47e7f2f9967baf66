/**
 * A member passes on what is for the master, so it makes sure that it can call it: on a new connection each time, for old ones
 * outlive a certificate that has expired. A master that is not where the list names it is looked for where its heartbeats come
 * from. It hears of either, and corrects its address or steps down.
 */

import type { MembersConfig } from '../core/election/membership.ts';
import type { Called } from '../core/node-ports.ts';
import { leaveConnection } from '../replication/peer-fetch.ts';
import { isSameMaster, type NodeDriver } from './driver.ts';

/** Runs until the node stops. */
export async function keepCallingMaster(
  driver: NodeDriver,
  { timeoutMs, heartbeatIntervalMs }: MembersConfig,
): Promise<void> {
  /** Since when each call has failed, in ms; null if the last one has not. */
  let failsSince: number | null = null;
  while (!driver.stopping.aborted) {
    // That a machine is busy for a moment is no reason to change an address or the master.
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
 * Null if this node hears no master, or is it.
 * @param isLost whether to look for it elsewhere, too
 */
async function callMaster(driver: NodeDriver, isLost: boolean): Promise<Called | null> {
  const { core, masterFrom } = driver;
  const now = driver.now();
  const master = core.heardMaster(now);
  const url = core.masterAt(now)?.url ?? '';
  // Who is heard may have left the list.
  if (master === null || url === '') return null;
  const { id, bootId } = master;
  let problem: string | null = null;
  for (const at of new Set([url, isLost && masterFrom !== null ? masterFrom : url])) {
    leaveConnection(at);
    const answer = await driver.look(at);
    if ('bootId' in answer && answer.bootId === bootId)
      return { id, bootId, url: at, problem: null };
    problem ??= 'reason' in answer ? answer.reason : `another node answers, ${answer.nodeId}`;
  }
  return { id, bootId, url, problem };
}
