/**
 * Reports a `majority` tail whose node cannot commit, because it has no master or no majority. The
 * node keeps the connection open and sends nothing, so the log would seem idle.
 */
import type { Backoff } from '../backoff.ts';
import type { CancelScope } from '../cancel-scope.ts';
import { NoAnswerError } from '../errors.ts';
import type { NodePool } from '../routing/node-pool.ts';
import { LOCAL_HINT } from './local-hint.ts';
import type { Position } from './position.ts';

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

/** The part of a node's position or health that shows a stall. */
interface Progress {
  readonly length: number;
  readonly committed: number;
  readonly stale?: { readonly reason: string };
}

/**
 * Polls the health of the tail's node while no entries arrive. Ends only by throwing.
 * @throws the reason why the connection ended; any error from `onRetry`
 */
export async function reportStalledCommits(
  nodes: NodePool,
  tail: CheckedTail,
  tailCheckMs: number,
): Promise<never> {
  const { url, connection, cursor, retries } = tail;
  let progress: Progress | null = tail.position;
  const findStall = async () => {
    const earlier = progress;
    progress = await nodes.health(connection, url).catch(() => null);
    return progress && describeStall(tail, earlier, progress);
  };
  for (;;) {
    const { last } = cursor;
    await connection.sleep(
      Math.min(hasUncommitted(progress) ? COMMIT_MS : tailCheckMs, tailCheckMs),
    );
    if (cursor.last !== last) {
      progress = null;
      continue;
    }
    let stall = await findStall();
    if (stall === null) continue;
    // The time for which the tail was idle does not count as failing.
    retries.noteResponse();
    for (; stall !== null; stall = await findStall())
      await retries.pause(connection, new NoAnswerError(stall));
    connection.throwIfOver();
    retries.succeeded();
    retries.stallWarning?.suspend();
  }
}

function hasUncommitted(progress: Progress | null): progress is Progress {
  return progress !== null && progress.length > progress.committed;
}

/** Why the node sends no entries; null if the log is idle, or the node commits. */
function describeStall(tail: CheckedTail, earlier: Progress | null, now: Progress): string | null {
  const { length, committed, stale } = now;
  if (length <= committed) return stale ? `${tail.url} gets no entries: ${stale.reason}` : null;
  const isStuck = hasUncommitted(earlier) && earlier.committed === committed;
  if (!isStuck) return null;
  const stall = `${tail.url} has committed ${committed} of its ${length} messages, and the others wait for a master with a majority`;
  return tail.isDefaultConcern ? `${stall}; ${LOCAL_HINT}` : stall;
}
