/**
 * In-process clusters, for tests of HTTP behaviour. A node still runs as a child process if it has
 * `DATA_DIR` or `JOIN`, or if `RUNTIME` or `TEST_TLS` is set.
 */
import type { Incarnation } from '../../../src/lib/launcher/node.ts';
import { LocalNode } from './local-node.ts';
import { NodeProcess } from './node-process.ts';
import { createStarters } from './starters.ts';
import { isTls } from './transport.ts';

export { type Cluster, isClusterHealthy, waitForSameLog } from './starters.ts';
export { FAST } from './timeouts.ts';

/** An in-process node or a child process. */
export type RunningNode = Incarnation;

const isLocal = process.env.RUNTIME === undefined && !isTls;

export const { startSecondary, startMaster, startRecovered, startCluster, startDegraded } =
  createStarters<RunningNode>({
    spawn: (entry, environment) =>
      isLocal && environment.DATA_DIR === undefined && environment.JOIN === undefined
        ? new LocalNode(entry, environment)
        : new NodeProcess(entry, environment),
  });
