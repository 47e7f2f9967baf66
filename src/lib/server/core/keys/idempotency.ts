/**
 * The index from idempotency keys to appends. A key is replicated with every entry of its append,
 * so any node can rebuild the index from the entries alone. A key is remembered for as long as its
 * entry is retained.
 *
 * The index is a list of runs. A run is the consecutive seqs of one append, with their key. Most
 * logs have a key per entry, so the list is stored off-heap, in blocks that are freed when all
 * their entries are trimmed. Hash tables map a key to its run. Only a small table is rehashed; when
 * a large one is full, a larger one is added beside it. No append therefore stalls on a large
 * rehash.
 *
 * A run can also be a range: up to 16 single appends at consecutive seqs whose keys are UUIDs that
 * count up in their last digit, as the JavaScript client's do. A range stores only its first key. A UUID
 * is hashed without its last digit, so one lookup finds every run that could contain it, and covers
 * a whole range of new keys. There is no state per client: keys in any order are exact, and cost
 * one run each at worst.
 */

import {
  encodeKey,
  haveSameStem,
  isRangeStart,
  markRangeStart,
  NOT_UUID,
  readLastDigit,
  UUID_LENGTH,
  UuidText,
} from '../../../protocol/appends/key-encoding.ts';
import { KEY_LENGTH_MAX, RUN_BYTES } from '../../../protocol/appends/key-rules.ts';
import { type HashKey, halfSipHash } from '../../../protocol/encoding/half-sip-hash.ts';
import { firstWhere } from '../binary-search.ts';
import { BLOCK_RUNS, type Block, doubled, growKeys, newBlock } from './key-block.ts';
import { KeyTable } from './key-table.ts';
import { KeyTail } from './key-tail.ts';

/** The key length assumed for the first block. Later blocks use the average so far. */
const USUAL_KEY_LENGTH = 16;

const ascii = new TextDecoder();
const uuidText = new UuidText();

/** The idempotency keys of some entries, as (seq, key), ascending. */
export type EntryKeys = readonly (readonly [seq: number, key: string])[];

/** The consecutive seqs assigned to one keyed append. */
export interface KeyedRun {
  readonly key: string;
  readonly seq: number;
  readonly count: number;
}

/**
 * Receives the seqs of one append, and its key as ASCII at `start..end - 1` of bytes that are valid
 * only during the call.
 */
export type KeyVisitor = (
  first: number,
  last: number,
  bytes: Uint8Array,
  start: number,
  end: number,
) => void;

export class KeyIndex {
  readonly #hashKey: HashKey;
  readonly #hash: typeof halfSipHash;
  /** Runs are numbered from the first remaining block. */
  #blocks: Block[] = [];
  #runs = 0;
  #keyBytes = 0;
  #tables: KeyTable[] = [];
  /** Entries before this seq are trimmed; so are the runs before `#firstKept`. */
  #start = 1;
  #firstKept = 0;
  #tail = new KeyTail();
  /** The key of the last lookup, cached because it is often recorded next. */
  #lookupKey: string | null = null;
  readonly #lookupBytes = new Uint8Array(KEY_LENGTH_MAX);
  #lookupLength = 0;
  #lookupDigit = NOT_UUID;
  #lookupHash: number | null = null;

  /** @param hashKey must be secret, or clients could choose colliding keys */
  constructor(hashKey: HashKey = [0, 0], hash = halfSipHash) {
    this.#hashKey = hashKey;
    this.#hash = hash;
  }

  /**
   * The memory used by the retained keys and their index, in bytes. The trimmed keys of the first block
   * do not count: only further appends free them, which a full log would reject.
   */
  get bytes(): number {
    const first = this.#firstKept;
    return this.#keyBytes - this.#keyStart(first) + (this.#runs - first) * RUN_BYTES;
  }

