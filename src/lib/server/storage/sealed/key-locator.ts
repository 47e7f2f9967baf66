/**
 * Finds the blocks of sealed segments that may have an idempotency key, by the ranges in their
 * indexes and by the lookup tables. A new key almost never has a candidate, so it loads no block.
 */

import { KEY_LENGTH_MAX } from '../../../protocol/appends/key-rules.ts';
import { type HashKey, halfSipHash } from '../../../protocol/encoding/half-sip-hash.ts';
import { firstWhere } from '../../core/binary-search.ts';
import type { IndexReader } from './index-reader.ts';
import { computeShard, keyPrefixLength, NO_COUNTER, parseCounter, RANGE_ROW } from './key-parts.ts';
import type { Place } from './lookup-table.ts';
import type { LookupTables } from './lookup-tables.ts';
import type { SealedSegment } from './sealed-segment.ts';
import { asWords } from './typed-bytes.ts';

/** A key range, with its index in its segment. */
interface PlacedRange {
  readonly segment: SealedSegment;
  readonly index: number;
  readonly least: number;
  readonly greatest: number;
}

/** The ranges of one prefix, and bounds on their counters. */
interface PrefixRanges {
  least: number;
  greatest: number;
  ranges: PlacedRange[];
}

export class KeyLocator {
  readonly #reader: IndexReader;
  readonly #lookups: LookupTables;
  readonly #hashKey: HashKey;
  readonly #bytes = new Uint8Array(KEY_LENGTH_MAX);
  readonly #byPrefix = new Map<string, PrefixRanges>();

  constructor(reader: IndexReader, lookups: LookupTables, hashKey: HashKey) {
    this.#reader = reader;
    this.#lookups = lookups;
    this.#hashKey = hashKey;
  }

  add(segment: SealedSegment): void {
    for (const [index, [prefix, least, greatest]] of segment.head.keyRanges.entries()) {
      const known = this.#byPrefix.get(prefix) ?? { least, greatest, ranges: [] };
      known.least = Math.min(known.least, least);
      known.greatest = Math.max(known.greatest, greatest);
      known.ranges.push({ segment, index, least, greatest });
      this.#byPrefix.set(prefix, known);
    }
  }

  remove(segment: SealedSegment): void {
    for (const [prefix] of segment.head.keyRanges) {
      const known = this.#byPrefix.get(prefix) as PrefixRanges;
      known.ranges = known.ranges.filter((range) => range.segment !== segment);
      if (known.ranges.length === 0) this.#byPrefix.delete(prefix);
    }
  }

  /**
   * The candidates for a key, in any order. They may include trimmed and truncated blocks. Throws a
   * transient `DamagedError`.
   */
  find(key: string): Place[] {
    const found: Place[] = [];
    for (const segment of this.#lookups.uncovered) addAllBlocks(segment, found);
    const { length } = key;
    const { hasKeys } = this.#lookups;
    if (this.#byPrefix.size === 0 && !hasKeys) return found;
    for (let i = 0; i < length; i += 1) this.#bytes[i] = key.charCodeAt(i);
    this.#findInRanges(key, found);
    if (!hasKeys) return found;
    const shard = computeShard(this.#bytes, 0, length, this.#hashKey);
    this.#lookups.findKey(halfSipHash(this.#bytes, 0, length, this.#hashKey), shard, found);
    return found;
  }

  #findInRanges(key: string, found: Place[]): void {
    const counter = parseCounter(this.#bytes, 0, key.length);
    if (counter === NO_COUNTER) return;
    const known = this.#byPrefix.get(key.slice(0, keyPrefixLength(key.length)));
    if (known === undefined || counter > known.greatest || counter < known.least) return;
    for (const range of known.ranges) {
      if (range.least <= counter && counter <= range.greatest)
        this.#findInRange(range, counter, found);
    }
  }

  #findInRange({ segment, index }: PlacedRange, counter: number, found: Place[]): void {
    const part = this.#reader.readCached(segment, 'key-ranges');
    if (part === null) {
      addAllBlocks(segment, found);
      return;
    }
    const rows = asWords(part);
    const first = firstWhere(
      0,
      rows.length / RANGE_ROW,
      (row) => (rows[row * RANGE_ROW] as number) >= index,
    );
    for (let at = first * RANGE_ROW; rows[at] === index; at += RANGE_ROW) {
      if ((rows[at + 2] as number) <= counter && counter <= (rows[at + 3] as number))
        found.push([segment, rows[at + 1] as number]);
    }
  }
}

/** Without its index, every block of a segment is a candidate. */
function addAllBlocks(segment: SealedSegment, found: Place[]): void {
  for (let block = 0; block < segment.blocks; block += 1) found.push([segment, block]);
}
