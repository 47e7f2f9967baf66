/** Decides which sent rows to send again when the cluster has another log than before, or a shorter one. */
import { RESTORED_PREFIX } from '../../protocol/cluster/log-id.ts';
import type { Progress, RelayStore, Row } from './relay-store.ts';

/** The result of a linearizable read. */
export interface LogState {
  readonly logId: string;
  readonly epoch: number;
  readonly start: number;
  readonly length: number;
  readonly position: string;
}

export interface LogChange {
  readonly progress: Progress;
  /** Null for the first log of an outbox. */
  readonly warning: string | null;
}

/**
 * A log counts as restored if its id says so, or if it has a row that was sent to an earlier log.
 * @param isInLog whether the new log has this row
 */
export async function planLogChange(
  store: RelayStore,
  from: Progress,
  { logId, start, length }: LogState,
  isInLog: (row: Row) => Promise<boolean>,
): Promise<LogChange> {
  if (from.logId === null) return { progress: { ...from, logId }, warning: null };
  if (from.logId === logId) {
    const warning = `the log ${logId} has lost sent rows; sending the kept rows again`;
    return { progress: { ...from, doneTurn: from.unrelatedTurn }, warning };
  }
  const limits = Object.entries({ ...from.earlierLogs, [from.logId]: length });
  const earlierLogs = Object.fromEntries(limits.map(([id, seq]) => [id, Math.min(seq, length)]));
  const rewindTo = (turn: number): LogChange => ({
    progress: { logId, earlierLogs, unrelatedTurn: turn, doneTurn: turn },
    warning: `the log ${from.logId} has been restored as ${logId}; sending the kept rows again`,
  });

  // A restore always gives a new id.
  if (!Object.hasOwn(from.earlierLogs, logId)) {
    const oldest = await store.findSent(from.unrelatedTurn, start);
    if (oldest !== undefined && (await isInLog(oldest))) return rewindTo(from.unrelatedTurn);
    // Nodes that have lost their disks may start an empty log before the operator restores the one before it.
    // The restored log then has inherited nothing from that empty log.
    const older = from.unrelatedTurn > 0 ? await store.findSent(0, start) : undefined;
    if (older !== undefined && (await isInLog(older))) {
      if (older.sent?.logId !== from.logId) earlierLogs[from.logId] = 0;
      return rewindTo(0);
    }
    // A repeat is better than a loss.
    if (logId.startsWith(RESTORED_PREFIX)) return rewindTo(0);
  }

  const turn = Math.max(from.doneTurn, await store.findLastSentTurn());
  return {
    progress: {
      logId,
      earlierLogs: { ...from.earlierLogs, [from.logId]: Number.MAX_SAFE_INTEGER },
      unrelatedTurn: turn,
      doneTurn: turn,
    },
    warning: `the log ${logId} is unrelated to the earlier log ${from.logId}; sent rows are not repeated`,
  };
}

/**
 * The seq at which the current log may have inherited this row; null if it cannot have. A row beyond the end that
 * the restored log had at first is lost, even if retention passes its old seq later.
 */
export function findInheritedSeq({ sent }: Row, { logId, earlierLogs }: Progress): number | null {
  if (sent === null) return null;
  // A rebuilt progress lacks the older logs. A row that still names one was skipped at an earlier restore.
  const inheritedSeqMax = earlierLogs[sent.logId] ?? Number.POSITIVE_INFINITY;
  return sent.logId === logId || sent.seq <= inheritedSeqMax ? sent.seq : null;
}
