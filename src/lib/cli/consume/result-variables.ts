/** The environment variables by which `append`, in a command of `consume`, recognizes the result of a delivery. */
import { markResult } from '../../sdk/client/append/result-marks.ts';

/** Empty values replace those of an outer worker. */
export function buildResultVariables(preferences: string | null, nodes: readonly string[]) {
  return { REPLICATED_LOG_PREFER: preferences ?? '', REPLICATED_LOG_WORKER_NODES: nodes.join() };
}

/** Marks the key of the delivery that this process runs for, if there is one. */
export function markInheritedResult(): void {
  const {
    REPLICATED_LOG_IDEMPOTENCY_KEY: key,
    REPLICATED_LOG_PREFER: preferences,
    REPLICATED_LOG_WORKER_NODES: nodes,
  } = process.env;
  if (key && preferences && nodes) markResult(key, { preferences, nodes: nodes.split(',') });
}
