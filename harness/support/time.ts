/** Helpers that keep the speed of the machine out of a test's result. */
import type { TestContext } from 'node:test';
import { runInNewContext } from 'node:vm';
import { DEADLINE_MS } from './wait.ts';

/** A timeout that no test outlives, in ms. A call that ends nevertheless did not wait for it. */
export const NEVER_MS = 3_600_000;

/**
 * Runs synchronous code, and interrupts it with an error at the deadline. With an input on which
 * a slow algorithm would take hours, this tests its complexity without measuring time.
 */
export function withinDeadline<Value>(work: () => Value): Value {
  return runInNewContext('work()', { work }, { timeout: DEADLINE_MS });
}

/**
 * Until the test ends, timers with exactly this delay fire only when the returned function is
 * called. It returns how many were pending. Unlike mock timers, this leaves the timers of sockets
 * and in-process nodes running.
 */
export function holdTimers(t: TestContext, delayMs: number): () => number {
  const { setTimeout, clearTimeout } = globalThis;
  const held = new Map<unknown, () => void>();
  t.mock.method(globalThis, 'setTimeout', (work: () => void, ms: number, ...args: []) => {
    if (ms !== delayMs) return setTimeout(work, ms, ...args);
    const timer = setTimeout(work, NEVER_MS).unref();
    held.set(timer, () => work(...args));
    return timer;
  });
  t.mock.method(globalThis, 'clearTimeout', (timer: NodeJS.Timeout) => {
    held.delete(timer);
    clearTimeout(timer);
  });
  return () => {
    const pending = [...held];
    for (const [timer, fire] of pending) {
      globalThis.clearTimeout(timer as NodeJS.Timeout);
      fire();
    }
    return pending.length;
  };
}
