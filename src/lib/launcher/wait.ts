/** Polls for a condition until a deadline. */

/** The default deadline in ms. It is generous because machines can be slow. */
export const DEADLINE_MS = 60_000;
/** The poll interval as a fraction of the time waited so far. Polling takes CPU from the nodes. */
const POLL_SHARE = 0.2;
const POLL_MS_MIN = 5;
const POLL_MS_MAX = 250;
/** A probe that hangs is abandoned and retried: Node 20's `fetch` can miss a connection reset. */
const PROBE_MS_MAX = 10_000;

/**
 * Polls until `probe` returns something other than undefined, null or false. `what` labels the
 * timeout error.
 */
export async function waitFor<Value>(
  what: string,
  probe: () => Value | Promise<Value>,
  deadlineMs = DEADLINE_MS,
): Promise<NonNullable<Exclude<Value, false>>> {
  const begin = performance.now();
  for (;;) {
    const value = await probeWithTimeout(probe);
    if (value !== undefined && value !== null && value !== false) {
      return value as NonNullable<Exclude<Value, false>>;
    }
    const waited = performance.now() - begin;
    if (waited > deadlineMs) throw new Error(`waited ${deadlineMs} ms for ${what}`);
    const pause = Math.min(POLL_MS_MAX, Math.max(POLL_MS_MIN, waited * POLL_SHARE));
    await new Promise((resolve) => setTimeout(resolve, pause));
  }
}

async function probeWithTimeout<Value>(
  probe: () => Value | Promise<Value>,
): Promise<Value | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<undefined>((resolve) => {
    timer = setTimeout(resolve, PROBE_MS_MAX, undefined);
  });
  try {
    return await Promise.race([probe(), timeout]);
  } finally {
    clearTimeout(timer);
  }
}
