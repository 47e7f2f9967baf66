/** The identity that a fixed master sends in its heartbeats; see `core/followed-master.ts`. */
import { createHash } from 'node:crypto';
import type { Member } from '../core/member-list.ts';
import type { FixedMaster } from '../core/rpc.ts';

const LIST_DIGEST_LENGTH = 16;
const ADDRESS_DIGEST_LENGTH = 8;
/** A longer list is sent only as one digest, so that the headers stay below the limits of proxies. */
export const ADDRESSES_MAX = 400;

/** The order of the secondaries and the scheme of their URLs do not affect the digests. */
export function identifyFixedMaster(
  { nodeId, bootId }: { readonly nodeId: string; readonly bootId: string },
  secondaries: readonly Member[],
): FixedMaster {
  const entries = secondaries.map(({ id, url }) => `${id}=${new URL(url).host}`).sort();
  // Without the ids: unnamed secondaries are renumbered when one is inserted.
  const addresses = secondaries.map(({ url }) => digest(new URL(url).host, ADDRESS_DIGEST_LENGTH));
  return {
    id: nodeId,
    bootId,
    secondaries: digest(entries.join(), LIST_DIGEST_LENGTH),
    ...(addresses.length <= ADDRESSES_MAX && { addresses: addresses.sort() }),
  };
}

function digest(text: string, length: number): string {
  return createHash('sha256').update(text).digest('hex').slice(0, length);
}
