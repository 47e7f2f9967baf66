/** Rows whose client lists a secondary first, as it does in two of three cases if the master is elected. */
import { type Feature, NAMES } from './feature.ts';

/** Their reads go to the first node, and wait until it learns of a commit. */
const AFFECTED: readonly string[] = [NAMES.tail, NAMES.decide];

/** Returns a second row for each affected feature, on the small logs. */
export function listSecondaryFeatures(features: readonly Feature[]): Feature[] {
  return features
    .filter(({ name }) => AFFECTED.includes(name))
    .map(({ name, through, open }) => ({
      name,
      through: `${through}, secondary first`,
      hasCell: ({ isLarge }) => !isLarge,
      open: (deployment) => open({ ...deployment, nodes: deployment.nodes.toReversed() }),
    }));
}
