/**
 * Selects the log that a new master continues: the one with the newest epoch start marker and,
 * among those, the longest (the rule of Raft and Viewstamped Replication). A log that enough
 * complete nodes have takes precedence over all others, because it may have been created, with
 * epoch 1, while all nodes with another log were down. Also contains helpers for interpreting
 * heartbeat responses.
 */

import { RESTORED_PREFIX } from '../../../protocol/cluster/log-id.ts';
import { type Ballot, ballotsCompatible, compareBallots } from '../ballot.ts';
import type { Replica } from '../log/replica.ts';
import type { HeartbeatResponse, Prepare } from '../rpc.ts';

/** A log that a master could continue. `secondary` is null for the master's own log. */
export interface OfferedLog {
  readonly secondary: number | null;
  readonly logId: string;
  /** The ballot of its newest epoch start marker. */
  readonly lastBallot: Ballot;
  readonly start: number;
  readonly length: number;
}

/**
 * The best of the local log and the logs in `responses`; null if there is no log. Ties go to the
 * local log, which needs no fetch.
 *
 * @param hasCompleteQuorum whether enough complete nodes with this logId have responded
 * @param isFixed whether the master is fixed. It then never gives up a restored log: adopting the log of
 *   secondaries that the restore has left out would silently undo that restore.
 */
export function bestLog(
  { logId, log, newestEpochStart: lastBallot, hasLog }: Replica,
  responses: ReadonlyMap<number, HeartbeatResponse>,
  hasCompleteQuorum: (logId: string) => boolean,
  isFixed = false,
): OfferedLog | null {
  const logs = listOfferedLogs(responses);
  if (hasLog) {
    const { start, length } = log;
    logs.push({ secondary: null, logId: logId as string, lastBallot, start, length });
  }
  const rank = ({ secondary }: OfferedLog) => secondary ?? -1;
  const order = (a: OfferedLog, b: OfferedLog) =>
    (ballotsCompatible(a.lastBallot, b.lastBallot)
      ? 0
      : compareBallots(b.lastBallot, a.lastBallot)) ||
    b.length - a.length ||
    rank(a) - rank(b);
  logs.sort(order);
  if (isFixed && hasLog && logId?.startsWith(RESTORED_PREFIX))
    return logs.find((offered) => offered.logId === logId) as OfferedLog;
  return logs.find((offered) => hasCompleteQuorum(offered.logId)) ?? logs[0] ?? null;
}

/** The logs of the responders that have one. */
export function listOfferedLogs(responses: ReadonlyMap<number, HeartbeatResponse>): OfferedLog[] {
  return [...responses].flatMap(([secondary, response]) => {
    const { start = 1, length, epoch, prepareReply } = response;
    const logId = appliedLogId(response);
    const lastBallot = prepareReply
      ? { epoch: prepareReply.lastEpoch, writer: prepareReply.lastWriter }
      : { epoch, writer: '' };
    return logId === null ? [] : [{ secondary, logId, lastBallot, start, length }];
  });
}

/** The secondary's logId if it has applied a frame of that log; otherwise null. */
export function appliedLogId({ logId, length, prepareReply }: HeartbeatResponse): string | null {
  return length > 0 || (prepareReply?.lastEpoch ?? 0) > 0 ? logId : null;
}

/**
 * Whether the secondary has a different log. It then counts as having responded, but cannot promise
 * this prepare.
 */
export function isForeign(response: HeartbeatResponse, { logId }: Prepare): boolean {
  const other = appliedLogId(response);
  return other !== null && other !== logId;
}

/**
 * Whether the secondary received the prepare without promising it, and so still accepts older
 * masters.
 */
export function ignoredPrepare(response: HeartbeatResponse, prepare: Prepare): boolean {
  if (response.prepareReply === null || isForeign(response, prepare)) return false;
  return (
    response.logId !== prepare.logId || compareBallots(newestReportedBallot(response), prepare) < 0
  );
}

/** The newest ballot that the secondary reports having seen. */
export function newestReportedBallot({ epoch, prepareReply }: HeartbeatResponse): Ballot {
  return { epoch, writer: prepareReply?.writer ?? '' };
}
