/**
 * Finds the position that `last=N` counts back from: the end of the cluster's log. It differs from
 * the end of the local log while this node is catching up, or if it is a deposed master. While no
 * master is available, a complete node counts from the end of its own log.
 */

import { READ_WAIT_MS } from '../../../protocol/limits.ts';
import { HttpProblem } from '../../../protocol/problems.ts';
import { type ReadConcern, visibleLengthFor } from '../../../protocol/reads/read-concern.ts';
import type { ReadEnd } from '../../core/concerns/read-barrier.ts';
import type { ConfirmEnd } from '../../core/concerns/read-index.ts';
import type { Master } from '../../core/master.ts';
import type { Rejection } from '../../core/rejection.ts';
import type { ReadContext } from '../../http/inbound/request-context.ts';
import { toHttpProblem } from '../../http/rejections.ts';
import type { NodePort } from '../ports.ts';
import { LAST_N_POLL_MS } from './limits.ts';
import { findTimeBlock, prepareRead } from './prepare-read.ts';
import { awaitVisible } from './visibility.ts';

/** How long a tail delays its headers to find its start, in ms. The client times out after 5 s. */
const HEADERS_WAIT_MS = 3000;
/** That delay at a node without a complete log, whose master may not have been started yet. */
const INCOMPLETE_HEADERS_WAIT_MS = 1000;

/** How long a tail waits for the commit of the entries that the node already has, in ms. */
const COMMIT_WAIT_MS = 1000;

/** After this long without a heartbeat or a frame, a node stops waiting for a master, in ms. */
export const MASTER_SILENCE_MS = 3000;

type Interruption = ReadEnd | 'gone';

/** The first seq of a `last=N` tail. The entries before it need not be on this node yet. */
export interface LastNStart {
  readonly first: number;
  /** The newest epoch known when `first` was chosen. Entries of later epochs were not counted. */
  readonly epoch: number;
}

/** Resolves with the first seq or, after a few seconds, with the reason why it is still unknown. */
export type LateStart = () => Promise<LastNStart | Interruption>;

/**
 * The last seq of the cluster's log, or `seqMax` if that is lower. Throws 503 `not-caught-up` if this
 * node cannot determine it in time.
 */
export async function requireClusterEnd(
  port: NodePort,
  context: ReadContext,
  concern: ReadConcern,
  deadline: number,
  seqMax: number,
): Promise<number> {
  const seq = await awaitClusterEnd(port, context, concern, deadline, seqMax);
  if (typeof seq === 'number') return seq;
  if (seq === 'gone') return 0;
  if (seq === 'stopping') throw new HttpProblem('shutting-down', 'this node is stopping');
  const { length } = port.core;
  const detail =
    'this node has not learned the end of the log from a master yet; retry, use another node, or read without `last`';
  throw new HttpProblem('not-caught-up', detail, { length, minSeq: length + 1 });
}

/**
 * The seq that a `last=N` page must reach. Waits until that seq is visible on this node, or until
 * `deadline`. Returns 0 if the end of the local log applies. Rejects with 503 at a master that is
 * fenced, or recovering without a complete log.
 */
async function awaitClusterEnd(
  port: NodePort,
  context: ReadContext,
  concern: ReadConcern,
  deadline: number,
  seqMax: number,
): Promise<number | Interruption> {
  const { core } = port;
  if (core.activeMaster?.leadership === null && !core.mayReadWithoutMaster) {
    throw toHttpProblem(core.activeMaster.writeRejection() as Rejection);
  }
  const end = await findClusterEnd(port, context, concern, deadline);
  if (end === 'no-master') return 0;
  if (end === 'timeout' && core.mayReadWithoutMaster) return Math.min(core.announcedLength, seqMax);
  if (typeof end !== 'number') return end;
  const seq = Math.min(end, seqMax);
  // The master may fail before it has sent the entries.
  const probe = () =>
    visibleLengthFor(core, concern) >= seq ? seq : isWithoutMaster(port) ? 0 : null;
  const reached = await poll(port, context, deadline, probe, { seq, concern });
  return reached === 'timeout' ? seq : reached;
}

/**
 * The start of a tail of the newest `count` entries. Call it before the headers are sent, so that
 * the tail includes every entry that is appended after them. If the node cannot find the start in
 * time, the result is a function that finds it later. Rejects with 503 at a fenced master.
 */
