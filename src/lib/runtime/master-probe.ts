/**
 * Checks that this member can reach the master, which it must do to forward requests. Each probe
 * uses a new connection, because existing connections outlive an expired certificate. If the master
 * is unreachable at its listed address, the source address of its heartbeats is tried too. The
 * master receives the result, and either corrects its address or steps down.
 */

import type { MembersConfig } from '../core/election/membership.ts';
import { ProbeSchedule } from '../core/election/probe-schedule.ts';
import type { MasterCallResult } from '../core/node-ports.ts';
import { discardConnection } from '../replication/peer-fetch.ts';
import { isSameMaster, type NodeDriver } from './driver.ts';

/** Probes the master periodically, until the node stops. */
export async function keepProbingMaster(driver: NodeDriver, config: MembersConfig): Promise<void> {
  const schedule = new ProbeSchedule(config);
  while (!driver.stopping.aborted) {
    const startedAt = driver.now();
    const result = await probeMaster(driver, schedule.isUnreachable(startedAt));
    const counted = schedule.record(result, startedAt, driver.now());
    if (counted !== null) driver.core.recordMasterCall(counted);
    const known = driver.core.masterAt(driver.now());
    await driver.until((master) => !isSameMaster(master, known), schedule.pauseMs);
  }
}

/**
 * Probes the master once. Returns null if this node knows of no live master, or is the master
 * itself.
 * @param isUnreachable whether to also try the source address of the master's heartbeats
 */
async function probeMaster(
  driver: NodeDriver,
  isUnreachable: boolean,
): Promise<MasterCallResult | null> {
  const { core, lastMasterUrl: masterFrom } = driver;
  const now = driver.now();
  const master = core.followedMaster(now);
  const url = core.masterAt(now)?.url ?? '';
  // The sender of the heartbeats may no longer be in the member list.
  if (master === null || url === '') return null;
  const { id, bootId } = master;
  let problem: string | null = null;
  for (const at of new Set([url, isUnreachable && masterFrom !== null ? masterFrom : url])) {
    discardConnection(at);
    const response = await driver.identify(at);
    if ('bootId' in response && response.bootId === bootId)
      return { id, bootId, url: at, problem: null };
    problem ??=
      'reason' in response ? response.reason : `a different node responded: ${response.nodeId}`;
  }
  return { id, bootId, url, problem };
}
