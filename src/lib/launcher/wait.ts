/** Polls for a condition until a deadline. */

/** The default deadline in ms. It is generous because machines can be slow. */
export const DEADLINE_MS = 60_000;
/** The poll interval as a fraction of the time waited so far. Polling takes CPU from the nodes. */
const POLL_SHARE = 0.2;
const POLL_MS_MIN = 5;
const POLL_MS_MAX = 250;
/** A probe that hangs is abandoned and retried. */
const PROBE_MS_MAX = 10_000;

export interface Clock {
  /** A monotonic time in ms. */
  now(): number;
  /** Calls `run` after `ms`, and keeps the process alive until then. Returns a function that cancels it. */
  after(ms: number, run: () => void): () => void;
}

export const GLOBAL_CLOCK: Clock = {
  now: () => performance.now(),
  after(ms, run) {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  },
};

/**
 * Polls until `probe` returns something other than undefined, null or false. `what` labels the
 * timeout error.
 */
export async function waitFor<Value>(
  what: string,
  probe: () => Value | Promise<Value>,
  deadlineMs = DEADLINE_MS,
  clock = GLOBAL_CLOCK,
): Promise<NonNullable<Exclude<Value, false>>> {
  const begin = clock.now();
  for (;;) {
    const value = await withTimeout(probe(), PROBE_MS_MAX, clock);
    if (value !== undefined && value !== null && value !== false) {
      return value as NonNullable<Exclude<Value, false>>;
    }
    const waited = clock.now() - begin;
    if (waited > deadlineMs) throw new Error(`waited ${deadlineMs} ms for ${what}`);
    const pause = Math.min(POLL_MS_MAX, Math.max(POLL_MS_MIN, waited * POLL_SHARE));
    await new Promise<void>((resolve) => clock.after(pause, resolve));
  }
}

/** Settles as `work` does, or resolves with undefined after `ms`. */
export async function withTimeout<Value>(
  work: Value | Promise<Value>,
  ms: number,
  clock: Clock,
): Promise<Value | undefined> {
  const timeout = Promise.withResolvers<undefined>();
  const cancel = clock.after(ms, () => timeout.resolve(undefined));
  try {
    return await Promise.race([work, timeout.promise]);
  } finally {
    cancel();
  }
}
