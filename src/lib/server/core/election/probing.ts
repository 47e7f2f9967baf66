/** Decisions that depend on which node responds at an address. The caller performs the I/O. */
import type { Member } from '../member-list.ts';
import type { HeartbeatResponse } from '../rpc.ts';

/** The heartbeat response of the node at an address, or the reason for the failure. */
export type ProbeResponse = HeartbeatResponse | { readonly reason: string };
/** A decision that needs probes. It yields each URL to probe, and is resumed with the response. */
export type Probing<Result> = Generator<string, Result, ProbeResponse>;

/**
 * The response of a member at its URL; null if it does not respond there. A node of a log other than
 * `logId` does not count: the address may have been reused for a namesake in another cluster.
 */
export function* probeMember(
  { id, url }: Member,
  logId: string | null,
): Probing<HeartbeatResponse | null> {
  const response = yield url;
  if ('reason' in response || response.nodeId !== id) return null;
  return response.logId && logId && response.logId !== logId ? null : response;
}

/** Why this incarnation does not respond at its URL; null if it does. */
export function* probeIncarnation({ id, url }: Member, bootId: string): Probing<string | null> {
  const response = yield url;
  if ('reason' in response) return `this node cannot reach ${url}: ${response.reason}`;
  const isSameIncarnation = response.nodeId === id && response.bootId === bootId;
  return isSameIncarnation ? null : `${url} belongs to another node, ${response.nodeId}`;
}
