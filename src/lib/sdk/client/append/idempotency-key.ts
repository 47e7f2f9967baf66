/**
 * Generates idempotency keys: version 4 UUIDs with a random prefix and a counter in their last digits. Nodes store
 * consecutive keys as a range (`protocol/appends/key-encoding.ts`).
 *
 * A key is unique, but no secret: it reveals the next keys of its process, and a writer who uses one of those first makes
 * that append fail or count as a duplicate.
 */

/**
 * This leaves 90 random bits for the prefix. Among a billion prefixes, the probability of a
 * collision is 4e-10.
 */
const COUNTER_DIGITS = 8;

/** A prefix is renewed after this long without a key, in ms. */
const PAUSE_MS = 1000;

/**
 * Creates a key generator whose counter has `counterDigits` hex digits (1 to 12). On overflow it
 * generates a new prefix.
 *
 * It also does so if the process may be a clone of a memory snapshot, because all clones would continue with the same keys,
 * and their appends would count as duplicates. A Node startup snapshot gets a new time origin. A restored virtual machine or
 * container notices only that the wall clock has jumped, which looks like a pause.
 */
export function keyGenerator(counterDigits: number): () => string {
  const counterEnd = 16 ** counterDigits;
  let counter = counterEnd;
  let prefix = '';
  /** All but the last digit, which 16 keys share. */
  let stem = '';
  let lastKeyAt = 0;
  let timeOrigin = 0;
  return () => {
    const now = Date.now();
    const mayBeClone =
      Math.abs(now - lastKeyAt) > PAUSE_MS || performance.timeOrigin !== timeOrigin;
    lastKeyAt = now;
    if (counter === counterEnd || mayBeClone) {
      timeOrigin = performance.timeOrigin;
      prefix = randomUuid().slice(0, -counterDigits);
      counter = 0;
    }
    const lastDigit = counter % 16;
    if (lastDigit === 0) {
      stem = (prefix + counter.toString(16).padStart(counterDigits, '0')).slice(0, -1);
    }
    counter += 1;
    return stem + '0123456789abcdef'.charAt(lastDigit);
  };
}

/** Returns a new idempotency key. Used by both clients and nodes. */
export const newKey = keyGenerator(COUNTER_DIGITS);

/** Browsers have no `crypto.randomUUID` in insecure contexts. */
function randomUuid(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  // The version and the variant (RFC 9562).
  bytes[6] = 0x40 | ((bytes[6] as number) & 0x0f);
  bytes[8] = 0x80 | ((bytes[8] as number) & 0x3f);
  const hex = Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}
