/** A seeded random number generator, and secret hash keys. */
import { randomInt } from 'node:crypto';
import type { HashKey } from '../../protocol/encoding/half-sip-hash.ts';

/**
 * Returns a deterministic generator of numbers in [0, 1) (mulberry32, T. Ettinger, public domain).
 * @param seed an integer; only its low 32 bits are used
 */
export function seededRandom(seed: number): () => number {
  let state = seed | 0;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

/**
 * Generates the secret hash key of the idempotency key index, so that clients cannot craft
 * collisions.
 */
export function randomHashKey(): HashKey {
  return [randomInt(2 ** 32), randomInt(2 ** 32)];
}