  /**
   * Allocates space for the keys of one or more whole appends, so that `record` cannot fail for
   * them. Returns false if memory is exhausted.
   */
  reserve(keys: EntryKeys): boolean {
    if (keys.length === 0) return true;
    let run = this.#runs;
    let end = this.#keyStart(run);
    const tail = this.#tail.copy();
    try {
      for (const [seq, key] of keys) {
        const link = tail.classifyLink(key, seq);
        if (tail.needsRun(link)) {
          // A UUID needs less space, but detecting one would mean parsing the key.
          end = key.length + (run % BLOCK_RUNS === 0 ? 0 : end);
          this.#reserveRun(run, end);
          run += 1;
        }
        tail.advance(key, seq, link);
      }
      this.#tableFor(run);
      return true;
    } catch {
      return false;
    }
  }

  /**
   * Records that the entry at `seq` has `key`. Seqs must be ascending. Throws a `RangeError`, and
   * changes nothing, if memory is exhausted.
   */
  record(key: string, seq: number): void {
    const tail = this.#tail;
    const link = tail.classifyLink(key, seq);
    const newest = this.#runs - 1;
    if (tail.needsRun(link)) {
      this.#addRun(key, link === 'batch' ? seq - 1 : seq, seq);
      if (link === 'batch') this.#setLast(newest, seq - 2);
    } else {
      this.#setLast(newest, seq);
      // A range that was truncated to one entry may become a batch.
      if (tail.link === 'none') {
        markRangeStart(this.#block(newest).keys, this.#keyStart(newest), link === 'range');
      }
    }
    tail.advance(key, seq, link);
  }

