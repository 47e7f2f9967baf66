/** Clusters of child processes, for tests that need real processes. Other tests use `local.ts`. */
import { PROCESSES } from './node-process.ts';
import { createStarters } from './starters.ts';

export { type Member, newMembers, startElected, startMembers } from './members.ts';
export { type Environment, kill, type LogLine, NodeProcess } from './node-process.ts';
export { isClusterHealthy } from './starters.ts';
export { FAST } from './timeouts.ts';

export const {
  startSecondary,
  startMaster,
  startRecovered,
  startCluster,
  startDegraded,
  newDiskCluster,
} = createStarters(PROCESSES);
