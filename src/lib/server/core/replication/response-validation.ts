/**
 * Validates acks and heartbeat responses on the master. Validators return a human-readable error,
 * or null if valid.
 */

import { compareBallots } from '../ballot.ts';
import { newestReportedBallot } from '../recovery/best-log.ts';
import type { Ack, HeartbeatResponse, LiveMaster, Prepare } from '../rpc.ts';

/** @param ownLength the length of the master's log */
export function validateAck(ack: Ack, leadership: Prepare, ownLength: number): string | null {
  const { logId, epoch } = leadership;
  if (ack.logId !== logId) return 'an ack for another log';
  if (ack.epoch !== epoch) return `an ack for epoch ${ack.epoch}, not ${epoch}`;
  // A log that has not been compared yet may be longer, and will be truncated.
  return ack.isLogMatched === false ? null : validateLength(ack.length, ownLength);
}

/** @param ownLength the length of the master's log */
export function validateHeartbeat(
  response: HeartbeatResponse | undefined,
  leadership: Prepare,
  ownLength: number,
): string | null {
  if (response === undefined) return null;
  const isEmpty = response.logId === null && response.epoch === 0 && response.length === 0;
  if (isEmpty) return null;
  // A node that knows another logId but has applied no frame of that log will follow this one.
  const hasNoLog = response.prepareReply?.lastEpoch === 0 && response.length === 0;
  if (response.logId !== leadership.logId)
    return hasNoLog ? null : 'log-mismatch: the node has a different log';
  return isLogMatched(response, leadership) ? validateLength(response.length, ownLength) : null;
}

/**
 * Whether the secondary has promised a newer ballot for the same log, so another master exists or
 * soon will.
 */
export function reportsNewerBallot(response: HeartbeatResponse, leadership: Prepare): boolean {
  return (
    response.logId === leadership.logId &&
    compareBallots(newestReportedBallot(response), leadership) > 0
  );
}

function validateLength(length: number, ownLength: number): string | null {
  if (length <= ownLength) return null;
  return `the node reports ${length} messages, but the master has only ${ownLength}`;
}

/**
 * Whether the secondary's log has been compared with the master's. Without a prepare reply, it must
 * be empty or have the master's epoch.
 */
export function isLogMatched(response: HeartbeatResponse, leadership: Prepare): boolean {
  const { epoch, length, prepareReply } = response;
  return prepareReply?.isLogMatched ?? (length === 0 || epoch === leadership.epoch);
}

/** Why the node `id` cannot be used: it has ignored the request in favour of `master`. */
export function followsLiveMaster(id: string, master: LiveMaster, isFixed: boolean): string {
  const advice = isFixed ? '; check that SECONDARIES lists no node of another cluster' : '';
  return `${id} follows a live master: ${master.id}${advice}`;
}
