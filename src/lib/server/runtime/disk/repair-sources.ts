/** Finds the nodes from which a damaged segment may be repaired. */
import { parseOrigin } from '../../http/node-address.ts';
import { fetchMasterHealth } from '../../replication/health-client.ts';
import type { Partition } from '../../replication/partition.ts';
import type { NodeDriver } from '../driver.ts';

const HEALTH_TIMEOUT_MS = 5000;

/**
 * The URLs of all other nodes that this node knows.
 * @param masterUrls the configured addresses of a fixed master, if any
 */
export async function repairSources(
  driver: NodeDriver,
  nodeId: string,
  masterUrls: readonly string[],
): Promise<string[]> {
  const { members, fixedMembers, activeMaster } = driver.core;
  if (members !== null || activeMaster !== null) {
    const nodes = [...(members ?? fixedMembers), ...(activeMaster?.readers(driver.now()) ?? [])];
    return nodes.flatMap(({ id, url }) => (id === nodeId || url === undefined ? [] : [url]));
  }
  // The secondaries of a fixed master know only the master. If that has lost its log, it may be
  // waiting to recover it from this node, so the other secondaries are needed too.
  const masters = [driver.lastMasterUrl ?? '', ...masterUrls].flatMap(
    (url) => parseOrigin(url) ?? [],
  );
  const others = await Promise.all(
    masters.map((url) => fetchSecondaryUrls(url, nodeId, driver.partition)),
  );
  return [...new Set([...masters, ...others.flat()])];
}

async function fetchSecondaryUrls(
  masterUrl: string,
  nodeId: string,
  partition: Partition,
): Promise<string[]> {
  try {
    const body = await fetchMasterHealth(masterUrl, partition, HEALTH_TIMEOUT_MS);
    const secondaries: { id: string; url: string }[] = JSON.parse(`${body}`).secondaries;
    return secondaries.flatMap(({ id, url }) => (id === nodeId ? [] : (parseOrigin(url) ?? [])));
  } catch {
    return [];
  }
}
