/**
 * A timer for the client's housekeeping, which has to run even while a program's tests fake the
 * timers. It uses `AbortSignal.timeout`. Jest does not replace that function, and `node:test`
 * replaces it only after this module has captured the original.
 */
const timeout = globalThis.AbortSignal?.timeout?.bind(AbortSignal);

/** Calls `work` after `ms`. The timer cannot be cancelled, and keeps no process alive. */
export function afterRealMs(ms: number, work: () => void): void {
  if (timeout === undefined) setTimeout(work, ms);
  else timeout(Math.ceil(ms)).addEventListener('abort', work, { once: true });
}
