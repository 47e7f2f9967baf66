/** Leadership transfer: asks an elected master to hand over to another member. */

import type { CancelScope } from '../cancel-scope.ts';
import { NoAnswerError } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import { abortOnNewMaster, parseMasterHint } from '../routing/master-retry.ts';
import type { NodePool } from '../routing/node-pool.ts';
import { authorization, type NodeRequest, type Transport } from '../transport.ts';

/**
 * How long the master may take to respond, in ms. Its `ELECTION_TIMEOUT_MS` is usually much
 * shorter.
 */
const HANDOVER_MS_MAX = 60_000;

export interface HandoverOptions extends CallOptions {
  /** The id of the new master; by default the current master chooses one. */
  readonly to?: string | undefined;
  /** The nodes' `CLUSTER_TOKEN`, if they have one. The client token is not sufficient. */
  readonly clusterToken?: string | undefined;
}

/** The master after a handover. */
export interface Successor {
  /** The member id. */
  readonly master: string;
  readonly epoch: number;
}

/**
 * Sends one request to the master. It is not retried, because a second request could transfer
 * leadership again.
 */
export async function handOver(
  transport: Transport,
  allNodes: NodePool,
  scope: CancelScope,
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
      return await abortOnNewMaster(nodes, scope, master, (attempt) =>
        transport.requestJson(attempt, master.url, request, readSuccessor, HANDOVER_MS_MAX),
      );
    } catch (error) {
      // The transfer may be complete although the old master has not responded yet.
      const next = error instanceof NoAnswerError && (await nodes.newestMaster(master.url));
      if (next && next.epoch > (master.epoch ?? next.epoch) && next.id === (to ?? next.id)) {
        return { master: next.id, epoch: next.epoch };
      }
      // A `not-master` rejection has no effect, so it is safe to follow its master hint once.
      const hint = parseMasterHint(error);
      if (!isFirst || hint === null || !nodes.followHint(hint, master.url)) throw error;
    } finally {
      nodes.forgetMaster(master.url);
    }
  }
}

// biome-ignore lint/suspicious/noExplicitAny: unvalidated JSON
function readSuccessor(body: any): Successor {
  const { master, epoch } = body ?? {};
  if (typeof master === 'string' && Number.isSafeInteger(epoch)) return { master, epoch };
  throw new TypeError('the response does not identify the new master');
}
