/**
 * Fetches the read index from the master: the log length that must be visible before this member
 * serves a linearizable read.
 */

import { HttpProblem } from '../../protocol/problems.ts';
import type { MasterInfo } from '../core/node-ports.ts';
import { TIMER_MS_MAX } from '../http/limits.ts';
import { isCount, tryParseObject } from '../wire/fields.ts';
import { type Caller, describeFailure, requestPeer } from './peer-rpc.ts';

/** The part of a node that locates the master. */
interface MasterFinder {
  readonly core: { masterAt(now: number): MasterInfo | null };
  now(): number;
}

/**
 * Returns the length of the master's log, after the master's leadership check. Rejects with 503
 * `not-linearizable` if no master is known, or if it does not return the length within `timeoutMs`.
 */
export async function fetchReadIndex(
  node: MasterFinder,
  caller: Caller,
  timeoutMs: number,
): Promise<number> {
  const master = node.core.masterAt(node.now());
  if (master === null) throw notLinearizable('this node knows of no master');
  // A wait of 0 means that the master must respond immediately, but the round trip still takes
  // time.
  const waitMs = Math.max(1, Math.min(TIMER_MS_MAX, Math.floor(timeoutMs)));
  try {
    const { body } = await requestPeer(`${master.url}/read-index?waitMs=${waitMs}`, caller, waitMs);
    const length = tryParseObject(body)?.length;
    if (isCount(length)) return length;
  } catch (error) {
    throw notLinearizable(
      `the master, ${master.id}, has not confirmed the read: ${describeFailure(error)}`,
    );
  }
  throw notLinearizable(`the master, ${master.id}, sent an invalid response`);
}

function notLinearizable(detail: string): HttpProblem {
  return new HttpProblem('not-linearizable', detail);
}
