/**
 * Preloaded into a node. Its clocks are ahead by an hour for each byte of `TEST_CLOCK_FILE`, and it
 * finds `TEST_MEMORY_LIMIT` as the limit of its container.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const HOUR_MS = 3_600_000;
const { TEST_CLOCK_FILE, TEST_MEMORY_LIMIT = 'max' } = process.env;

const clockFile = fs.openSync(TEST_CLOCK_FILE);
for (const clock of [performance, Date]) {
  const readTime = clock.now.bind(clock);
  clock.now = () => readTime() + fs.fstatSync(clockFile).size * HOUR_MS;
}

const files = { '/proc/self/cgroup': '0::/\n', '/sys/fs/cgroup/memory.max': TEST_MEMORY_LIMIT };
const { readFileSync } = fs;
fs.readFileSync = (path, ...rest) => files[path] ?? readFileSync(path, ...rest);
syncBuiltinESMExports();
