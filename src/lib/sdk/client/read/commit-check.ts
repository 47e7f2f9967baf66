/**
 * Reports a `majority` tail whose node has entries that stay uncommitted, as without a majority.
 * The node keeps the connection open and sends nothing, so the log would seem idle.
 */
import type { Backoff } from '../backoff.ts';
import type { CancelScope } from '../cancel-scope.ts';
import { NoAnswerError } from '../errors.ts';
import type { Transport } from '../transport.ts';
import { LOCAL_HINT } from './local-hint.ts';
import { fetchPosition, type Position } from './position.ts';

/** How long an entry may stay uncommitted before the first report, in ms. */
const COMMIT_MS = 1000;

export interface CheckedTail {
  readonly url: string;
  readonly connection: CancelScope;
  /** The node's position when the tail connected; null if it sent none. */
  readonly position: Position | null;
  /** Whether the caller has left the read concern to the client. */
  readonly isDefaultConcern: boolean;
  /** The tail's last seq and event id, which change as events arrive. */
  readonly cursor: { readonly last: number; readonly id: string | null };
  readonly retries: Backoff;
}

/**
 * Polls the tail's node while no entries arrive. Ends only by throwing.
 * @throws the reason why the connection ended; any error from `onRetry`
 */
export async function reportStalledCommits(
  transport: Transport,
  tail: CheckedTail,
): Promise<never> {
  const { url, connection, cursor, retries } = tail;
  const { tailCheckMs } = transport;
  const poll = () => fetchPosition(transport, connection, url);
  let { position } = tail;
  for (;;) {
    const earlier = position;
    const { last } = cursor;
    await connection.sleep(
      hasUncommitted(earlier) ? Math.min(COMMIT_MS, tailCheckMs) : tailCheckMs,
    );
    position = cursor.last === last ? await poll() : null;
    if (!hasUncommitted(earlier) || !isStalledAt(position, earlier.committed)) continue;
    retries.noteResponse();
    while (isStalledAt(position, earlier.committed)) {
      await retries.pause(connection, buildError(tail, position));
      position = await poll();
    }
    connection.throwIfOver();
    retries.succeeded();
    retries.stallWarning?.suspend();
  }
}

function hasUncommitted(position: Position | null): position is Position {
  return position !== null && position.length > position.committed;
}

function isStalledAt(position: Position | null, committed: number): position is Position {
  return hasUncommitted(position) && position.committed === committed;
}

function buildError({ url, isDefaultConcern }: CheckedTail, position: Position): NoAnswerError {
  const progress = `${url} has committed ${position.committed} of its ${position.length} messages`;
  const message = `${progress}, and the others wait for a master with a majority`;
  return new NoAnswerError(isDefaultConcern ? `${message}; ${LOCAL_HINT}` : message);
}
