/** Who the members of a cluster are, and the changes of them, which only its master makes. */
import { authorization, type Caller } from './caller.ts';
import { mayPass, ProblemError } from './errors.ts';
import type { Member } from './health.ts';
import { HEDGE_MS } from './hedge.ts';
import type { Nodes } from './nodes.ts';
import { type CallOptions, requireWaitMs } from './options.ts';
import { askAny } from './reading.ts';
import { type Held, heldBy } from './receipt.ts';
import { Scope } from './scope.ts';
import { askMaster, type MasterRequest } from './writing.ts';

/** Why a change is refused that may be possible soon: the reader is behind, or another change is not done. */
const FOR_NOW = ['reader-behind', 'change-under-way'];

export interface ListedMember {
  readonly id: string;
  /** Its address for the other members; a master that is fixed does not know its own. */
  readonly url?: string;
  /** The name of its disk, or null while the seat is vacant; only where the master is elected. */
  readonly disk?: string | null;
}

export interface MemberList {
  /** The epoch of the master that wrote the list, and how many it had written before. */
  readonly epoch: number;
  readonly version: number;
  readonly members: readonly ListedMember[];
  /** The nodes that have the log and count for nothing. */
  readonly readers: readonly Member[];
}

export interface ChangedMembers extends MemberList {
  /** `pending`: the change counts, but the time was over before a majority had the list; repeat it to be certain. */
  readonly status: Held;
}

export interface ChangeOptions extends CallOptions {
  /** The `CLUSTER_TOKEN` of the nodes, if they have one; that of clients is not enough. */
  readonly clusterToken?: string | undefined;
  /** How long the change may take once the master answers, in ms (rounded up to seconds); default without limit. */
  readonly waitMs?: number | undefined;
}

/** Reads the list of the master, which is the newest, or that of any other node if the master fails or is slow to respond. */
export async function readMembers(caller: Caller, nodes: Nodes, outer: Scope): Promise<MemberList> {
  const scope = new Scope([outer]);
  const ask = (scope: Scope, url: string) => caller.ask(scope, url, { path: '/members' }, readList);
  const fromMaster = nodes.masterWithin(scope).then(({ url }) => ask(scope, url));
  try {
    // Twice the usual delay, for the search and the request.
    const list = await Promise.race([fromMaster, scope.sleep(2 * HEDGE_MS)]).catch(ignoreRetryable);
    if (list !== undefined) return list;
    const fromAny = askAny(nodes, scope, (attempt) => ask(attempt.scope, attempt.url));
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
  if (!mayPass(error)) throw error;
}

/** Asks the master until it is so, which does no harm: a repeat changes nothing. */
export async function changeMembers(
  caller: Caller,
  nodes: Nodes,
  scope: Scope,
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
  const read = (body: unknown, { status }: Response) => {
    return { ...readList(body), status: heldBy(status) };
  };
  const retries = caller.retries(nodes.urls, scope, request.call);
  const deadline = performance.now() + waitMs;
  for (;;) {
    const leftMs = Math.max(0, deadline - performance.now());
    try {
      return await askMaster(caller, nodes.withoutForwarding(), scope, request, read, leftMs);
    } catch (error) {
      const isForNow = error instanceof ProblemError && FOR_NOW.includes(error.problem);
      if (!isForNow || performance.now() >= deadline) throw error;
      await retries.pause(scope, error);
    }
  }
}

// biome-ignore lint/suspicious/noExplicitAny: what came is not known before it is checked
function readList(body: any): MemberList {
  const { epoch, version, members, readers } = body ?? {};
  if (Array.isArray(members) && Array.isArray(readers)) return { epoch, version, members, readers };
  throw new TypeError('the answer is no list of members');
}
