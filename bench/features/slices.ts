/** Runs the slices of the `features` scenario in this process. `python/features.py` has the same loop. */
import type { Slice, SliceResult } from './feature.ts';

/** Makes one call for the caller with this index, and returns the ms that count for it. */
export type TimedCall = (caller: number) => Promise<number>;

/** Returns the ms until `action` has resolved. */
export async function time(action: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await action();
  return performance.now() - start;
}

/** An unmeasured call of each caller opens the connections. Each then makes at least one more. */
export async function runCallers(call: TimedCall, slice: Slice): Promise<SliceResult> {
  const callers = Array.from({ length: slice.callers }, (_, caller) => caller);
  await Promise.all(callers.map((caller) => call(caller)));
  const endsAt = performance.now() + slice.ms;
  let measured = 0;
  let totalMs = 0;
  const runCaller = async (caller: number) => {
    do {
      measured += 1;
      const ms = await call(caller);
      totalMs += ms;
    } while (performance.now() < endsAt && measured < slice.callsMax);
  };
  await Promise.all(callers.map(runCaller));
  return { calls: slice.callers + measured, meanMs: totalMs / measured };
}
