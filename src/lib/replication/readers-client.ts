/**
 * Fetches the list of read replicas, which only the master knows, from the master's `/health`. That
 * route needs no token.
 */
import type { Member } from '../core/member-list.ts';
import { type Fields, isPeerName, tryParseObject } from '../wire/fields.ts';
import { requestPeer } from './peer-rpc.ts';

/** The request timeout, in ms. */
const TIMEOUT_MS = 1000;
/** The response size limit, which is enough for a few thousand nodes. */
const HEALTH_BYTES_MAX = 1024 * 1024;

/** The read replicas of the master at this URL; empty if the request fails. Never rejects. */
export async function fetchReaders(masterUrl: string): Promise<readonly Member[]> {
  try {
    const body = await requestPeer(`${masterUrl}/health`, null, TIMEOUT_MS, {}, HEALTH_BYTES_MAX);
    const { readers } = tryParseObject(body) ?? {};
    return Array.isArray(readers) ? readers.flatMap(parseReader) : [];
  } catch {
    return [];
  }
}

function parseReader(value: unknown): Member[] {
  const { id, url } = (value ?? {}) as Fields;
  return isPeerName(id) && typeof url === 'string' ? [{ id, url }] : [];
}
