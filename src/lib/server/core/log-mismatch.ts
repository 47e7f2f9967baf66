/**
 * Detects that the cluster has a different log than this node, as after a restore that has left it out. The
 * node then reports that, and is not ready. Replication and elections do not depend on it.
 */

import { RESTORED_PREFIX } from '../../protocol/cluster/log-id.ts';
import { majorityOf } from './quorum.ts';
import type { LogEvent } from './rejection.ts';
import type { HeartbeatRequest } from './rpc.ts';

const ADVICE =
  "If the cluster's log is the right one, stop this node, move its DATA_DIR away if it has one, and start it empty";

/** Begins each reason that is about different logs. */
const LOG_MISMATCH = 'log-mismatch: ';

/**
 * `node`: the cluster has a different log than this node. `members`: the members have different logs, and
 * no log has a quorum.
 */
export type MismatchKind = 'node' | 'members';

/** Names the log of each member that has one, if they differ; otherwise returns null. */
export function describeDifferentLogs(
  members: readonly { readonly id: string; readonly logId: string | null }[],
): string | null {
  const known = members.filter(({ logId }) => logId !== null);
  if (new Set(known.map(({ logId }) => logId)).size < 2) return null;
  const logs = known.map(({ id, logId }) => `${id} has the log ${logId}`).join(', ');
  return `${LOG_MISMATCH}${logs}. If they have just been restored, restore them again with the same --log-id`;
}

export class LogMismatch {
  readonly #logEvent: (event: LogEvent) => void;
  /** The mismatch and its remedy, human-readable; null if there is none. */
  reason: string | null = null;
  /** When a master of this node's log last sent a heartbeat. */
  #ownMasterAt = Number.NEGATIVE_INFINITY;

  constructor(logEvent: (event: LogEvent) => void) {
    this.#logEvent = logEvent;
  }

  /**
   * On a node that is not the master: checks the sender of a heartbeat. Only masters count, so one restored
   * candidate cannot make the others unready. Nor can any master while one of this node's log is live.
   */
  checkMaster(logId: string, request: HeartbeatRequest, now: number, liveMs: number): void {
    const { prepare, masterLogId, isCandidate } = request;
    if (isCandidate) return;
    if ((prepare?.logId ?? masterLogId) === logId) {
      this.#ownMasterAt = now;
      this.clear();
    } else if (masterLogId !== undefined && now - this.#ownMasterAt >= liveMs) {
      this.#report(logId, masterLogId);
    }
  }

  /**
   * On a master: checks whether a majority of the nodes has one other log.
   * @param reported the log id of each other member; null if it is unknown
   */
  checkMembers(logId: string, reported: readonly (string | null)[]): void {
    const hasMajority = (id: string) =>
      reported.filter((other) => other === id).length >= majorityOf(reported.length + 1);
    const clusterLogId = reported.find((id) => id !== null && id !== logId && hasMajority(id));
    if (clusterLogId) this.#report(logId, clusterLogId);
    else this.clear();
  }

  clear(): void {
    this.reason = null;
  }

  #report(logId: string, clusterLogId: string): void {
    const isNew = this.reason === null;
    const cause = logId.startsWith(RESTORED_PREFIX)
      ? `as after a restore of only some nodes, or with another --log-id. If this node's log is the right one, restore the others with --over --log-id ${logId}`
      : 'as after a restore without this node or with another --log-id';
    const reason = `${LOG_MISMATCH}this node has the log ${logId}, but the cluster has a different log, ${clusterLogId}, ${cause}. ${ADVICE}`;
    this.reason = reason;
    const fields = { logId, clusterLogId, reason };
    if (isNew) this.#logEvent({ level: 'error', event: 'log-mismatch', fields });
  }
}
