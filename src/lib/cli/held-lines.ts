/** With `--key`, a rerun must form the same batches, so the lines of a pipe wait until a batch is full. */
import { BATCH_MESSAGES } from './batches.ts';
import { THRESHOLDS } from './cluster.ts';
import { note } from './errors.ts';
import { formatCount } from './output.ts';

/** Yields the batches, and reports once that lines are waiting for more input. */
export async function* reportHeldLines(
  batches: AsyncIterable<string[]>,
  countUnsent: () => number,
): AsyncGenerator<string[]> {
  let isReported = false;
  const report = () => {
    if (isReported || countUnsent() === 0) return;
    isReported = true;
    note(
      `waiting with ${formatCount(countUnsent(), 'line')} not sent: with --key, lines are appended only in batches of ${BATCH_MESSAGES}, and at the end of the input. Omit --key to append each line at once`,
    );
  };
  let timer = setInterval(report, THRESHOLDS.warnMs);
  try {
    for await (const batch of batches) {
      clearInterval(timer);
      yield batch;
      timer = setInterval(report, THRESHOLDS.warnMs);
    }
  } finally {
    clearInterval(timer);
  }
}
