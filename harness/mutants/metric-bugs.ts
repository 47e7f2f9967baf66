/** Bugs that would disable an alert, or report a wrong unit. */
import type { FeatureBugs } from './mutant.ts';

export const METRIC_BUGS: FeatureBugs = {
  'src/lib/server/runtime/metrics/consumer-metrics.ts': {
    'metrics: the age of the last pull is always 0': {
      text: '({ lastPullAgoMs }) => toSeconds(lastPullAgoMs)',
      replacement: '() => 0',
      guarantee: 'A metric shows that a consumer has no workers',
    },
    'metrics: the age of the oldest unfinished message is in ms': {
      text: 'oldestUnfinishedMs / 1000',
      replacement: 'oldestUnfinishedMs',
      guarantee: 'The ages of a consumer are in seconds',
    },
  },
  'src/lib/server/consumers/status/oldest-unfinished.ts': {
    'metrics: the age of a message does not count': {
      text: "Math.max(atRisk, share('ms', sinceDue))",
      replacement: 'atRisk',
      guarantee: 'An alert fires before retention drops a job',
    },
    'metrics: a delivered message counts as finished': {
      text: 'floor < state.next || ',
      replacement: '',
      guarantee: 'A snoozed job counts as unfinished',
    },
    'metrics: a delay uses up the retention': {
      text: 'return sinceDue / leftWhenDue',
      replacement: 'return used / limit',
      guarantee: 'A wait within `delayMs` raises no alert',
    },
  },
  'src/lib/server/core/role.ts': {
    'metrics: the size is always 0': {
      text: 'return this.replica.bytes;',
      replacement: 'return 0;',
      guarantee: 'An alert fires before the log is full',
    },
  },
  'src/lib/server/runtime/disk/disk-gauge.ts': {
    'metrics: the disk is always empty': {
      text: 'freeBytes: bavail * blockBytes',
      replacement: 'freeBytes: blocks * blockBytes',
      guarantee: 'A metric shows the free space of the disk',
    },
  },
  'src/lib/server/core/log-limit.ts': {
    'metrics: a log is full only beyond its limit': {
      text: 'return bytes + neededBytes > bytesMax;',
      replacement: 'return bytes > bytesMax;',
      guarantee: 'A full log is reported until it has room',
    },
    'metrics: any rejected append makes the log full': {
      text: 'addedBytes <= Math.min(base, ordinaryBytesMax)',
      replacement: 'true',
      guarantee: 'An oversized append does not make the log full',
    },
  },
};
