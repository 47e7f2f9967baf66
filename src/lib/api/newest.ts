/**
 * Where `last=N` counts from: the end of the cluster's log, which is not here while this node is still filling, or if it was
 * the master and was replaced.
 */
import type { ReadEnd } from '../core/concerns/read-barrier.ts';
import { type ReadConcern, shownTo } from '../core/concerns/read-concern.ts';
import { NEWEST_POLL_MS, READ_WAIT_MS } from '../http/limits.ts';
import { problemOf } from '../http/problems.ts';
import type { RequestContext } from '../http/request-context.ts';
import { awaitShown, type LateStart, type NewestStart } from './message-events.ts';
import type { NodePort } from './ports.ts';

/** How long the headers of a tail wait for its position, in ms. The typed client times out after 5 s. */
const HEADERS_WAIT_MS = 3000;
/** The same at a node without a complete log, whose master may not have been started yet. */
const INCOMPLETE_HEADERS_WAIT_MS = 1000;

type Interruption = ReadEnd | 'gone';

/**
 * The seq of the newest entry for readers of this concern, as far as this node knows, whether it is here or not. Waits while
 * it cannot know, until `deadline`; else why the wait has ended.
 * @param confirmDeadline how long a master waits for its leadership check
 */
export function newestSeq(
  port: NodePort,
  context: RequestContext,
  concern: ReadConcern,
  deadline: number,
  confirmDeadline = Math.max(deadline, port.now() + READ_WAIT_MS),
): Promise<number | Interruption> {
  const { core } = port;
  return poll(port, context, deadline, async () => {
    const isSure = core.activeMaster === null || (await mayCountAsMaster(port, confirmDeadline));
    const { toldLength } = core;
    return isSure && toldLength !== null ? Math.max(toldLength, shownTo(core, concern)) : null;
  });
}

/**
 * Where a tail of the newest `count` entries starts. Call it before the headers are sent: no entry that is appended
 * after them precedes the result. If the node cannot find the position in time, the result is a function that finds it
 * later. Rejects with 503 at a fenced master.
 */
export async function startOfNewest(
  port: NodePort,
  context: RequestContext,
  concern: ReadConcern,
  count: number,
): Promise<NewestStart | LateStart> {
  const { core } = port;
  const requestTime = Date.now();
  const startAt = (end: number) => ({
    first: Math.max(core.log.start, end - count + 1),
    epoch: core.epoch,
  });
  const deadline = port.now() + (core.isComplete ? HEADERS_WAIT_MS : INCOMPLETE_HEADERS_WAIT_MS);
  const end = await newestSeq(port, context, concern, deadline, deadline);
  if (typeof end === 'number') return startAt(end);
  return async () => {
    const lateDeadline = port.now() + READ_WAIT_MS;
    const found = await newestSeq(port, context, concern, lateDeadline);
    // While there is no master, a node that had the log shows its own end: what comes later goes on from there.
    const lateEnd = found === 'time-is-up' && core.lack === null ? shownTo(core, concern) : found;
    if (typeof lateEnd !== 'number') return lateEnd;
    // This end may include entries that were appended after the headers. Only their timestamps identify them.
    const endAtRequest = await poll(port, context, lateDeadline, () => {
      const older = core.log.firstSince(requestTime) - 1;
      return older < core.log.length || older >= lateEnd ? Math.min(older, lateEnd) : null;
    });
    return typeof endAtRequest === 'number' ? startAt(endAtRequest) : endAtRequest;
  };
}

/** Whether this master may count from the end of its own log: a majority has confirmed its leadership. */
function mayCountAsMaster(port: NodePort, deadline: number): boolean | Promise<boolean> {
  if (port.core.activeMaster?.leadership === null) return false;
  return new Promise((resolve, reject) => {
    const rejection = port.confirmMaster(deadline, (end) => resolve(end === 'confirmed'));
    if (rejection !== null) reject(problemOf(rejection));
  });
}

/** Calls `probe` until it returns a seq, the deadline passes, the client disconnects or the node stops. */
async function poll(
  port: NodePort,
  { res }: RequestContext,
  deadline: number,
  probe: () => number | null | Promise<number | null>,
): Promise<number | Interruption> {
  for (;;) {
    const seq = await probe();
    if (seq !== null) return seq;
    if (res.destroyed) return 'gone';
    if (port.stopping.aborted) return 'stopping';
    const now = port.now();
    if (now >= deadline) return 'time-is-up';
    const nextAt = Math.min(deadline, now + NEWEST_POLL_MS);
    const end = await awaitShown(port, res, Number.MAX_SAFE_INTEGER, nextAt, 'local');
    if (end === 'stopping' || end === 'gone') return end;
  }
}
