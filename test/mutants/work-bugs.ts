/** Bugs that break the guarantees of `events.work`. */
import type { FeatureBugs } from './mutant.ts';

export const WORK_BUGS: FeatureBugs = {
  'src/lib/client/consume/result.ts': {
    'work: results have no idempotency key': {
      text: "unless, key, w: 'majority'",
      replacement: "unless, w: 'majority'",
      guarantee: 'The results of a job are appended exactly once',
    },
  },
};
