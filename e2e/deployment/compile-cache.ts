/** Checks Node's debug output for the use of its compile cache. */
import assert from 'node:assert/strict';

/**
 * Asserts that a node has loaded all its modules from the cache.
 * @param output its stderr with NODE_DEBUG_NATIVE=COMPILE_CACHE
 */
export function assertStartedFromCache(output: string): void {
  const lines = output.split('\n');
  // Node also reads the sources without their types from the cache.
  const misses = lines.filter((line) => /reading cache (?!.*success)|was rejected/.test(line));
  assert.deepEqual(misses, []);

  assert.match(output, /runtime\/start\.ts was accepted/);
}
