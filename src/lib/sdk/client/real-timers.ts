/** Timers for the client's housekeeping, which has to run even while a program's tests fake the timers. */

/** Jest does not replace this function, and `node:test` replaces it only after it has been captured here. */
const timeout = globalThis.AbortSignal?.timeout?.bind(AbortSignal);

/** Captured at load time, because fake timers replace it. Browsers do not have it. */
const immediate: ((run: () => void) => unknown) | undefined = globalThis.setImmediate;

/** The captured function is itself a fake if the timers were faked before this module was loaded. */
let immediateState: 'untested' | 'testing' | 'works' = 'untested';

/** Calls `work` after `ms`. The timer cannot be cancelled, and keeps no process alive. */
export function afterRealMs(ms: number, work: () => void): void {
  if (timeout === undefined) setTimeout(work, ms);
  else timeout(Math.ceil(ms)).addEventListener('abort', work, { once: true });
}

/** Resolves after `ms`, and keeps the process alive meanwhile. */
export function sleepRealMs(ms: number): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, ms);
    afterRealMs(ms, resolve);
  });
}

/** Calls `run` in the next turn of the event loop. */
export function nextTurn(run: () => void): void {
  if (immediateState === 'works') {
    immediate?.(run);
    return;
  }
  if (immediateState === 'untested') {
    immediateState = 'testing';
    immediate?.(() => {
      immediateState = 'works';
    });
  }
  if (typeof MessageChannel === 'function') runOnMessage(run);
  else setTimeout(run);
}

/** Slower than `setImmediate`, but no fake timers replace it. */
function runOnMessage(run: () => void): void {
  const { port1, port2 } = new MessageChannel();
  port1.addEventListener('message', () => {
    port1.close();
    run();
  });
  port1.start();
  port2.postMessage(null);
}
