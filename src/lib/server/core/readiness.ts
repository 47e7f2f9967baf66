/**
 * Readiness of a node that is not the master. Until a node is ready, stopping another one could
 * remove the last copy of a message, or the majority needed for an election. A rolling restart
 * therefore waits for it.
 */

export interface CatchUpState {
  /** Whether this incarnation has had contact with a master, or has been the master. */
  readonly hasSeenMaster: boolean;
  /** Whether the log has been compared with the master's and has reached `catchUpLength`. */
  readonly hasCaughtUp: boolean;
  readonly catchUpLength: number;
  /** The durable length of the log. */
  readonly length: number;
  /** Whether the member list names this node, but with a disk that it no longer has. */
  readonly isDiskReplaced: boolean;
}

/** Why a node's data may be out of date. */
export interface Staleness {
  readonly reason: string;
  /** Whether a master is running, but rejects this node. */
  readonly isRejected: boolean;
}

/** Why the node is not ready, human-readable; null if it is. */
export function notReadyReason(state: CatchUpState): string | null {
  const { hasSeenMaster, hasCaughtUp, catchUpLength, length, isDiskReplaced } = state;
  if (!hasCaughtUp) {
    if (!hasSeenMaster) return 'no contact with a master since this node started';
    return length < catchUpLength
      ? `this node has ${formatCount(length)} of ${formatCount(catchUpLength)} messages`
      : "this node has not compared its log with the master's yet";
  }
  return isDiskReplaced ? 'the new disk of this node is not in the member list yet' : null;
}

/** Formats a number with thousands separators: `1,200`. */
function formatCount(count: number): string {
  return count.toLocaleString('en');
}
