/** Who the members of a cluster are, and the changes of them, which only its master makes. */
import { authorization, type Caller } from './caller.ts';
import { mayPass, ProblemError } from './errors.ts';
import type { Member } from './health.ts';
import type { Nodes } from './nodes.ts';
import { type CallOptions, requireWaitMs } from './options.ts';
import { askAny } from './reading.ts';
import { type Held, heldBy } from './receipt.ts';
import type { Scope } from './scope.ts';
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

/** Asks the master, which knows most; any other node if it does not answer. */
export async function readMembers(caller: Caller, nodes: Nodes, scope: Scope): Promise<MemberList> {
  const ask = (url: string) => caller.ask(scope, url, { path: '/members' }, readList);
  try {
    return await ask((await nodes.master(scope)).url);
  } catch (error) {
    if (!mayPass(error)) throw error;
    return askAny(nodes, scope, ask);
  }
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
