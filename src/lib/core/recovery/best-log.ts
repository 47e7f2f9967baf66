/**
 * Selects the log that a new master continues: the one with the newest epoch start marker and,
 * among those, the longest (the rule of Raft and Viewstamped Replication). A log that enough
 * complete nodes have takes precedence over all others, because it may have been created, with
 * epoch 1, while all nodes with another log were down. Also contains helpers for interpreting
 * heartbeat responses.
 */

import { type Ballot, compareBallots, goTogether } from '../ballot.ts';
import type { Replica } from '../log/replica.ts';
import type { Heartbeat, Prepare } from '../protocol.ts';

/** A log that a master could continue. `secondary` is null for the master's own log. */
export interface OfferedLog {
  readonly secondary: number | null;
  readonly logId: string;
  /** The ballot of its newest epoch start marker. */
  readonly newest: Ballot;
  readonly length: number;
}

/**
 * The best of the local log and the logs in `responses`; null if there is no log. Ties go to the
 * local log, which needs no fetch.
 *
 * @param hasCompleteQuorum whether enough complete nodes with this logId have responded
 */
export function bestLog(
  { logId, log, newest, hasLog }: Replica,
  answers: ReadonlyMap<number, Heartbeat>,
  isVouchedFor: (logId: string) => boolean,
): OfferedLog | null {
  const logs: OfferedLog[] = [];
  if (hasLog) {
    logs.push({ secondary: null, logId: logId as string, newest, length: log.length });
  }
  for (const [secondary, answer] of answers) {
    const { length, epoch, prepareReply } = answer;
    const id = logOf(answer);
    if (id === null) continue;
    const newest = prepareReply && {
      epoch: prepareReply.lastEpoch,
      writer: prepareReply.lastWriter,
    };
    logs.push({ secondary, logId: id, newest: newest ?? { epoch, writer: '' }, length });
  }
  const rank = ({ secondary }: OfferedLog) => secondary ?? -1;
  const order = (a: OfferedLog, b: OfferedLog) =>
    (goTogether(a.newest, b.newest) ? 0 : compareBallots(b.newest, a.newest)) ||
    b.length - a.length ||
    rank(a) - rank(b);
  logs.sort(order);
  return logs.find((one) => isVouchedFor(one.logId)) ?? logs[0] ?? null;
}

/** The secondary's logId if it has applied a frame of that log; otherwise null. */
export function logOf({ logId, length, prepareReply }: Heartbeat): string | null {
  return length > 0 || (prepareReply?.lastEpoch ?? 0) > 0 ? logId : null;
}

/**
 * Whether the secondary has a different log. It then counts as having responded, but cannot promise
 * this prepare.
 */
export function isForeign(answer: Heartbeat, { logId }: Prepare): boolean {
  const other = logOf(answer);
  return other !== null && other !== logId;
}

/**
 * Whether the secondary received the prepare without promising it, and so still accepts older
 * masters.
 */
export function isDeaf(answer: Heartbeat, prepare: Prepare): boolean {
  if (answer.prepareReply === null || isForeign(answer, prepare)) return false;
  return answer.logId !== prepare.logId || compareBallots(ballotOf(answer), prepare) < 0;
}

/** The newest ballot that the secondary reports having seen. */
export function ballotOf({ epoch, prepareReply }: Heartbeat): Ballot {
  return { epoch, writer: prepareReply?.writer ?? '' };
}
