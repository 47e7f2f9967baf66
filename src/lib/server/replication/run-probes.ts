/** Runs a decision of the core that needs probes of other nodes. */
import type { ProbeResponse, Probing } from '../core/election/probing.ts';

/** Performs the probes one after another, and resolves with the decision. */
export async function runProbes<Result>(
  probes: Probing<Result>,
  probe: (url: string) => Promise<ProbeResponse>,
): Promise<Result> {
  let step = probes.next();
  while (!step.done) step = probes.next(await probe(step.value));
  return step.value;
}
