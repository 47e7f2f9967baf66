/** Timing helpers: sleep and throttle. */

/** @param {number} ms @returns {Promise<void>} */
export function sleep(ms) {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/**
 * Returns a function that runs `work` at most once per `intervalMs`. The first run has no delay.
 * @param {number} intervalMs @param {() => void} work
 */
export function throttled(intervalMs, work) {
  let isScheduled = false;
  let lastAt = Number.NEGATIVE_INFINITY;
  return () => {
    if (isScheduled) return;
    isScheduled = true;
    const waitMs = Math.max(0, lastAt + intervalMs - performance.now());
    setTimeout(() => {
      isScheduled = false;
      lastAt = performance.now();
      work();
    }, waitMs);
  };
}
