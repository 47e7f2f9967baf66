/**
 * Which entries a read may return: its read concern, the waits for an entry to become visible, and
 * the 410 for an entry that is trimmed.
 */

import { HttpProblem } from '../../../protocol/problems.ts';
import { type ReadConcern, visibleLengthFor } from '../../../protocol/reads/read-concern.ts';
import type { ReadEnd } from '../../core/concerns/read-barrier.ts';
import { whenClosed } from '../../http/inbound/closed.ts';
import type { Reply } from '../../http/inbound/reply.ts';
import type { HeaderList, ReadContext } from '../../http/inbound/request-context.ts';
import { toHttpProblem } from '../../http/rejections.ts';
import type { LogView, NodePort } from '../ports.ts';
import { getReadIndex, type MasterLength } from './linearizable.ts';

/** Parses `readConcern`, ignoring case. Throws 400 `bad-request` for an unknown value. */
export function parseReadConcern(
  parameters: ReadonlyMap<string, string>,
): ReadConcern | 'linearizable' {
  const value = (parameters.get('readConcern') ?? 'local').toLowerCase();
  if (value === 'local' || value === 'majority' || value === 'linearizable') return value;
  throw new HttpProblem('bad-request', "'readConcern' must be local, majority or linearizable");
}

/**
 * Returns the read concern that decides which entries are visible. A linearizable read becomes a
 * `majority` read, after waiting until everything that was acknowledged before the request is
 * committed here.
 */
export async function resolveReadConcern(
  port: NodePort,
  masterLength: MasterLength | null,
  context: ReadContext,
  concern: ReadConcern | 'linearizable',
): Promise<{ readonly concern: ReadConcern; readonly applied: HeaderList }> {
  if (concern !== 'linearizable') return { concern, applied: [] };
  using _admission = port.waitLimits.linearizable.admit(context);
  const { length, deadline, applied } = await getReadIndex(port, masterLength, context);
  await requireVisible(port, context, { seq: length, concern: 'majority', deadline }, () => {
    const detail = `this node's commit index is ${port.core.committed}, and has not reached the read index ${length} yet`;
    return new HttpProblem('not-linearizable', detail);
  });
  return { concern: 'majority', applied };
}

/**
 * Resolves when `seq` is visible at this read concern, or when the client disconnects. Rejects with
 * `timeoutProblem()` at the deadline, and with 503 `shutting-down` if the node stops.
 */
export async function requireVisible(
  port: NodePort,
  { res }: ReadContext,
  { seq, concern, deadline }: { seq: number; concern: ReadConcern; deadline: number },
  timeoutProblem: () => HttpProblem,
): Promise<void> {
  while (visibleLengthFor(port.core, concern) < seq && !res.destroyed) {
    if (port.now() >= deadline) throw timeoutProblem();
    const end = await awaitVisible(port, res, seq, deadline, concern);
    if (end === 'stopping') throw new HttpProblem('shutting-down', 'this node is stopping');
  }
}

/**
 * Like `NodePort.awaitVisible`, but also resolves when the client disconnects.
 * @param wake receives a function that ends the wait early
 */
export function awaitVisible(
  port: NodePort,
  res: Reply,
  seq: number,
  deadline: number,
  concern: ReadConcern,
  wake?: { now: () => void },
): Promise<ReadEnd | 'gone'> {
  return new Promise((resolve) => {
    const onClose = () => {
      if (waiter !== null) port.cancelRead(waiter);
      resolve('gone');
    };
    const onEnd = (end: ReadEnd) => {
      res.removeListener('close', onClose);
      resolve(end);
    };
    const waiter = port.awaitVisible(seq, deadline, onEnd, concern);
    if (wake !== undefined && waiter !== null) {
      wake.now = () => {
        port.cancelRead(waiter);
        onEnd('acked');
      };
    }
    if (waiter === null) resolve('stopping');
    else whenClosed(res, onClose);
  });
}

/** Throws 410 `trimmed` if the log starts after `seq`. */
export function requireNotTrimmed({ log: { start } }: LogView, seq: number): void {
  if (seq >= start) return;
  throw toHttpProblem({ kind: 'rejected', problem: 'trimmed', start });
}
