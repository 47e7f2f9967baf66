/**
 * Validates acks and heartbeat responses on the master. Validators return a human-readable error,
 * or null if valid.
 */

import { compareBallots } from '../ballot.ts';
import type { Ack, Heartbeat, Prepare } from '../protocol.ts';
import { ballotOf } from '../recovery/best-log.ts';

/** @param ownLength the length of the master's log */
export function problemOfAck(ack: Ack, leadership: Prepare, ownLength: number): string | null {
  const { logId, epoch } = leadership;
  if (ack.logId !== logId) return 'an ack for another log';
  if (ack.epoch !== epoch) return `an ack for epoch ${ack.epoch}, not ${epoch}`;
  // A log that has not been compared yet may be longer, and will be truncated.
  return ack.isLogMatched === false ? null : problemOfLength(ack.length, ownLength);
}

/** @param ownLength the length of the master's log */
export function problemOfHeartbeat(
  answer: Heartbeat | undefined,
  leadership: Prepare,
  ownLength: number,
): string | null {
  if (answer === undefined) return null;
  const isEmpty = answer.logId === null && answer.epoch === 0 && answer.length === 0;
  if (isEmpty) return null;
  // A node that knows another logId but has applied no frame of that log will follow this one.
  const hasNone = answer.prepareReply?.lastEpoch === 0 && answer.length === 0;
  if (answer.logId !== leadership.logId)
    return hasNone ? null : 'log-mismatch: the node has a different log';
  return isLogMatched(answer, leadership) ? problemOfLength(answer.length, ownLength) : null;
}

/**
 * Whether the secondary has promised a newer ballot for the same log, so another master exists or
 * soon will.
 */
export function tellsOfNewer(answer: Heartbeat, leadership: Prepare): boolean {
  return answer.logId === leadership.logId && compareBallots(ballotOf(answer), leadership) > 0;
}

function problemOfLength(length: number, ownLength: number): string | null {
  if (length <= ownLength) return null;
  return `the node reports ${length} messages, but the master has only ${ownLength}`;
}

/**
 * Whether the secondary's log has been compared with the master's. Without a prepare reply, it must
 * be empty or have the master's epoch.
 */
export function isLogMatched(answer: Heartbeat, leadership: Prepare): boolean {
  const { epoch, length, prepareReply } = answer;
  return prepareReply?.isLogMatched ?? (length === 0 || epoch === leadership.epoch);
}
