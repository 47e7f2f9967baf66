/** The master's retention limits, and what they imply for ticks that are not in the log. */
import type { MasterHealth } from '../client/admin/health.ts';
import type { ReplicatedLogClient } from '../client/client.ts';

/** A schedule tolerates clocks that differ by this much, in ms. */
export const CLOCK_SKEW_MS_MAX = 60_000;

export type RetentionLimits = NonNullable<MasterHealth['limits']>;

/** A fake or a wrapper may lack both members. */
export type HealthClient = Partial<Pick<ReplicatedLogClient, 'health' | 'nodes'>>;

/** Resolves with no limits if they are unknown. Only the master reports them. */
export async function fetchLimits(
  log: HealthClient,
  signal: AbortSignal,
): Promise<RetentionLimits> {
  const fetchFrom = async (node: string | undefined) => {
    const health = await log.health?.(node, { signal });
    if (health?.role !== 'master') throw new Error('the node is not the master');
    return health.limits ?? {};
  };
  try {
    return await Promise.any((log.nodes ?? [undefined]).map(fetchFrom));
  } catch {
    return {};
  }
}

/**
 * The tolerance shortens the downtime that a schedule outlasts, so a short retention gets less.
 * @param oldestTime the time of the oldest retained message, whose age is what a count or a size keeps
 */
export function computeSkewMs(oldestTime: number, limits: RetentionLimits): number {
  const { retainMs = Number.POSITIVE_INFINITY, retainMessages, retainBytes } = limits;
  const keptMs = retainMessages || retainBytes ? Math.max(0, Date.now() - oldestTime) : retainMs;
  return Math.min(CLOCK_SKEW_MS_MAX, retainMs / 4, keptMs / 4);
}

/**
 * Whether the limits explain that a tick is not in the log. This only selects the warnings: a manual
 * trim can remove a younger tick, so the limits never prove that a tick was missed.
 * @param oldestTime the time of the oldest retained message; Infinity if there is none
 */
export function isExpired(tick: number, oldestTime: number, limits: RetentionLimits): boolean {
  const { retainMs, retainMessages, retainBytes } = limits;
  if (retainMs) return tick <= Date.now() - retainMs;
  return (
    Boolean(retainMessages || retainBytes) && Number.isFinite(oldestTime) && tick <= oldestTime
  );
}
