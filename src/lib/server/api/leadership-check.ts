/**
 * The leadership check. An elected master that was paused may have been deposed without knowing it.
 * So a response that depends only on its log is sent after a majority has confirmed its leadership,
 * or else by the next master.
 */

import { READ_WAIT_MS } from '../../protocol/limits.ts';
import { HttpProblem } from '../../protocol/problems.ts';
import { toHttpProblem } from '../http/rejections.ts';
import type { NodePort } from './ports.ts';

/**
 * Whether the master may be an elected one: this node has a member list, or has had no contact with
 * a master yet. If so, a newer master may exist that this node does not know about.
 */
export function mayHaveElectedMaster({ core }: NodePort): boolean {
  return core.members !== null || !core.hasSeenMaster;
}

/**
 * Whether this node forwards requests and checks its leadership. Its configuration must enable
 * elections, and the master must not be known to be fixed: a read replica can join either kind of
 * cluster.
 * @param electionWaitMs null if the node is configured without elections
 */
export function usesElections(port: NodePort, electionWaitMs: number | null): boolean {
  return electionWaitMs !== null && mayHaveElectedMaster(port);
}

/**
 * Resolves with whether a majority has confirmed this master since the call. If too few members
 * with intact disks respond, the node stays the master, and the result is false after
 * `READ_WAIT_MS`. Rejects with a 503 if the check cannot run.
 */
export function confirmLeadership(port: NodePort): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const rejection = port.confirmMaster(port.now() + READ_WAIT_MS, (end) => {
      if (end === 'stopping') reject(new HttpProblem('shutting-down', 'this node is stopping'));
      else resolve(end === 'confirmed');
    });
    if (rejection !== null) reject(toHttpProblem(rejection));
  });
}

/**
 * The leadership check for a forwarded request. Throws a 421 if this node still acts as the master but no majority confirms
 * it. If it has stepped down, serving the request produces that rejection.
 */
export async function confirmUnlessReplaced(port: NodePort): Promise<void> {
  const isSettled = port.core.activeMaster === null || (await confirmLeadership(port));
  if (!isSettled && port.core.activeMaster !== null)
    throw toHttpProblem(port.core.notMasterRejection(port.now()));
}
