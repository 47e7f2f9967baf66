/** Trims the log, and reports the consumers that the trim waits for. */

import { warnOnRejection } from '../callbacks.ts';
import type { CancelScope } from '../cancel-scope.ts';
import type { TrimOptions } from '../options.ts';
import type { ResponseHead } from '../response-head.ts';
import { pickAckStatus } from '../responses.ts';
import { retryUntilAcked } from '../routing/master-retry.ts';
import type { NodePool } from '../routing/node-pool.ts';
import { emitWarning } from '../stall-warning.ts';
import type { Transport } from '../transport.ts';

/** Why a trim waits, and how to end the wait. */
export function describeHold(consumers: readonly string[]): string {
  const noun = consumers.length === 1 ? 'consumer' : 'consumers';
  const cause = `is waiting for unfinished messages of the ${noun} ${consumers.join(', ')} (holdRetention)`;
  return `${cause}. Run workers, retry or discard the dead letters, or end the hold`;
}

function warnAboutHold(consumers: readonly string[]): void {
  emitWarning(`trim() ${describeHold(consumers)}`);
}

/** Resolves with the new start of the log; see `ReplicatedLogClient.trim`. */
export async function trimLog(
  transport: Transport,
  nodes: NodePool,
  scope: CancelScope,
  before: number,
  { logId = null, onHeld }: TrimOptions,
): Promise<number> {
  const request = {
    call: 'trim',
    method: 'DELETE',
    path: `/messages?before=${before}`,
    headers: logId === null ? {} : { 'log-id': logId },
  } as const;
  const read = (
    { start, heldBy }: { start: number; heldBy?: unknown },
    { status }: ResponseHead,
  ) => {
    const holders = Array.isArray(heldBy) ? heldBy.map(String) : [];
    return { start, holders, status: pickAckStatus(status) };
  };
  const reportHold = warnOnRejection('onHeld', onHeld) ?? warnAboutHold;
  const reported = new Set<string>();
  const report = ({ holders }: ReturnType<typeof read>) => {
    if (holders.every((name) => reported.has(name))) return;
    for (const name of holders) reported.add(name);
    reportHold(holders);
  };
  const waitMs = Number.POSITIVE_INFINITY;
  return (await retryUntilAcked(transport, nodes, scope, request, read, waitMs, report)).start;
}
