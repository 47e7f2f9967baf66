/** Clusters of child processes, for tests that need real processes. Other tests use `local.ts`. */
import { NodeProcess } from './node-process.ts';
import { Starters } from './starters.ts';

export { type Environment, type LogLine, NodeProcess } from './node-process.ts';
export { FAST, isClusterHealthy } from './starters.ts';

export const { startSecondary, startMaster, startRecovered, startCluster, startDegraded } =
  new Starters((entry, environment) => new NodeProcess(entry, environment));
