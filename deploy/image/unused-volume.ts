/** Every node of the Compose files has a volume, but uses it only with `DATA_DIR`. */
import { containsLog } from '../../src/lib/server/storage/directory.ts';

/** A warning if the volume has a log that the node will not use; otherwise null. */
export function describeUnusedVolume(path: string, { DATA_DIR }: NodeJS.ProcessEnv): string | null {
  if (DATA_DIR || !containsLog(path)) return null;
  return `warning: this node keeps its log in memory, and does not use the log in ${path}; to serve that log, stop all nodes, and start them with DATA_DIR=${path}`;
}
