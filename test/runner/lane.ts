/**
 * A worker process of `run.mjs`. It takes test files from a shared queue until the queue is empty,
 * so that modules are loaded and JIT-compiled once for many files.
 */
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { beginFile } from '../support/runtime.ts';
import { takeOverCleanup } from './at-end.ts';

/** The queue directory. `files` lists each source path with its compiled path. */
const QUEUE = process.env.TEST_QUEUE as string;
const files: [source: string, compiled: string][] = JSON.parse(
  readFileSync(join(QUEUE, 'files'), 'utf8'),
);

/** With more browsers at once, nodes stall for seconds and the web UI reports them as down. */
const BROWSER_SLOTS = ['browser-1', 'browser-2'];

/** Claims a file, by its index, or a browser slot; false if another lane has claimed it. */
function claim(name: number | string): boolean {
  try {
    closeSync(openSync(join(QUEUE, `${name}`), 'wx'));
    return true;
  } catch {
    return false;
  }
}

/** CPU time of this process and its finished children, in seconds; 0 without Linux's /proc. */
function cpuSeconds(): number {
  if (!existsSync('/proc/self/stat')) return 0;
  const stat = readFileSync('/proc/self/stat', 'utf8');
  // utime, stime, cutime and cstime are fields 14 to 17. They follow the name, which may contain
  // spaces.
  const ticks = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .slice(11, 15);
  return ticks.reduce((sum, tick) => sum + Number(tick), 0) / 100;
}

/**
 * Snapshots the globals and the environment. The returned function restores them for the next file.
 */
function snapshotGlobals(): () => void {
  const before = Object.getOwnPropertyDescriptors(globalThis);
  const env = { ...process.env };
  return () => {
    const after: PropertyDescriptorMap = Object.getOwnPropertyDescriptors(globalThis);
    for (const [name, now] of Object.entries(after)) {
      const old = (before as PropertyDescriptorMap)[name];
      if (old === undefined) Reflect.deleteProperty(globalThis, name);
      else if (old.value !== now.value || old.get !== now.get) {
        Object.defineProperty(globalThis, name, old);
      }
    }
    for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name];
    Object.assign(process.env, env);
  };
}

const end = takeOverCleanup();
let hasBrowserSlot = false;
for (const [index, [source, compiled]] of files.entries()) {
  if (source.startsWith('test/browser/')) {
    // A lane keeps its slot, and so takes every browser file that is still unclaimed.
    hasBrowserSlot ||= BROWSER_SLOTS.some(claim);
    if (!hasBrowserSlot) continue;
  }
  if (!claim(index)) continue;
  const begin = performance.now();
  beginFile();
  const restoreGlobals = snapshotGlobals();
  const cpuBefore = cpuSeconds();
  await import(resolve(compiled));
  await new Promise<void>((done) => {
    // Tests in a process run in order, so this one runs after the last test of the file.
    test('all tests of the file', () => done());
  });
  restoreGlobals();
  const seconds = ((performance.now() - begin) / 1000).toFixed(1);
  const cpu = (cpuSeconds() - cpuBefore).toFixed(1);
  await test(`${source} (${seconds} s, ${cpu} s CPU)`, () => {});
}
await end();
// Exit even if a test has left a connection open, after time to flush the results.
setTimeout(() => process.exit(), 2000).unref();
