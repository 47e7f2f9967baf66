/**
 * Summarizes the idempotency keys of a segment for its index. The JavaScript client's keys are a prefix
 * and a counter, so one range of counters per prefix describes them. A range has no gaps, so a new
 * key is never inside it. Any other key is reduced to a fingerprint of 44 bits. Ranges and
 * fingerprints only select the blocks that may have a key; the keys in those blocks are then
 * compared with it.
 */

import { UUID_LENGTH } from '../../../protocol/appends/key-encoding.ts';
import { type HashKey, halfSipHash } from '../../../protocol/encoding/half-sip-hash.ts';
import type { KeyVisitor } from '../../core/keys/idempotency.ts';
import { BLOCK_BITS, SHARDS } from './hash-rows.ts';

/** The least and the greatest counter of the keys with this prefix. */
export type KeyRange = readonly [prefix: string, least: number, greatest: number];

export interface KeyParts {
  readonly ranges: readonly KeyRange[];
  /** Rows of: the index of a range, a block, and the first and last of some counters in that block. */
  readonly rangeRows: Uint32Array;
  /** The fingerprints of the keys that are in no range; see `hash-rows.ts`. */
  readonly hashRows: Uint32Array;
}

/** The number of words in a row of `rangeRows`. */
export const RANGE_ROW = 4;
/** Fewer keys get no range, because a range stays in memory and their fingerprints do not. */
const RANGE_KEYS_MIN = 32;

export const NO_COUNTER = -1;
/** The length of a UUID before its last 8 hex digits, which are its counter. */
const UUID_PREFIX = 28;
/**
 * The keys of results have a prefix of this length and a counter in base 36; see `idempotency-keys.ts`. Stored
 * indexes have ranges of such keys, so with another length lookups would miss.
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

/** Keys of one prefix and one block, each of which had the counter after the previous one. */
interface Streak {
  readonly block: number;
  readonly first: number;
  last: number;
  isInRange: boolean;
}

/**
 * Yields after the work for each block.
 * @param forEachKey visits the keyed appends of a block in order; called up to twice per block
 */
export function* buildKeyParts(
  blocks: number,
  forEachKey: (block: number, visit: KeyVisitor) => void,
  hashKey: HashKey,
): Generator<undefined, KeyParts> {
  const streaks = new Streaks();
  /** For each block, the streak of each key. */
  const streaksOfKeys: (Streak | null)[][] = [];
  for (let block = 0; block < blocks; block += 1) {
    const ofKeys: (Streak | null)[] = [];
    forEachKey(block, (_, __, bytes, start, end) => {
      ofKeys.push(streaks.add(block, bytes, start, end));
    });
    streaksOfKeys.push(ofKeys);
    yield;
  }
  const { ranges, rangeRows } = chooseRanges(streaks.byPrefix);
  const hashRows: number[] = [];
  for (const [block, ofKeys] of streaksOfKeys.entries()) {
    if (ofKeys.every((streak) => streak?.isInRange)) continue;
    let index = 0;
    forEachKey(block, (_, __, bytes, start, end) => {
      if (ofKeys[index++]?.isInRange) return;
      const shard = computeShard(bytes, start, end, hashKey);
      // As signed integers, the words need no allocation in V8.
      hashRows.push(halfSipHash(bytes, start, end, hashKey) | 0, (shard << BLOCK_BITS) | block);
    });
    yield;
  }
  return { ranges, rangeRows, hashRows: new Uint32Array(hashRows) };
}

/** Turns the longest chain of each prefix into a range, and marks its streaks. */
function chooseRanges(byPrefix: ReadonlyMap<string, Streak[]>): Omit<KeyParts, 'hashRows'> {
  const ranges: KeyRange[] = [];
  const rows: number[] = [];
  for (const [prefix, streaks] of byPrefix) {
    const chain = findLongestChain(streaks);
    if (countKeys(chain) < RANGE_KEYS_MIN) continue;
    for (const streak of chain) {
      streak.isInRange = true;
      rows.push(ranges.length, streak.block, streak.first, streak.last);
    }
    ranges.push([prefix, (chain[0] as Streak).first, (chain.at(-1) as Streak).last]);
  }
  return { ranges, rangeRows: new Uint32Array(rows) };
}

