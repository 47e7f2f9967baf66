/** Asks the master of a cluster that elects it to hand over to another member. */
import { authorization, type Caller, type NodeRequest } from './caller.ts';
import { NoAnswerError } from './errors.ts';
import type { Nodes } from './nodes.ts';
import type { CallOptions } from './options.ts';
import type { Scope } from './scope.ts';
import { masterNamedIn, untilSucceeded } from './writing.ts';

/** How long the master may take before it answers, in ms; its `ELECTION_TIMEOUT_MS` is usually much shorter. */
const HANDOVER_MS_MAX = 60_000;

export interface HandoverOptions extends CallOptions {
  /** The id of the member that takes over; by default the master chooses one. */
  readonly to?: string | undefined;
  /** The `CLUSTER_TOKEN` of the nodes, if they have one; that of clients is not enough. */
  readonly clusterToken?: string | undefined;
}

/** The master after a handover. */
export interface Successor {
  /** Its id. */
  readonly master: string;
  readonly epoch: number;
}

/** Sends one request to the master. It is not repeated, because each one may change the master again. */
export async function handOver(
  caller: Caller,
  allNodes: Nodes,
  scope: Scope,
  { to, clusterToken }: HandoverOptions,
): Promise<Successor> {
  const nodes = allNodes.withoutForwarding();
  const request: NodeRequest = {
    method: 'POST',
    path: '/handover',
    headers: { 'content-type': 'application/json', ...authorization(clusterToken) },
    body: JSON.stringify({ to }),
  };
  for (let isFirst = true; ; isFirst = false) {
    const master = await nodes.master(scope);
    try {
      return await untilSucceeded(nodes, scope, master, (attempt) =>
        caller.ask(attempt, master.url, request, readSuccessor, HANDOVER_MS_MAX),
      );
    } catch (error) {
      // The old master may be slower to answer than the new one to take over.
      const next = error instanceof NoAnswerError && (await nodes.newestMaster(master.url));
      if (next && next.epoch > (master.epoch ?? next.epoch) && next.id === (to ?? next.id)) {
        return { master: next.id, epoch: next.epoch };
      }
      // A node that is not the master has changed nothing, and may know the one that is.
      const named = masterNamedIn(error);
      if (!isFirst || named === null || !nodes.follow(named, master.url)) throw error;
    } finally {
      nodes.forgetMaster(master.url);
    }
  }
}

// biome-ignore lint/suspicious/noExplicitAny: what came is not known before it is checked
function readSuccessor(body: any): Successor {
  const { master, epoch } = body ?? {};
  if (typeof master === 'string' && Number.isSafeInteger(epoch)) return { master, epoch };
  throw new TypeError('the answer does not name the new master');
}
