/** Warns when a schedule loses ticks, or is about to. Times are in ms since 1970. */
import { CLOCK_SKEW_MS_MAX } from './tick-retention.ts';

const USE_ARGUMENT =
  'so ticks may never become due; compute the tick from the argument alone, as in next: (after) => cron.nextRun(after)';

const formatTime = (time: number) => new Date(time).toISOString();

/** No check calls `next`, because that would use up an iterator. */
export class ScheduleWarnings {
  readonly #warn: (text: string) => void;
  #planned: { readonly after: number; readonly at: number } | null = null;
  #hasWarnedOfNext = false;
  #isTickInFuture = false;

  constructor(warn: (text: string) => void) {
    this.#warn = warn;
  }

  /** `length` is 0 also with a default or rest parameter, and for a wrapper that forwards `arguments`. */
  checkParameter(next: ((after: Date) => unknown) | undefined): void {
    if (next?.length !== 0) return;
    const source = Function.prototype.toString.call(next);
    if (/^[^(]*\(\s*\)/.test(source) && !/\barguments\b|\[native code]/.test(source))
      this.#warnOfNext('next ignores its argument');
  }

  /** Notices a `next` that declares a parameter, but reads the clock instead. */
  checkPlan(after: number, at: number): void {
    if (this.#planned?.after === after && this.#planned.at !== at)
      this.#warnOfNext(`next has returned different ticks after ${formatTime(after)}`);
    this.#planned = { after, at };
  }

  #warnOfNext(cause: string): void {
    if (this.#hasWarnedOfNext) return;
    this.#hasWarnedOfNext = true;
    this.#warn(`${cause}, ${USE_ARGUMENT}`);
  }

  checkNewestTick(time: number): void {
    const wasInFuture = this.#isTickInFuture;
    this.#isTickInFuture = time > Date.now() + CLOCK_SKEW_MS_MAX;
    if (this.#isTickInFuture && !wasInFuture)
      this.#warn(
        `no tick is appended until after ${formatTime(time)}, because the newest tick has that future time; correct the clocks, and if that tick is wrong, give the schedule a new name and a current since`,
      );
  }

  reportSkipped(from: number, to: number): void {
    this.#warn(
      `the ticks from ${formatTime(from)} to ${formatTime(to)} are skipped, because the log has been trimmed beyond them, and another copy may have appended them; check the jobs of the ticks in the last downtime or outage, and keep messages for longer`,
    );
  }
}
