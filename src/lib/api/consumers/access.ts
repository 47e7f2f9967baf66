/**
 * Helpers for all consumer requests at the master: finding the consumer, and waiting for a
 * majority.
 */
import type { Consumer } from '../../core/consumers/consumer.ts';
import type { ReplicatedEnd } from '../../core/consumers/coordinator.ts';
import type { Master } from '../../core/master.ts';
import type { Rejection } from '../../core/rejection.ts';
import { HttpProblem, toHttpProblem } from '../../http/problems.ts';
import { READ_WAIT_MS } from '../../wire/limits.ts';
import { confirmLeadership } from '../leadership-check.ts';
import { type NodePort, requireMaster } from '../ports.ts';

/** The master of this node. Throws a 421 or 503 unless it accepts writes. */
export function requireWritable(port: NodePort): Master {
  const master = requireMaster(port);
  const rejection = master.writeRejection();
  if (rejection !== null) throw toHttpProblem(rejection);
  return master;
}

export function noSuchConsumer(name: string): Rejection {
  return { kind: 'rejected', problem: 'no-such-consumer', name };
}

/**
 * Throws a rejection that depends on the consumer table. An elected master first checks its
 * leadership, because a deposed master may have an outdated table.
 */
export async function rejectConfirmed(port: NodePort, rejection: Rejection): Promise<never> {
  const isConfirmed = port.core.members === null || (await confirmLeadership(port));
  throw toHttpProblem(isConfirmed ? rejection : port.core.notMasterRejection(port.now()));
}

/** Calls `use` in the same step in which the consumer is found. Rejects with a 404 if it does not exist. */
export function withConsumer<Result>(
  port: NodePort,
  name: string,
  use: (consumer: Consumer, master: Master) => Promise<Result>,
): Promise<Result> {
  const master = requireWritable(port);
  const consumer = master.consumers.get(name);
  if (consumer !== undefined) return use(consumer, master);
  // A client that retries a `DELETE` treats a 404 as success. So the 404 is sent only after a
  // majority has stored the deletion.
  return replicated(port, master).then(() => rejectConfirmed(port, noSuchConsumer(name)));
}

/**
 * Resolves when a majority has stored all changes to the consumer table so far. Rejects with a 503
 * if that cannot be confirmed.
 */
export async function replicated(port: NodePort, master: Master): Promise<void> {
  const end = await new Promise<ReplicatedEnd>((resolve) => {
    if (master.fencedBy !== null) resolve('fenced');
    else master.consumers.awaitReplicated(port.now() + READ_WAIT_MS, resolve);
    port.flushSoon();
  });
  if (end === 'acked') return;
  if (end !== 'timeout') throw toHttpProblem(master.writeRejection() as Rejection);
  const detail = `no majority has stored the consumers' new state within ${READ_WAIT_MS} ms; the request may still take effect, and is safe to retry`;
  throw new HttpProblem('not-replicated', detail);
}
