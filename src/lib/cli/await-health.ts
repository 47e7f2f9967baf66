/** Polls the nodes' health for a few seconds, so that a slow node or an election is not reported as an outage. */
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient, HEALTH_TIMEOUT_MS, optionalNodes, THRESHOLDS } from './cluster.ts';
import { buildClusterView, findMaster, type NodeResponse } from './cluster-view.ts';
import type { Call } from './command.ts';

/** The pause between two rounds of requests, in ms. */
const PAUSE_MS = 250;

export interface AwaitHealthOptions {
  /** Whether to continue although every request has ended, as during an election or a restart. */
  readonly retries: boolean;
}

/**
 * The latest response of each node, as soon as the responses show no outage, or else after 5 s.
 * A slow request stays open across rounds, so a hung node does not hide a change in the others.
 * Optional nodes are included only if they respond.
 */
export async function awaitHealth(
  call: Call,
  { retries }: AwaitHealthOptions,
): Promise<NodeResponse[]> {
  const client = createClient(call, { timeoutMs: THRESHOLDS.unreachableMs });
  const listedCount = client.nodes.length - optionalNodes(call).length;
  const deadlineMs = performance.now() + THRESHOLDS.unreachableMs;
  const latest = new Map<string, NodeResponse['health']>();
  const pending = new Map<string, Promise<void>>();
  const stop = new AbortController();
  const request = async (url: string) => {
    latest.set(url, await client.health(url, { signal: stop.signal }).catch(() => null));
    pending.delete(url);
  };
  const requestAll = () => {
    for (const url of client.nodes) if (!pending.has(url)) pending.set(url, request(url));
  };
  try {
    requestAll();
    for (;;) {
      const roundEnd = sleep(HEALTH_TIMEOUT_MS, undefined, { ref: false });
      await Promise.race([Promise.all(pending.values()), roundEnd]);
      const responses = client.nodes
        .map((url) => ({ url, health: latest.get(url) ?? null }))
        .filter(({ health }, index) => health !== null || index < listedCount);
      const mayChange = (retries || pending.size > 0) && performance.now() < deadlineMs;
      if (!mayChange || isConclusive(responses, retries && pending.size > 0)) return responses;
      if (!retries) continue;
      await sleep(PAUSE_MS);
      requestAll();
    }
  } finally {
    stop.abort();
  }
}

/**
 * A master without room is conclusive too, because it rejects appends at once.
 * @param isWaiting whether a node has not responded yet. It may be a hung master that the others still follow.
 */
function isConclusive(responses: readonly NodeResponse[], isWaiting: boolean): boolean {
  const master = findMaster(responses);
  if (master === undefined && isWaiting) return false;
  return Boolean(master?.logFull || master?.diskFull) || buildClusterView(responses).acceptsAppends;
}
