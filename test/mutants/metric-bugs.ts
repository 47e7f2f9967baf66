/** Bugs that would disable an alert. */
import type { FeatureBugs } from './mutant.ts';

export const METRIC_BUGS: FeatureBugs = {
  'src/lib/runtime/metrics/consumer-metrics.ts': {
    'metrics: the age of the last pull is always 0': {
      text: '({ lastPullAgoMs }) => toSeconds(lastPullAgoMs)',
      replacement: '() => 0',
      guarantee: 'A metric shows that a consumer has no workers',
    },
  },
};
