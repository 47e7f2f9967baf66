/** Runs the slices of the `features` scenario in this process. `python/features.py` has the same loop, with a lead-in of one call. */
import type { Slice, SliceResult } from './feature.ts';

/**
 * A client closes its streams between two slices, and opens them again after ten requests. Those are
 * slower, and would be most of a slice.
 */
const LEAD_IN_CALLS = 16;

/** Makes one call for the caller with this index, and returns the ms that count for it. */
export type TimedCall = (caller: number) => Promise<number>;

/** Returns the ms until `action` has resolved. */
export async function time(action: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await action();
  return performance.now() - start;
}

/** Each caller first makes unmeasured calls, which open the connections and streams, and then at least one more. */
export async function runCallers(call: TimedCall, slice: Slice): Promise<SliceResult> {
  const callers = Array.from({ length: slice.callers }, (_, caller) => caller);
  const leadInEndsAt = performance.now() + slice.leadInMs;
  let unmeasured = 0;
  const runLeadIn = async (caller: number) => {
    for (let calls = 1; calls <= LEAD_IN_CALLS; calls += 1) {
      unmeasured += 1;
      await call(caller);
      if (performance.now() >= leadInEndsAt) return;
    }
  };
  await Promise.all(callers.map(runLeadIn));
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
  return { calls: unmeasured + measured, meanMs: totalMs / measured };
}
