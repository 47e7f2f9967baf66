/**
 * The file that `node --test` runs. It takes test files from a shared queue until the queue is
 * empty, so that modules are loaded and JIT-compiled once for many files.
 */
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { beginFile } from '../support/runtime.ts';
import { takeOverCleanup } from './at-end.ts';
import { compiledPath, FILE_ENDS, FileQueue } from './queue.ts';

/** A larger lane ends and is replaced, because the cost of starting a child grows with its size. */
const RSS_BYTES_MAX = 700 * 2 ** 20;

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
const queue = new FileQueue(process.env.TEST_QUEUE as string);
let restoreGlobals = () => {};
for (const file of queue.claimEach()) {
  const begin = performance.now();
  const cpuBefore = cpuSeconds();
  queue.recordRunning(process.ppid, file);
  beginFile();
  // Not earlier, because the last file may still have timers that use its globals.
  restoreGlobals();
  restoreGlobals = snapshotGlobals();
  await import(pathToFileURL(compiledPath(file)).href).catch((error) => {
    test('the file loads', () => Promise.reject(error));
  });
  await new Promise<void>((done) => {
    // Tests in a process run in order, so this one runs after the last test of the file.
    test(FILE_ENDS, () => done());
  });
  const seconds = ((performance.now() - begin) / 1000).toFixed(1);
  const cpu = (cpuSeconds() - cpuBefore).toFixed(1);
  await test(`${FILE_ENDS} ${file} ${seconds} ${cpu}`, () => {});
  if (process.memoryUsage.rss() > RSS_BYTES_MAX) break;
}
await end();
// Exit even if a test has left a connection open, after time to flush the results.
setTimeout(() => process.exit(), 2000).unref();
