/**
 * A clock that fake timers do not affect, whether they are installed before or after this module is
 * loaded. They replace `setTimeout`, `performance` and, in some runners, `AbortSignal.timeout`, but
 * none replaces the timeout of `Atomics.waitAsync`.
 */
import { MessageChannel } from 'node:worker_threads';
import type { Clock } from '../wait.ts';

export const REAL_CLOCK: Clock = {
  now: () => process.uptime() * 1000,

  after(ms, run) {
    const cell = new Int32Array(new SharedArrayBuffer(4));
    // Unlike a timer, the wait does not keep the process alive.
    const release = keepAlive();
    Promise.resolve(Atomics.waitAsync(cell, 0, 0, ms).value).then((result) => {
      release();
      if (result === 'timed-out') run();
    });
    return () => Atomics.notify(cell, 0);
  },
};

/** Keeps this process alive until the returned function is called. */
export function keepAlive(): () => void {
  const { port1, port2 } = new MessageChannel();
  port1.on('message', () => {});
  return () => {
    port1.close();
    port2.close();
  };
}