export async function findLastNStart(
  port: NodePort,
  context: ReadContext,
  concern: ReadConcern,
  count: number,
): Promise<LastNStart | LateStart> {
  const { core } = port;
  const requestTime = Date.now();
  const stored = core.length;
  const buildStart = (end: number) => ({
    first: Math.max(core.log.start, end - count + 1),
    epoch: end > core.length ? core.epoch : core.logEpoch,
  });
  const deadline = port.now() + (core.isComplete ? HEADERS_WAIT_MS : INCOMPLETE_HEADERS_WAIT_MS);
  const end = await findClusterEnd(port, context, concern, deadline, deadline);
  if (typeof end === 'number') {
    // A secondary learns of a commit after the client does, so its entries may be acknowledged already.
    const commitDeadline = Math.min(deadline, port.now() + COMMIT_WAIT_MS);
    if (end < stored) await awaitVisible(port, context.res, stored, commitDeadline, concern);
    return buildStart(Math.max(end, Math.min(stored, visibleLengthFor(core, concern))));
  }
  if (core.mayReadWithoutMaster) {
    // A restarted node does not know the commit index yet. Counting back from its own commit index
    // would replay the whole log.
    const localEnd = core.notReadyReason === null ? visibleLengthFor(core, concern) : core.length;
    const needsLocalEntries = end === 'no-master' && count > 0;
    return buildStart(needsLocalEntries ? localEnd : Math.max(localEnd, core.announcedLength));
  }
  return async () => {
    const lateDeadline = port.now() + READ_WAIT_MS;
    const found = await findClusterEnd(port, context, concern, lateDeadline);
    // Without a master, a node that had caught up uses the end of its own log, and later entries
    // continue from there.
    const usesLocalEnd =
      found === 'no-master' || (found === 'timeout' && core.notReadyReason === null);
    const lateEnd = usesLocalEnd ? visibleLengthFor(core, concern) : found;
    if (typeof lateEnd !== 'number') return lateEnd;
    // `lateEnd` may include entries that were appended after the headers were sent. Only their
    // timestamps identify them.
    const endAtRequest = await poll(port, context, lateDeadline, async () => {
      await prepareRead(context.res, core.log, [findTimeBlock(core.log, requestTime)]);
      const older = core.log.firstSince(requestTime) - 1;
      return older < core.log.length || older >= lateEnd ? Math.min(older, lateEnd) : null;
    });
    return typeof endAtRequest === 'number' ? buildStart(endAtRequest) : endAtRequest;
  };
}

/**
 * The last seq of the cluster's log at this read concern, as far as this node knows, even if that
 * entry has not arrived yet. Waits until it is known or until `deadline`, and otherwise returns why
 * the wait ended.
 * @param confirmDeadline how long a master waits for its leadership check
 */
function findClusterEnd(
  port: NodePort,
  context: ReadContext,
  concern: ReadConcern,
  deadline: number,
  confirmDeadline = Math.max(deadline, port.now() + READ_WAIT_MS),
): Promise<number | 'no-master' | Interruption> {
  const { core } = port;
  return poll<number | 'no-master'>(port, context, deadline, async () => {
    const { activeMaster: master } = core;
    const isConfirmed = master === null || (await mayCountAsMaster(port, master, confirmDeadline));
    if (isWithoutMaster(port)) return 'no-master';
    const { masterLength } = core;
    return isConfirmed && masterLength !== null
      ? Math.max(masterLength, visibleLengthFor(core, concern))
      : null;
  });
}

/** Whether this node has stopped waiting for a master, and may count from the end of its own log. */
function isWithoutMaster(port: NodePort): boolean {
  const { core } = port;
  return core.mayReadWithoutMaster && core.masterSilenceMs(port.now()) >= MASTER_SILENCE_MS;
}

/**
 * Whether this master may count from the end of its own log. An elected master needs a majority to
 * confirm its leadership, unless too many disks are lost for any election. Only an operator replaces
 * a fixed master, so that master just waits until the available secondaries could have fenced it.
 * Rejects with 503 once the master is fenced.
 */
async function mayCountAsMaster(
  port: NodePort,
  master: Master,
  deadline: number,
): Promise<boolean> {
  if (master.fencedBy !== null) throw toHttpProblem(master.writeRejection() as Rejection);
  if (master.leadership === null) return false;
  if (port.core.memberList !== null) {
    return master.hasLostVoterMajority || (await checkLeadership(port, deadline)) === 'confirmed';
  }
  const { available, required } = master.quorum();
  if (available < required) return true;
  // A heartbeat in flight may have to time out before the next one is sent.
  const end = await checkLeadership(
    port,
    Math.min(deadline, port.now() + 2 * port.responseTimeoutMs),
  );
  return end === 'confirmed' || end === 'timeout';
}

function checkLeadership(port: NodePort, deadline: number): Promise<ConfirmEnd> {
  return new Promise((resolve, reject) => {
    const rejection = port.confirmMaster(deadline, resolve);
    if (rejection !== null) reject(toHttpProblem(rejection));
  });
}

/**
 * Calls `probe` until it returns a value, the deadline passes, the client disconnects or the node stops.
 * @param wakeAt an entry whose arrival ends the pause between two calls
 */
async function poll<Value>(
  port: NodePort,
  { res }: ReadContext,
  deadline: number,
  probe: () => Value | null | Promise<Value | null>,
  wakeAt: { seq: number; concern: ReadConcern } = {
    seq: Number.MAX_SAFE_INTEGER,
    concern: 'local',
  },
): Promise<Value | Interruption> {
  for (;;) {
    const value = await probe();
    if (value !== null) return value;
    if (res.destroyed) return 'gone';
    if (port.stopping.aborted) return 'stopping';
    const now = port.now();
    if (now >= deadline) return 'timeout';
    const nextAt = Math.min(deadline, now + LAST_N_POLL_MS);
    const end = await awaitVisible(port, res, wakeAt.seq, nextAt, wakeAt.concern);
    if (end === 'stopping' || end === 'gone') return end;
  }
}
