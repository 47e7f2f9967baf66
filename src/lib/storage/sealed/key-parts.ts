/**
 * Summarizes the idempotency keys of a segment for its index. The typed client's keys are a prefix
 * and a counter, so a range of counters per prefix describes them. Any other key is reduced to a
 * fingerprint of 44 bits. Ranges and fingerprints only select the blocks that may have a key; the
 * keys in those blocks are then compared with it.
 */
import { type HashKey, halfSipHash } from '../../core/keys/half-sip-hash.ts';
import type { KeyVisitor } from '../../core/keys/idempotency.ts';
import { UUID_LENGTH } from '../../core/keys/key-encoding.ts';

/** The least and the greatest counter of the keys with this prefix. */
export type KeyRange = readonly [prefix: string, least: number, greatest: number];

export interface KeyParts {
  readonly ranges: readonly KeyRange[];
  /** Rows of: the index of a range, a block, and the least and greatest counter in that block. */
  readonly rangeRows: Uint32Array;
  /** Rows of: a fingerprint's low 32 bits, and its shard above `BLOCK_BITS` bits for the block. */
  readonly hashRows: Uint32Array;
}

/** The number of words in a row of `rangeRows`. */
export const RANGE_ROW = 4;
/** The number of words in a row of `hashRows`. */
export const HASH_ROW = 2;
/** How many bits of the second word of a hash row have the block. The other bits have the shard. */
export const BLOCK_BITS = 20;
export const SHARDS = 2 ** (32 - BLOCK_BITS);
/** A prefix with fewer keys gets no range, because their fingerprints take less memory. */
const RANGE_KEYS_MIN = 32;
/**
 * A range may span at most this many counters per key. A new key inside a range costs a disk read,
 * which a sparser range would cause too often.
 */
const RANGE_SPAN_PER_KEY_MAX = 64;

export const NO_COUNTER = -1;
/** The length of a UUID before its last 8 hex digits, which are its counter. */
const UUID_PREFIX = 28;
/**
 * The client of version 0.1.0 generates keys with a prefix of this length and a counter in base 36.
 */
const SHORT_PREFIX = 12;
/** The longest such key. A counter of six digits is below 2^32. */
const SHORT_LENGTH_MAX = 18;

export function keyPrefixLength(keyLength: number): number {
  return keyLength === UUID_LENGTH ? UUID_PREFIX : SHORT_PREFIX;
}

/** The counter of the key at `start..end - 1`, below 2^32, or `NO_COUNTER`. */
export function parseCounter(bytes: Uint8Array, start: number, end: number): number {
  const length = end - start;
  const isUuid = length === UUID_LENGTH;
  if (!isUuid && (length <= SHORT_PREFIX || length > SHORT_LENGTH_MAX)) return NO_COUNTER;
  const base = isUuid ? 16 : 36;
  let counter = 0;
  for (let at = start + keyPrefixLength(length); at < end; at += 1) {
    const byte = bytes[at] as number;
    const digit = byte >= 0x61 ? byte - 0x57 : byte <= 0x39 ? byte - 0x30 : base;
    if (digit < 0 || digit >= base) return NO_COUNTER;
    counter = counter * base + digit;
  }
  return counter;
}

/** The upper 12 bits of a key's fingerprint. The lower 32 bits are its `halfSipHash`. */
export function computeShard(
  bytes: Uint8Array,
  start: number,
  end: number,
  hashKey: HashKey,
): number {
  return halfSipHash(bytes, start, end, [~hashKey[0], hashKey[1]]) % SHARDS;
}

/** The keys of one prefix. */
interface Group {
  readonly prefix: string;
  count: number;
  least: number;
  greatest: number;
  /** Triples of a block, and the least and greatest counter in it. */
  readonly rows: number[];
}

/**
 * @param forEachKey visits the keyed appends of the segment in order; called up to twice
 * @param firstSeqs the first seq of each block
 */
