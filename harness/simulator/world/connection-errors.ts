/** Connection errors as the calling node sees them. */
import { isDown } from '../../../src/lib/server/replication/unreachable.ts';

/** Classifies this error code with the production code, wrapped as `fetch` would throw it. */
function connectionError(code: string): { readonly reason: string; readonly isDown: boolean } {
  const cause = Object.assign(new Error(code), { code });
  return { reason: code, isDown: isDown(new TypeError('fetch failed', { cause })) };
}

/** The peer is down. */
export const REFUSED = connectionError('ECONNREFUSED');
/** The DNS lookup of the peer failed temporarily. */
export const NO_NAME = connectionError('EAI_AGAIN');
