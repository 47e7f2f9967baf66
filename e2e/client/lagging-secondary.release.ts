/** Repeats the tests of reads, decisions and schedules with a lagging secondary first in `nodes`. */

import { useLaggingSecondary } from '../../harness/sdk/client/layouts.ts';
import { isInDepth } from '../../harness/support/depth.ts';

useLaggingSecondary();

await import('../../test/lib/sdk/client/conditional-and-ranges.test.ts');
await import('./read/before.slow.ts');
await import('../../test/lib/sdk/client/read/tail-batches.test.ts');
await import('../../test/lib/sdk/client/read/time-strings.test.ts');
await import('./read/until.slow.ts');
await import('../../test/lib/sdk/events/calls.test.ts');
await import('../jobs/events/schedule.slow.ts');
await import('../tags/client.slow.ts');
if (isInDepth) {
  await import('../../test/lib/sdk/events/schedule-since.test.ts');
  await import('../jobs/events/schedule-faults.slow.ts');
  await import('../../test/lib/sdk/events/schedule-mistakes.test.ts');
}
