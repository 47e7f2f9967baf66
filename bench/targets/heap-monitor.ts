/**
 * Loaded into a node with `--expose-gc --import`. On SIGUSR2 it collects garbage, and prints the bytes
 * that are still in use, on the heap and in buffers.
 */
import { writeSync } from 'node:fs';

process.on('SIGUSR2', () => {
  // The second collection waits until the first has freed its buffers.
  for (let i = 0; i < 2; i += 1) globalThis.gc?.();
  const { heapUsed, external } = process.memoryUsage();
  writeSync(1, `${JSON.stringify({ event: 'heap', liveBytes: heapUsed + external })}\n`);
});
