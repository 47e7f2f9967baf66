/** A node's request for the `/health` of its master, which lists the other nodes. */
import { FORWARDED } from '../wire/forwarded.ts';
import type { Partition } from './partition.ts';
import { requestPeer } from './peer-rpc.ts';

/** The response size limit, which is enough for a few thousand nodes. */
const HEALTH_BYTES_MAX = 1024 * 1024;

/** Resolves with the body. The route needs no token. Rejects as `requestPeer` does. */
export async function fetchMasterHealth(
  masterUrl: string,
  partition: Partition,
  timeoutMs: number,
): Promise<Uint8Array> {
  const caller = { token: null, partition };
  const init = { headers: { [FORWARDED]: '1' } };
  const url = `${masterUrl}/health`;
  const { body } = await requestPeer(url, caller, timeoutMs, init, HEALTH_BYTES_MAX);
  return body;
}
