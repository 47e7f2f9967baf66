/**
 * How far `backup --trim` follows the cluster's trims. The backup keeps what the cluster's retention would
 * keep, because a trim of those messages may be a mistake.
 */
import { hasRetention, type MasterHealth } from '../sdk/client/admin/health.ts';
import type { Log } from '../server/core/log/log.ts';

/** Whether the master's retention, or its lack of one, is that of a majority. */
export function isRetentionShared(health: MasterHealth): boolean {
  const { quorum, differentSettings = [], retentionSuspended } = health;
  const differences = differentSettings.filter(({ name }) => name.startsWith('RETAIN_'));
  const differing = new Set(differences.map(({ node }) => node));
  return !retentionSuspended && 2 * differing.size < quorum.nodes;
}

/**
 * The first seq that these limits keep of a log; Infinity without a retention.
 * @param now on the clock that has timed the messages, in ms since 1970
 */
export function findRetainedStart(log: Log, limits: MasterHealth['limits'], now: number): number {
  if (!hasRetention(limits)) return Number.POSITIVE_INFINITY;
  const { retainMs, retainMessages, retainBytes } = limits ?? {};
  return Math.max(
    log.start,
    retainMessages ? log.length + 1 - retainMessages : 1,
    retainBytes ? log.startKeeping(retainBytes) : 1,
    retainMs ? log.firstSince(now - retainMs) : 1,
  );
}
