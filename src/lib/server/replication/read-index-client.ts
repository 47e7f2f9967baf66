/**
 * Fetches the read index from the master: the log length that must be visible before this member
 * serves a linearizable read.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { HttpProblem } from '../../protocol/problems.ts';
import type { Node } from '../core/node.ts';
import type { MasterInfo } from '../core/node-ports.ts';
import { REQUEST_TIMED_OUT } from '../core/replication/peer-ports.ts';
import { TIMER_MS_MAX } from '../http/limits.ts';
import { isCount, tryParseObject } from '../wire/fields.ts';
import { findDnsError } from './peer-fetch.ts';
import { type Caller, describeFailure, requestPeer } from './peer-rpc.ts';

/** The part of a node that locates and calls the master. */
export interface MasterFinder {
  readonly core: Pick<Node, 'masterAt' | 'masterSilenceMs' | 'members'>;
  readonly caller: Caller;
  now(): number;
  whenMasterChanges(known: MasterInfo | null, onChange: () => void): () => void;
}

/**
 * Returns the length of the master's log, after the master's leadership check. Returns null as soon
 * as this node's master changes, because a master that hangs would use up `timeoutMs` although it
 * has been replaced. Rejects with 503 `not-linearizable` if neither happens in time.
 * @param electionWaitMs how long after its last contact with a master this node expects a new one
 * @param abandoned aborts the request; the result is then null
 */
export async function fetchReadIndex(
  node: MasterFinder,
  timeoutMs: number,
  electionWaitMs: number,
  abandoned?: AbortSignal,
): Promise<number | null> {
  const { core } = node;
  const master = core.masterAt(node.now());
  const waitMs = clampWaitMs(timeoutMs);
  const change = new AbortController();
  const { signal } = change;
  abandoned?.addEventListener('abort', () => change.abort());
  const unwatch = node.whenMasterChanges(master, () => change.abort());
  try {
    if (master !== null) return await requestLength(master, node.caller, waitMs, signal);
    const electionMs = electionWaitMs - core.masterSilenceMs(node.now());
    // The read replica of a fixed master has no members, and never learns of a master.
    if (core.members !== null && electionMs > 0)
      await sleep(Math.min(waitMs, electionMs), null, { signal });
    throw buildTimeoutProblem(null);
  } catch (error) {
    if (signal.aborted) return null;
    throw error;
  } finally {
    unwatch();
  }
}

/** A wait of 0 means that the master must respond immediately, but the round trip still takes time. */
export function clampWaitMs(timeoutMs: number): number {
  return Math.max(1, Math.min(TIMER_MS_MAX, Math.floor(timeoutMs)));
}

/** The 503 for a read that has waited in vain for this master, or for an election. */
export function buildTimeoutProblem(master: MasterInfo | null): HttpProblem {
  if (master === null) return notLinearizable('this node knows of no master');
  const dnsError = findDnsError(master.url);
  return notConfirmed(master, dnsError === null ? REQUEST_TIMED_OUT : describeFailure(dnsError));
}

async function requestLength(
  master: MasterInfo,
  caller: Caller,
  waitMs: number,
  signal: AbortSignal,
): Promise<number> {
  try {
    const url = `${master.url}/read-index?waitMs=${waitMs}`;
    const { body } = await requestPeer(url, caller, waitMs, { signal });
    const length = tryParseObject(body)?.length;
    if (isCount(length)) return length;
  } catch (error) {
    throw notConfirmed(master, describeFailure(error));
  }
  throw notLinearizable(`the master, ${master.id}, sent an invalid response`);
}

function notConfirmed(master: MasterInfo, reason: string): HttpProblem {
  return notLinearizable(`the master, ${master.id}, has not confirmed the read: ${reason}`);
}

function notLinearizable(detail: string): HttpProblem {
  return new HttpProblem('not-linearizable', detail);
}