/** The streaks with the most counters that follow each other without a gap, by counter. */
function findLongestChain(streaks: Streak[]): readonly Streak[] {
  let longest: Streak[] = [];
  let chain: Streak[] = [];
  for (const streak of streaks.sort((a, b) => a.first - b.first)) {
    if (chain.at(-1)?.last !== streak.first - 1) chain = [];
    chain.push(streak);
    if (countKeys(chain) > countKeys(longest)) longest = chain;
  }
  return longest;
}

function countKeys(chain: readonly Streak[]): number {
  return (chain.at(-1)?.last ?? -1) + 1 - (chain[0]?.first ?? 0);
}

/** Bounds the work for random UUIDs, each of which has its own prefix. */
const PREFIXES_MAX = 8192;
/** Bounds the work for counters in random order, and the rows that a lookup scans. */
const STREAKS_PER_PREFIX_MAX = 4096;
const ascii = new TextDecoder();

class Streaks {
  readonly byPrefix = new Map<string, Streak[]>();
  /** The prefix of the previous key, which the next key usually shares, and its streaks. */
  #prefix = '';
  #streaks: Streak[] | undefined;

  /** Adds a key, and returns its streak; null if the key cannot be in a range. */
  add(block: number, bytes: Uint8Array, start: number, end: number): Streak | null {
    const counter = parseCounter(bytes, start, end);
    if (counter === NO_COUNTER) return null;
    this.#selectPrefix(bytes, start, keyPrefixLength(end - start));
    const streaks = this.#streaks;
    if (streaks === undefined) return null;
    const newest = streaks.at(-1);
    if (newest?.block === block && newest.last + 1 === counter) {
      newest.last = counter;
      return newest;
    }
    if (streaks.length === STREAKS_PER_PREFIX_MAX) return null;
    const streak = { block, first: counter, last: counter, isInRange: false };
    streaks.push(streak);
    return streak;
  }

  #selectPrefix(bytes: Uint8Array, start: number, length: number): void {
    let isSame = this.#prefix.length === length;
    for (let i = 0; isSame && i < length; i += 1)
      isSame = bytes[start + i] === this.#prefix.charCodeAt(i);
    if (isSame) return;
    this.#prefix = ascii.decode(bytes.subarray(start, start + length));
    if (this.byPrefix.size < PREFIXES_MAX && !this.byPrefix.has(this.#prefix))
      this.byPrefix.set(this.#prefix, []);
    this.#streaks = this.byPrefix.get(this.#prefix);
  }
}

/** The share of gaps that `hasSparseRanges` accepts, which requests out of order may have caused. */
const GAPS_SHARE_MAX = 0.25;

/**
 * Whether the ranges of an index of format 1 would make new keys load blocks. That format allowed
 * gaps, and has only the least and the greatest counter of each block. Gaps show as more counters
 * than entries, or as blocks that do not continue each other.
 */
export function hasSparseRanges(rangeRows: Uint32Array, entries: number): boolean {
  let counters = 0;
  let jumps = 0;
  for (let at = 0; at < rangeRows.length; at += RANGE_ROW) {
    const least = rangeRows[at + 2] as number;
    counters += (rangeRows[at + 3] as number) + 1 - least;
    if (rangeRows[at - RANGE_ROW] === rangeRows[at] && rangeRows[at - 1] !== least - 1) jumps += 1;
  }
  const rows = rangeRows.length / RANGE_ROW;
  return counters - entries > entries * GAPS_SHARE_MAX || jumps > rows * GAPS_SHARE_MAX;
}
