/** Schedules work for the next turn of the event loop, even while a program's tests fake the timers. */

/** Captured at load time, because fake timers replace it. Browsers do not have it. */
const immediate: ((run: () => void) => unknown) | undefined = globalThis.setImmediate;

/** The captured function is itself a fake if the timers were faked before this module was loaded. */
let immediateState: 'untested' | 'testing' | 'works' = 'untested';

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
