/** Opens the log of a shop from before the tag `to:mailer`. A new application does not need this file. */
import { ProblemError, type TagFilter } from 'replicated-log';

/** The mailer's filter in such a log. Its unfinished jobs lack the new tag, so a new filter would drop them. */
const EARLIER_FILTER = [['order-paid'], ['order-reminded']];

/** Runs `work` with `tags`. If the consumer exists with another filter, runs it with the earlier one. */
export async function orEarlierFilter(tags: TagFilter, work: (tags: TagFilter) => Promise<void>) {
  try {
    await work(tags);
  } catch (error) {
    if (!isFilterConflict(error)) throw error;
    console.warn('The mailer lacks the filter to:mailer, so it gets no new type; see README.md.');
    await work(EARLIER_FILTER).catch((second) => {
      // The second conflict would advise setting the earlier filter.
      throw isFilterConflict(second) ? error : second;
    });
  }
}

function isFilterConflict(error: unknown): boolean {
  return error instanceof ProblemError && error.fields.setting === 'tags';
}
