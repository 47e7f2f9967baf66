/**
 * Keeps the messages that a consumer holds through a takeover. Logs can begin at different seqs: a
 * deposed master may have made a trim that reached few nodes or none. A consumer that was created
 * under a later master can hold messages that those nodes no longer have.
 *
 * A log cannot be extended backwards. Such a node therefore leaves the election to a member that has
 * the messages, and a candidate fetches them before it fetches from such a node.
 */
import { isSameBallot } from '../ballot.ts';
import type { Replica } from '../log/replica.ts';
import type { HeartbeatResponse } from '../rpc.ts';
import { listOfferedLogs, type OfferedLog } from './best-log.ts';

type Responses = ReadonlyMap<number, HeartbeatResponse>;

/**
 * The responders that have held messages from before `start`, and every later entry up to `start`.
 * The log that begins first comes first.
 */
export function listLogsWithHeld(
  replica: Replica,
  responses: Responses,
  start: number,
): OfferedLog[] {
  const logs = listOfferedLogs(responses).filter(
    (log) => log.logId === replica.logId && log.start < start && log.length >= start - 1,
  );
  if (logs.length === 0 || replica.table.heldFrom >= start) return [];
  return logs.sort((a, b) => a.start - b.start);
}

/**
 * The logs to fetch from, in order; none if the local log is the best. A log with the same newest
 * epoch start marker is a prefix of the best log, so fetching it first changes only the start.
 */
export function planFetches(
  replica: Replica,
  responses: Responses,
  best: OfferedLog | null,
): OfferedLog[] {
  if (best === null || best.secondary === null) return [];
  const prefix = listLogsWithHeld(replica, responses, best.start).find(({ lastBallot }) =>
    isSameBallot(lastBallot, best.lastBallot),
  );
  return prefix === undefined ? [best] : [prefix, best];
}