  /** Drops the entries before `start`. */
  trim(start: number): void {
    this.#start = start;
    this.#firstKept = this.#findRunReaching(start);
    if (this.#firstKept === this.#runs) {
      this.restart(start);
      return;
    }
    const dropped = this.#blocks.splice(0, Math.floor(this.#firstKept / BLOCK_RUNS));
    for (const { ends } of dropped) this.#keyBytes -= ends[BLOCK_RUNS - 1] as number;
    const runs = dropped.length * BLOCK_RUNS;
    this.#runs -= runs;
    this.#firstKept -= runs;
    for (const table of this.#tables) table.first -= runs;
    const oldest = this.#tables.findLastIndex(({ first }) => first <= this.#firstKept);
    this.#tables.splice(0, oldest);
  }

  /** Drops all entries. The next seq is `start` or later. */
  restart(start: number): void {
    this.#blocks = [];
    this.#tables = [];
    this.#runs = 0;
    this.#keyBytes = 0;
    this.#firstKept = 0;
    this.#start = start;
    this.#tail = new KeyTail();
  }

  /** Drops the entries after `length`. */
  truncate(length: number): void {
    const left = this.#countBeginningUpTo(length);
    if (length < this.#start || left === this.#firstKept) {
      this.restart(this.#start);
      return;
    }
    for (let run = left; run < this.#runs; run += 1) this.#keyBytes -= this.#keyLength(run);
    this.#runs = left;
    this.#blocks.length = Math.ceil(left / BLOCK_RUNS);
    this.#tables = this.#tables.filter(({ first }) => first < left);
    this.#tables.at(-1)?.truncate(left);
    this.#setLast(left - 1, Math.min(length, this.#lastOf(left - 1)));
    this.#tail = this.#rebuildTail(left - 1);
  }

  /**
   * The seqs of the first append with this key, if any. For a partly trimmed append, only the
   * remaining seqs.
   */
  find(key: string): KeyedRun | undefined {
    if (key.length > KEY_LENGTH_MAX) return undefined;
    this.#setLookupKey(key);
    const run = this.#findRun(1);
    if (run === undefined) return undefined;
    if (this.#isRange(run)) {
      return { key, seq: this.#firstOf(run) + (this.#lookupDigit - this.#digitOf(run)), count: 1 };
    }
    const seq = Math.max(this.#start, this.#firstOf(run));
    return { key, seq, count: this.#lastOf(run) - seq + 1 };
  }

  /** Whether all these keys are unused and distinct. */
  areNew(keys: readonly string[]): boolean {
    // A `Set` would hash every key a second time.
    const seen = new KeyTable(0, keys.length);
    // At the index of each range's first key: a bit set of the range's last digits.
    const digits = new Array<number>(keys.length);
    const tail = new KeyTail();
    for (let first = 0, end = 1; first < keys.length; first = end, end += 1) {
      const key = keys[first] as string;
      tail.advance(key, first, 'none');
      for (
        ;
        end < keys.length && tail.classifyLink(keys[end] as string, end) === 'range';
        end += 1
      ) {
        tail.advance(keys[end] as string, end, 'range');
      }
      this.#setLookupKey(key);
      const isUuid = this.#lookupDigit !== NOT_UUID;
      if (this.#findRun(end - first) !== undefined) return false;
      const bits = isUuid ? digitBits(this.#lookupDigit, end - first) : 0;
      const overlaps = (other: number) =>
        isUuid
          ? ((digits[other] as number) & bits) !== 0 && haveSameStem(keys[other] as string, key)
          : keys[other] === key;
      if (seen.find(this.#hashOfLookupKey(), overlaps) !== undefined) return false;
      seen.add(first, this.#hashOfLookupKey());
      digits[first] = bits;
    }
    return true;
  }

  /**
   * The first seq of the keyed append that the entry at `seq` belongs to; `seq` if it has no key.
   */
  runStart(seq: number): number {
    const run = this.#findRunReaching(seq);
    return run === this.#runs || this.#isRange(run) ? seq : Math.min(seq, this.#firstOf(run));
  }

  /**
   * The last seq of the keyed append that the entry at `seq` belongs to; `seq` if it has no key.
   */
  runEnd(seq: number): number {
    const run = this.#findRunReaching(seq);
    return run === this.#runs || this.#firstOf(run) > seq || this.#isRange(run)
      ? seq
      : this.#lastOf(run);
  }

  /** The keys of the entries at `from..to` as (seq, key), ascending. */
  within(from: number, to: number): [seq: number, key: string][] {
    const keys: [number, string][] = [];
    for (const [first, last, key] of this.runsWithin(from, to)) {
      for (let seq = first; seq <= last; seq += 1) keys.push([seq, key]);
    }
    return keys;
  }

  /** Like `within`, but with one (first seq, last seq, key) per append. */
  runsWithin(from: number, to: number): [first: number, last: number, key: string][] {
    const runs: [number, number, string][] = [];
    this.forEachWithin(from, to, (first, last, bytes, start, end) => {
      runs.push([first, last, ascii.decode(bytes.subarray(start, end))]);
    });
    return runs;
  }

  /** Visits the keyed appends at `from..to` in ascending order, without creating strings. */
  forEachWithin(from: number, to: number, visit: KeyVisitor): void {
    const start = Math.max(from, this.#start);
    // An empty interval can fall inside a run, and must not visit that run.
    const end = to < start ? 0 : this.#countBeginningUpTo(to);
    for (let run = this.#findRunReaching(start); run < end; run += 1) {
      const first = Math.max(start, this.#firstOf(run));
      this.#visit(run, first, Math.min(to, this.#lastOf(run)), visit);
    }
  }

  // --- runs ------------------------------------------------------------------------------------

  #block(run: number): Block {
    return this.#blocks[Math.floor(run / BLOCK_RUNS)] as Block;
  }

  /** The first seq of a run. */
  #firstOf(run: number): number {
    return this.#block(run).seqs[run % BLOCK_RUNS] as number;
  }

  /** The last seq of a run. */
  #lastOf(run: number): number {
    return this.#firstOf(run) + (this.#block(run).counts[run % BLOCK_RUNS] as number) - 1;
  }

  /** Sets the last seq of a run. */
  #setLast(run: number, last: number): void {
    this.#block(run).counts[run % BLOCK_RUNS] = last - this.#firstOf(run) + 1;
  }

  /** The offset of a run's key in its block. */
  #keyStart(run: number): number {
    const slot = run % BLOCK_RUNS;
    return slot === 0 ? 0 : (this.#block(run).ends[slot - 1] as number);
  }

  #keyLength(run: number): number {
    return (this.#block(run).ends[run % BLOCK_RUNS] as number) - this.#keyStart(run);
  }

  /** The last digit of the first key of a run, or `NOT_UUID`. */
  #digitOf(run: number): number {
    return readLastDigit(this.#block(run).keys, this.#keyStart(run));
  }

  #isRange(run: number): boolean {
    return isRangeStart(this.#block(run).keys, this.#keyStart(run));
  }

  /** Visits the appends at `first..last` of a run. */
  #visit(run: number, first: number, last: number, visit: KeyVisitor): void {
    const { keys } = this.#block(run);
    const start = this.#keyStart(run);
    const digit = readLastDigit(keys, start);
    if (digit === NOT_UUID) {
      visit(first, last, keys, start, start + this.#keyLength(run));
      return;
    }
    uuidText.setStem(keys, start);
    if (!isRangeStart(keys, start)) {
      uuidText.setLastDigit(digit);
      visit(first, last, uuidText.bytes, 0, UUID_LENGTH);
      return;
    }
    const runFirst = this.#firstOf(run);
    for (let seq = first; seq <= last; seq += 1) {
      uuidText.setLastDigit(digit + (seq - runFirst));
      visit(seq, seq, uuidText.bytes, 0, UUID_LENGTH);
    }
  }

  /** Reconstructs the `KeyTail` for the last entry of a run. */
  #rebuildTail(run: number): KeyTail {
    const seq = this.#lastOf(run);
    const [[, , key]] = this.runsWithin(seq, seq) as [[number, number, string]];
    if (seq === this.#firstOf(run)) return new KeyTail(key, seq, 'none');
    return new KeyTail(key, seq, this.#isRange(run) ? 'range' : 'batch');
  }

  /** Appends a run. Throws a `RangeError`, and changes nothing, if memory is exhausted. */
  #addRun(key: string, first: number, last: number): void {
    this.#setLookupKey(key);
    const length = this.#lookupLength;
    const run = this.#runs;
    const start = this.#keyStart(run);
    this.#reserveRun(run, start + length);
    const table = this.#tableFor(run + 1);
    const { seqs, counts, ends, keys } = this.#block(run);
    const index = run % BLOCK_RUNS;
    seqs[index] = first;
    counts[index] = last - first + 1;
    ends[index] = start + length;
    for (let i = 0; i < length; i += 1) keys[start + i] = this.#lookupBytes[i] as number;
    this.#keyBytes += length;
    this.#runs += 1;
    table.add(run, this.#hashOfLookupKey());
  }

  /** The first run that ends at `seq` or later. */
  #findRunReaching(seq: number): number {
    return firstWhere(0, this.#runs, (run) => this.#lastOf(run) >= seq);
  }

  /** How many runs begin at `seq` or before. */
  #countBeginningUpTo(seq: number): number {
    const run = this.#findRunReaching(seq);
    return run < this.#runs && this.#firstOf(run) <= seq ? run + 1 : run;
  }

  /** Allocates space for a run whose key ends at offset `keyEnd` of its block. */
  #reserveRun(run: number, keyEnd: number): void {
    const index = Math.floor(run / BLOCK_RUNS);
    if (this.#blocks[index] === undefined) {
      // Slightly above the average, or half of the blocks would have to grow.
      const keyLength = 1.03 * (this.#keyBytes / this.#runs || USUAL_KEY_LENGTH);
      this.#blocks.push(newBlock(index === 0, keyLength));
    }
    const block = this.#blocks[index] as Block;
    if (run % BLOCK_RUNS === block.seqs.length) this.#blocks[index] = doubled(block);
    if (keyEnd > block.keys.length) growKeys(this.#blocks[index] as Block, keyEnd);
  }

  // --- hash tables -----------------------------------------------------------------------------

  /**
   * Returns a table with room for the runs before `end`: the newest one, or a new, larger one. A
   * full small table is replaced.
   */
  #tableFor(end: number): KeyTable {
    const newest = this.#tables.at(-1);
    if (newest?.hasRoom(end)) return newest;
    const isReplaced = newest?.isSmall === true;
    const first = isReplaced ? Math.max(0, newest.first) : this.#runs;
    const table = new KeyTable(first, Math.max(end - this.#firstKept, 2 * (end - first)));
    for (let run = first; run < this.#runs; run += 1) table.add(run, this.#hashOfRun(run));
    if (isReplaced) this.#tables.pop();
    this.#tables.push(table);
    return table;
  }

  #hashOfRun(run: number): number {
    const start = this.#keyStart(run);
    return this.#hashStoredKey(this.#block(run).keys, start, start + this.#keyLength(run));
  }

  #hashOfLookupKey(): number {
    this.#lookupHash ??= this.#hashStoredKey(this.#lookupBytes, 0, this.#lookupLength);
    return this.#lookupHash;
  }

  /** The hash of a stored key; for a UUID, of its stem. */
  #hashStoredKey(bytes: Uint8Array, start: number, end: number): number {
    const skipped = readLastDigit(bytes, start) === NOT_UUID ? 0 : 1;
    // As a signed integer it needs no allocation.
    return this.#hash(bytes, start + skipped, end, this.#hashKey) | 0;
  }

  /** Encodes the key that is looked up or recorded next. */
  #setLookupKey(key: string): void {
    if (key === this.#lookupKey) return;
    this.#lookupLength = encodeKey(key, this.#lookupBytes);
    this.#lookupDigit = readLastDigit(this.#lookupBytes, 0);
    this.#lookupHash = null;
    this.#lookupKey = key;
  }

  /**
   * The first run with an untrimmed entry that has the lookup key, or any of the `count`
   * consecutive UUIDs that start with it.
   */
  #findRun(count: number): number | undefined {
    const hash = this.#hashOfLookupKey();
    const isMatch = (run: number) => run >= this.#firstKept && this.#containsLookupKey(run, count);
    for (const table of this.#tables) {
      const run = table.find(hash, isMatch);
      if (run !== undefined) return run;
    }
    return undefined;
  }

  #containsLookupKey(run: number, count: number): boolean {
    const { keys } = this.#block(run);
    const start = this.#keyStart(run);
    const digit = readLastDigit(keys, start);
    const isUuid = digit !== NOT_UUID && this.#lookupDigit !== NOT_UUID;
    if (isUuid && (this.#keptDigits(run, digit) & digitBits(this.#lookupDigit, count)) === 0)
      return false;
    const length = this.#keyLength(run);
    if (length !== this.#lookupLength) return false;
    for (let i = isUuid ? 1 : 0; i < length; i += 1) {
      if (keys[start + i] !== this.#lookupBytes[i]) return false;
    }
    return true;
  }

  /** The last digits of the untrimmed UUIDs of a run, as bits. */
  #keptDigits(run: number, firstDigit: number): number {
    if (!this.#isRange(run)) return digitBits(firstDigit, 1);
    const first = this.#firstOf(run);
    const trimmed = Math.max(0, this.#start - first);
    return digitBits(firstDigit + trimmed, this.#lastOf(run) - first + 1 - trimmed);
  }
}

/** The set of `count` consecutive hex digits, with one bit for each digit. */
function digitBits(first: number, count: number): number {
  return ((1 << count) - 1) << first;
}
