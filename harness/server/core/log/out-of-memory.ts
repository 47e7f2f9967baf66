/** Simulates running out of memory for large typed arrays. */

import { BLOCK_RUNS } from '../../../../src/lib/server/core/keys/key-block.ts';
import { FIRST_CHUNK_BYTES } from '../../../../src/lib/server/core/log/chunk.ts';

/**
 * Runs `act` with only `left` more large allocations allowed; the next one throws a RangeError.
 * Large means any Float64Array, or a Uint32Array or Uint8Array at least as big as a key index block
 * or the first log chunk.
 */
export function withoutMemory(act: () => void, left = 0): void {
  const { Float64Array: numbers, Uint32Array: words, Uint8Array: bytes } = globalThis;
  let allocations = 0;
  const limited = <Whole extends typeof numbers | typeof words | typeof bytes>(
    original: Whole,
    minSize: number,
  ) =>
    new Proxy(original, {
      construct: (target, [memory, ...rest]) => {
        if ((memory.byteLength ?? memory) >= minSize) allocations += 1;
        if (allocations > left) throw new RangeError('Array buffer allocation failed');
        return new target(memory, ...rest);
      },
    });
  globalThis.Float64Array = limited(numbers, 0);
  globalThis.Uint32Array = limited(words, BLOCK_RUNS);
  globalThis.Uint8Array = limited(bytes, FIRST_CHUNK_BYTES);
  try {
    act();
  } finally {
    Object.assign(globalThis, { Float64Array: numbers, Uint32Array: words, Uint8Array: bytes });
  }
}
