/** The node configuration that all simulations share. */
import type { NodeConfig } from '../../../src/lib/server/core/node-ports.ts';

export const TIMES = {
  electionTimeoutMs: 3000,
  heartbeatIntervalMs: 1000,
  heartbeatTimeoutMs: 1000,
  unhealthyAfterMisses: 3,
  recoveryTimeoutMs: 1000,
  replicationTimeoutMs: 3000,
  backoffMaxMs: 2000,
};
export const MEMBERS_DIGEST = 'the list';
export const WAITING_MAX = 20;

/** @param peers the names of the other nodes, in configuration order */
export function masterConfig(
  nodeId: string,
  bootId: string,
  peers: readonly string[],
  times = TIMES,
) {
  return {
    nodeId,
    newLogId: `log-of-${bootId}`,
    secondaries: peers.map(addressOf),
    quorumAppend: true,
    recoveryTimeoutMs: times.recoveryTimeoutMs,
    heartbeat: { intervalMs: times.heartbeatIntervalMs, timeoutMs: times.heartbeatTimeoutMs },
    failureDetector: {
      suspectedAfterMisses: 1,
      unhealthyAfterMisses: times.unhealthyAfterMisses,
    },
    replicationTimeoutMs: times.replicationTimeoutMs,
    backoffBaseMs: 50,
    backoffMaxMs: times.backoffMaxMs,
    logBytesMax: 0,
    waitingMax: WAITING_MAX,
    linger: { awaitedMs: 0, unawaitedMs: 0 },
  } satisfies NodeConfig['master'];
}

/** @param first the names of the initial members; empty for a node that joins later */
export function electionConfig(first: readonly string[], membersDigest: string, times = TIMES) {
  return {
    members: first.map(addressOf),
    addresses: first.map(addressOf),
    ownUrl: null,
    membersDigest,
    timeoutMs: times.electionTimeoutMs,
    heartbeatIntervalMs: times.heartbeatIntervalMs,
  } satisfies NodeConfig['election'];
}

/** The address of the node with this name. */
export function addressOf(id: string) {
  return { id, url: `http://${id}` };
}
