/**
 * Detects that a tail resumes after an entry that the cluster has lost, as after a restore from a
 * backup. A node cannot distinguish that from its own lag, so it sends nothing, possibly until its
 * log is as long again. A linearizable read can: its result includes every committed entry.
 */

import { splitEventId } from '../../../protocol/reads/event-id-format.ts';
import type { CancelScope } from '../cancel-scope.ts';
import type { ResponseHead } from '../response-head.ts';
import type { LogReset } from '../responses.ts';
import { addFilter, type TagFilter } from '../tags.ts';
import type { Transport } from '../transport.ts';
import { fetchPosition, type Position, parsePosition } from './position.ts';

/** A node that only lags usually catches up within this time, so most tails never check. */
const FIRST_CHECK_MS = 1000;

/** The reset that a node would send, with the id of the entry before `reset.from`. */
export interface LostPosition {
  readonly id: string;
  readonly reset: LogReset;
}

/** The committed end of the log, and the event id of its last entry. */
type LogEnd = Position & { readonly id: string };

/**
 * Resolves with a reset once the entry `id` is known to be lost, or with null once the node can
 * decide by itself.
 * @param tags the tail's filter, without which a token with `reads` cannot read
 * @param isWaiting whether the tail is still at `id`
 * @throws the reason why the scope ended
 */
export async function waitForLostPosition(
  transport: Transport,
  scope: CancelScope,
  urls: readonly string[],
  id: string,
  tags: TagFilter | undefined,
  isWaiting: () => boolean,
): Promise<LostPosition | null> {
  const lost = splitEventId(id);
  for (let pauseMs = FIRST_CHECK_MS; ; pauseMs *= 2) {
    await scope.sleep(Math.min(pauseMs, transport.tailCheckMs));
    if (!isWaiting()) return null;
    const end = await fetchLogEnd(transport, scope, urls, tags);
    // The end of an empty log has no id that shows whether it is the same log.
    if (end === null || end.logId === null || end.length === 0) continue;
    const kept = splitEventId(end.id);
    if (kept.seq >= lost.seq || kept.log !== lost.log) return null;
    // The id may come from a local read, of an entry that is about to be committed.
    const positions = await Promise.all(urls.map((url) => fetchPosition(transport, scope, url)));
    if (positions.some((node) => node?.logId === end.logId && node.length >= lost.seq)) continue;
    // Logs that agree on the ballot of an entry agree on all earlier entries.
    if (kept.ballots === lost.ballots)
      return { id: end.id, reset: { from: kept.seq + 1, logId: end.logId, reason: 'cut' } };
    const reason = end.start > 1 ? 'trimmed' : 'cut';
    return { id: String(end.start - 1), reset: { from: end.start, logId: end.logId, reason } };
  }
}

/** Returns null if no node can serve a linearizable read now. */
async function fetchLogEnd(
  transport: Transport,
  scope: CancelScope,
  urls: readonly string[],
  tags: TagFilter | undefined,
): Promise<LogEnd | null> {
  const query = new URLSearchParams('readConcern=linearizable&last=0');
  addFilter(query, tags);
  const request = { path: `/messages?${query}` };
  const read = (_body: unknown, { headers }: ResponseHead) => ({
    ...parsePosition(headers),
    id: headers.get('log-position') ?? '',
  });
  for (const url of urls) {
    const end = await transport.requestJson(scope, url, request, read).catch(() => null);
    if (end !== null) return end;
  }
  return null;
}
