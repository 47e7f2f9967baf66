/**
 * In-process clusters, for tests of HTTP behaviour. A node still runs as a child process if it has
 * `DATA_DIR` or `JOIN`, or if `RUNTIME` or `TEST_TLS` is set.
 */
import { LocalNode } from './local-node.ts';
import { NodeProcess, type RunningNode } from './node-process.ts';
import { Starters } from './starters.ts';
import { isTls } from './transport.ts';

export type { RunningNode } from './node-process.ts';
export {
  type Cluster,
  FAST,
  isClusterHealthy,
  waitForSameLog,
} from './starters.ts';

const isLocal = process.env.RUNTIME === undefined && !isTls;

export const { startSecondary, startMaster, startRecovered, startCluster, startDegraded } =
  new Starters<RunningNode>((entry, environment) =>
    isLocal && environment.DATA_DIR === undefined && environment.JOIN === undefined
      ? new LocalNode(entry, environment)
      : new NodeProcess(entry, environment),
  );
