/**
 * Cleanup of resources that must not outlive a test process, such as a browser. Node runs `after`
 * hooks when the tests that it knows of have finished, which is too early for a process that runs
 * several files in sequence. Such a process triggers the cleanup itself.
 */
import { after } from 'node:test';

const works: (() => unknown)[] = [];
let isLeftToCaller = false;

/** Registers a cleanup to run after all tests of this process. */
export function atEnd(work: () => unknown): void {
  works.push(work);
  const isTest = process.env.NODE_TEST_CONTEXT !== undefined;
  if (isTest && !isLeftToCaller && works.length === 1) after(doWorks);
}

/** Disables the automatic cleanup, and returns the function that the caller must run instead. */
export function sayWhen(): () => Promise<void> {
  isLeftToCaller = true;
  return doWorks;
}

async function doWorks(): Promise<void> {
  for (const work of works.splice(0)) await work();
}
