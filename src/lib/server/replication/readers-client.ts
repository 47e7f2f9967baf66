/**
 * Fetches the list of read replicas, which only the master knows, from the master's `/health`.
 */
import type { Member } from '../core/member-list.ts';
import { type Fields, isPeerName, tryParseObject } from '../wire/fields.ts';
import { fetchMasterHealth } from './health-client.ts';
import type { Partition } from './partition.ts';

/** The request timeout, in ms. */
const TIMEOUT_MS = 1000;

/** The read replicas of the master at this URL; empty if the request fails. Never rejects. */
export async function fetchReaders(
  masterUrl: string,
  partition: Partition,
): Promise<readonly Member[]> {
  try {
    const body = await fetchMasterHealth(masterUrl, partition, TIMEOUT_MS);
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