export function buildKeyParts(
  forEachKey: (visit: KeyVisitor) => void,
  firstSeqs: readonly number[],
  hashKey: HashKey,
): KeyParts {
  const inBlocks = (
    visit: (block: number, bytes: Uint8Array, start: number, end: number) => void,
  ) => {
    let block = 0;
    forEachKey((seq, _, bytes, start, end) => {
      while (seq >= (firstSeqs[block + 1] ?? Number.POSITIVE_INFINITY)) block += 1;
      visit(block, bytes, start, end);
    });
  };
  const groups = new Groups();
  /** The group of each key, in order. */
  const groupOfKey: (Group | null)[] = [];
  inBlocks((block, bytes, start, end) => groupOfKey.push(groups.add(block, bytes, start, end)));
  const dense = groups.all().filter(isDense);
  const hashRows: number[] = [];
  if (dense.reduce((sum, { count }) => sum + count, 0) < groupOfKey.length) {
    let index = 0;
    inBlocks((block, bytes, start, end) => {
      const group = groupOfKey[index++];
      if (group && isDense(group)) return;
      const shard = computeShard(bytes, start, end, hashKey);
      hashRows.push(halfSipHash(bytes, start, end, hashKey), (shard << BLOCK_BITS) | block);
    });
  }
  const rangeRows: number[] = [];
  for (const [index, { rows }] of dense.entries()) {
    for (let i = 0; i < rows.length; i += 3) rangeRows.push(index, ...rows.slice(i, i + 3));
  }
  return {
    ranges: dense.map(({ prefix, least, greatest }) => [prefix, least, greatest]),
    rangeRows: Uint32Array.from(rangeRows),
    hashRows: Uint32Array.from(hashRows),
  };
}

function isDense({ count, least, greatest }: Group): boolean {
  return count >= RANGE_KEYS_MIN && greatest - least < count * RANGE_SPAN_PER_KEY_MAX;
}

/** Bounds the work for random UUIDs, each of which has its own prefix. */
const GROUPS_MAX = 8192;
const ascii = new TextDecoder();

class Groups {
  readonly #byPrefix = new Map<string, Group>();
  /** The group of the previous key, which the next key usually shares. */
  #previous: Group | null = null;

  all(): Group[] {
    return [...this.#byPrefix.values()];
  }

  /** Adds a key to its group, and returns that; null if the key needs a fingerprint. */
  add(block: number, bytes: Uint8Array, start: number, end: number): Group | null {
    const counter = parseCounter(bytes, start, end);
    if (counter === NO_COUNTER) return null;
    const group = this.#ensureGroup(bytes, start, keyPrefixLength(end - start));
    if (group === null) return null;
    const { rows } = group;
    const row = rows.length - 3;
    if (row >= 0 && rows[row] === block) {
      rows[row + 1] = Math.min(rows[row + 1] as number, counter);
      rows[row + 2] = Math.max(rows[row + 2] as number, counter);
    } else rows.push(block, counter, counter);
    group.count += 1;
    group.least = Math.min(group.least, counter);
    group.greatest = Math.max(group.greatest, counter);
    return group;
  }

  #ensureGroup(bytes: Uint8Array, start: number, length: number): Group | null {
    const previous = this.#previous?.prefix ?? '';
    let isSame = previous.length === length;
    for (let i = 0; isSame && i < length; i += 1)
      isSame = bytes[start + i] === previous.charCodeAt(i);
    if (isSame) return this.#previous;
    const prefix = ascii.decode(bytes.subarray(start, start + length));
    let group = this.#byPrefix.get(prefix) ?? null;
    if (group === null && this.#byPrefix.size < GROUPS_MAX) {
      group = { prefix, count: 0, least: Number.POSITIVE_INFINITY, greatest: 0, rows: [] };
      this.#byPrefix.set(prefix, group);
    }
    this.#previous = group;
    return group;
  }
}
