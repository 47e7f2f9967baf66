/** The receipt of an append, and the errors of an append that is stored but whose write concern cannot be met. */

import { HttpProblem } from '../../../protocol/problems.ts';
import type { Accepted } from '../../core/appends.ts';
import type { WaitEnd } from '../../core/concerns/write-concern.ts';
import type { Master } from '../../core/master.ts';
import type { NodePort } from '../ports.ts';

/** The body of a successful append; for a batch it includes `count`. */
export function buildReceipt(
  master: Master,
  { seq, count, w, isDuplicate }: Pick<Accepted, 'seq' | 'count' | 'w' | 'isDuplicate'>,
  epoch: number,
  isBatch: boolean,
): object {
  const { acked, pending } = master.holders(seq + count - 1);
  const receipt = { seq, epoch, w, acked, pending };
  if (!isBatch && !isDuplicate) return receipt;
  return { ...receipt, ...(isBatch && { count }), ...(isDuplicate && { duplicate: true }) };
}

/** 201 for a new append, 200 for a duplicate, 202 if the wait ended before the write concern was met. */
export function receiptStatus(end: WaitEnd, isDuplicate: boolean): number {
  if (end !== 'acked') return 202;
  return isDuplicate ? 200 : 201;
}

const RETRY_HINT =
  'retry at the new master with the same idempotency key; without a key the message may be stored twice';

const WRITE_CONCERN_ERRORS = {
  stopping: [
    'shutting-down',
    'the message is stored, but this node is shutting down before the write concern is met',
  ],
  fenced: [
    'fenced',
    'the message is stored on this node, but another master has taken over and may not have it; ' +
      RETRY_HINT,
  ],
  'stepped-down': [
    'fenced',
    'the message is stored on this node, but it is no longer the master, and the next master may not have the message; ' +
      RETRY_HINT,
  ],
  trimmed: [
    'trimmed',
    'the message was stored and has since been trimmed; nodes that do not have it will not receive it',
  ],
} as const;

/**
 * 503 or 410: the message was stored here, but this incarnation of the master will never see its
 * write concern met.
 */
export function writeConcernError(
  { core }: NodePort,
  { log }: Master,
  end: Exclude<WaitEnd, 'acked' | 'timeout'>,
  receipt: object,
): HttpProblem {
  const [problem, detail] =
    WRITE_CONCERN_ERRORS[end === 'fenced' && core.members !== null ? 'stepped-down' : end];
  const start = end === 'trimmed' ? { start: log.start } : {};
  return new HttpProblem(problem, detail, { ...receipt, ...start, appended: true });
}
