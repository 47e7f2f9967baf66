/**
 * Detects a one-way partition on the master: members respond to its heartbeats, but cannot connect
 * to it to forward appends. The members report this in their heartbeat responses; see
 * `master-reachability.ts`.
 */

import { majorityOf } from '../quorum.ts';
import type { Cluster } from '../replication/cluster.ts';
import type { Peer } from '../replication/peer.ts';

type Members = Pick<Cluster, 'members' | 'nodes'>;

/**
 * Whether the nodes that can connect to the master, including itself, are fewer than a majority.
 */
export function isUnreachableByMajority(cluster: Members): boolean {
  return cluster.nodes - partitionedMembers(cluster).length < majorityOf(cluster.nodes);
}

/** Which members cannot connect to the master, and why; null if all can. */
export function unreachableReason(cluster: Members, masterId: string): string | null {
  const reasons = partitionedMembers(cluster).map(
    ({ id, progress }) => `${id} cannot reach ${masterId} at ${progress.reachability.cannotCall}`,
  );
  return reasons.join('; ') || null;
}

function partitionedMembers({ members }: Members): readonly Peer[] {
  return members.filter(
    ({ isAvailable, progress }) => isAvailable && progress.reachability.cannotCall,
  );
}
