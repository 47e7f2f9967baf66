/** Reads and changes the cluster membership. Only the master makes changes. */

import { CancelScope } from '../cancel-scope.ts';
import { isRetryable, ProblemError } from '../errors.ts';
import { type CallOptions, requireWaitMs } from '../options.ts';
import { HEDGE_MS } from '../read/hedge.ts';
import { readFromAny } from '../read/read-failover.ts';
import type { ResponseHead } from '../response-head.ts';
import { type AckStatus, pickAckStatus } from '../responses.ts';
import { type MasterRequest, retryUntilAcked } from '../routing/master-retry.ts';
import type { NodePool } from '../routing/node-pool.ts';
import { authorization, type Transport } from '../transport.ts';
import type { Member } from './health.ts';

/**
 * Rejections that are retried: the read replica is still catching up, or another change is in
 * progress.
 */
const TRANSIENT_PROBLEMS = ['reader-behind', 'change-under-way'];

export interface ListedMember {
  readonly id: string;
  /**
   * The address that other members use. Missing for a fixed master, which does not know its own.
   */
  readonly url?: string;
  /**
   * The id of the member's disk, or null while its voter slot is vacant. Only present in a cluster
   * with elections.
   */
  readonly disk?: string | null;
}

export interface MemberList {
  /**
   * The version of the list: the epoch of the master that wrote it, and how many lists that master
   * had written before.
   */
  readonly epoch: number;
  readonly version: number;
  readonly members: readonly ListedMember[];
  /** The read replicas. */
  readonly readers: readonly Member[];
}

export interface ChangedMembers extends MemberList {
  /**
   * `pending`: the change is in effect, but `waitMs` passed before a majority stored it. Repeat the
   * call to confirm it.
   */
  readonly status: AckStatus;
}

export interface ChangeOptions extends CallOptions {
  /** The nodes' `CLUSTER_TOKEN`, if they have one. The client token is not sufficient. */
  readonly clusterToken?: string | undefined;
  /**
   * How long to wait for the change once the master responds, in ms (rounded up to seconds);
   * default no limit.
   */
  readonly waitMs?: number | undefined;
}

/** Reads the list of the master, which is the newest, or that of any other node if the master fails or is slow to respond. */
export async function readMembers(
  transport: Transport,
  nodes: NodePool,
  outer: CancelScope,
): Promise<MemberList> {
  const scope = new CancelScope([outer]);
  const fetchList = (scope: CancelScope, url: string) =>
    transport.requestJson(scope, url, { path: '/members' }, readList);
  const fromMaster = nodes.masterWithin(scope).then(({ url }) => fetchList(scope, url));
  try {
    // Twice the usual delay, for the search and the request.
    const list = await Promise.race([fromMaster, scope.sleep(2 * HEDGE_MS)]).catch(ignoreRetryable);
    if (list !== undefined) return list;
    const fromAny = readFromAny(nodes, scope, (attempt) => fetchList(attempt.scope, attempt.url));
    const preferred = fromMaster.catch(ignoreRetryable).then((list) => list ?? fromAny);
    // A secondary of a fixed master has an empty list, which is no reason to stop waiting for the master.
    const hedged = fromAny.then(
      (list) => (list.members.length > 0 ? list : preferred),
      () => preferred,
    );
    return await Promise.race([preferred, hedged]);
  } finally {
    scope.close();
  }
}

function ignoreRetryable(error: unknown): undefined {
  if (!isRetryable(error)) throw error;
}

/**
 * Retries the change at the master until it is applied. That is safe, because changes are
 * idempotent.
 */
export async function changeMembers(
  transport: Transport,
  nodes: NodePool,
  scope: CancelScope,
  id: string,
  isMember: boolean,
  { clusterToken, waitMs = Number.POSITIVE_INFINITY }: ChangeOptions,
): Promise<ChangedMembers> {
  requireWaitMs(waitMs);
  const request: MasterRequest = {
    call: isMember ? 'addMember' : 'removeMember',
    method: isMember ? 'PUT' : 'DELETE',
    path: `/members/${encodeURIComponent(id)}`,
    headers: authorization(clusterToken),
  };
  const read = (body: unknown, { status }: ResponseHead) => {
    return { ...readList(body), status: pickAckStatus(status) };
  };
  const retries = transport.retries(nodes.urls, scope, request.call);
  const deadline = performance.now() + waitMs;
  for (;;) {
    const leftMs = Math.max(0, deadline - performance.now());
    try {
      return await retryUntilAcked(
        transport,
        nodes.withoutForwarding(),
        scope,
        request,
        read,
        leftMs,
      );
    } catch (error) {
      const isTransient =
        error instanceof ProblemError && TRANSIENT_PROBLEMS.includes(error.problem);
      if (!isTransient || performance.now() >= deadline) throw error;
      await retries.pause(scope, error);
    }
  }
}

// biome-ignore lint/suspicious/noExplicitAny: unvalidated JSON
function readList(body: any): MemberList {
  const { epoch, version, members, readers } = body ?? {};
  if (Array.isArray(members) && Array.isArray(readers)) return { epoch, version, members, readers };
  throw new TypeError('the response is not a member list');
}
