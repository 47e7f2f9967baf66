/**
 * Cleanup of resources that must not outlive a test process, such as a browser. Node runs `after`
 * hooks when the tests that it knows of have finished, which is too early for a process that runs
 * several files in sequence. Such a process triggers the cleanup itself.
 */
import { after } from 'node:test';

const cleanups: (() => unknown)[] = [];
let isLeftToCaller = false;

/** Registers a cleanup to run after all tests of this process. */
export function atEnd(cleanup: () => unknown): void {
  cleanups.push(cleanup);
  const isTest = process.env.NODE_TEST_CONTEXT !== undefined;
  if (isTest && !isLeftToCaller && cleanups.length === 1) after(runCleanups);
}

/** Disables the automatic cleanup, and returns the function that the caller must run instead. */
export function takeOverCleanup(): () => Promise<void> {
  isLeftToCaller = true;
  return runCleanups;
}

async function runCleanups(): Promise<void> {
  for (const cleanup of cleanups.splice(0)) await cleanup();
}
