/** Repeats the tests of reads, decisions and schedules with a lagging secondary first in `nodes`. */
import { isInDepth } from '../../harness/support/depth.ts';
import { useLaggingSecondary } from '../../harness/sdk/client/layouts.ts';

useLaggingSecondary();

await import('./conditional-and-ranges.test.ts');
await import('./read/before.slow.test.ts');
await import('./read/tail-batches.test.ts');
await import('./read/time-strings.test.ts');
await import('./read/until.test.ts');
await import('./events/calls.test.ts');
await import('./events/schedule.slow.test.ts');
await import('./tags.slow.test.ts');
if (isInDepth) {
  await import('./events/schedule-since.test.ts');
  await import('./events/schedule-faults.slow.test.ts');
  await import('./events/schedule-mistakes.test.ts');
}
