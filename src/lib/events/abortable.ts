/** Waits that reject with the reason of a signal when it aborts. The client's `CancelScope` is not public. */

/** A signal gets one listener for all its waits, because Node warns about more than ten. */
const rejectsBySignal = new WeakMap<AbortSignal, Set<(reason: unknown) => void>>();

export function raceSignal<Value>(promise: Promise<Value>, signal?: AbortSignal): Promise<Value> {
  if (!signal) return promise;
  const rejects = rejectsBySignal.get(signal) ?? new Set();
  if (!rejectsBySignal.has(signal)) {
    rejectsBySignal.set(signal, rejects);
    signal.addEventListener('abort', () => {
      for (const reject of rejects) reject(signal.reason);
    });
  }
  return new Promise((resolve, reject) => {
    rejects.add(reject);
    promise.then(resolve, reject).finally(() => rejects.delete(reject));
    if (signal.aborted) reject(signal.reason);
  });
}

/** An abort also clears the timer, which would keep the process alive. */
export async function sleep(ms: number, signal: AbortSignal | undefined): Promise<void> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const elapsed = new Promise((resolve) => {
    timer = setTimeout(resolve, ms);
  });
  await raceSignal(elapsed, signal).finally(() => clearTimeout(timer));
}
