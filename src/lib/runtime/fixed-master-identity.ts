/** The identity that a fixed master sends in its heartbeats; see `core/followed-master.ts`. */
import { createHash } from 'node:crypto';
import type { Member } from '../core/member-list.ts';
import type { FixedMaster } from '../core/protocol.ts';

const DIGEST_LENGTH = 16;

/** The order of the secondaries and the scheme of their URLs do not affect the digest. */
export function identifyFixedMaster(id: string, secondaries: readonly Member[]): FixedMaster {
  const entries = secondaries.map(({ id, url }) => `${id}=${new URL(url).host}`).sort();
  const digest = createHash('sha256').update(entries.join()).digest('hex');
  return { id, secondaries: digest.slice(0, DIGEST_LENGTH) };
}
