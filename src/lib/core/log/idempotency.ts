/**
 * Which append used which idempotency key. A key travels with every entry of its append, so any node can rebuild this
 * index from the entries alone, and a key is remembered as long as its entry is kept.
 *
 * The index is a list of runs: the consecutive seqs of one append, and their key. Most logs have a key for each entry, so
 * the list is off the JavaScript heap, in blocks that go when all their entries are trimmed. Hash tables lead from a key
 * to its run. Only a small one grows: when a large one is full, a larger one begins. So no append waits while many others
 * are hashed again.
 */
import { type HashKey, halfSipHash } from './half-sip-hash.ts';
import { BLOCK_RUNS, type Block, doubled, growKeys, newBlock } from './key-block.ts';
import { KeyTable } from './key-table.ts';

/** A key has at most so many characters, all of them printable ASCII. */
export const KEY_LENGTH_MAX = 255;

/** Bytes that a run takes beside its key: 16 in its block, 5 to 11 in the tables, and a little that is not used yet. */
export const RUN_BYTES = 28;

/** The first keys are taken to be that long, later ones as long as those before. */
const USUAL_KEY_LENGTH = 16;

const ascii = new TextDecoder();

/** Whether `key` is 1 to 255 printable ASCII characters. */
export function isIdempotencyKey(key: string): boolean {
  return key.length <= KEY_LENGTH_MAX && /^[\x20-\x7e]+$/.test(key);
}

/** Bytes of memory that a key takes. */
export function bytesOfKey(key: string): number {
  return key.length + RUN_BYTES;
}

/** The idempotency keys of some entries, as (seq, key), ascending. */
export type EntryKeys = readonly (readonly [seq: number, key: string])[];

/** The consecutive positions one keyed append was given. */
export interface KeyedRun {
  readonly key: string;
  readonly seq: number;
  readonly count: number;
}

export class KeyIndex {
  readonly #hashKey: HashKey;
  readonly #hashOf: typeof halfSipHash;
  /** Runs are numbered from the first block on that is left. */
  #blocks: Block[] = [];
  #runs = 0;
  #keyBytes = 0;
  #tables: KeyTable[] = [];
  /** Entries before this seq are trimmed; so are the runs before `#firstKept`. */
  #start = 1;
  #firstKept = 0;
  /** The key that was looked for last, for it is often recorded next. */
  #wanted: string | null = null;
  readonly #wantedBytes = new Uint8Array(KEY_LENGTH_MAX);
  #wantedHash = 0;

  /** @param hashKey what clients must not know, or they could choose keys that all hash to the same */
  constructor(hashKey: HashKey = [0, 0], hash = halfSipHash) {
    this.#hashKey = hashKey;
    this.#hashOf = hash;
  }

  /** Bytes of memory that the keys and the index take. */
  get bytes(): number {
    return this.#keyBytes + this.#runs * RUN_BYTES;
  }

  /**
   * Makes room for the keys of the next append, or of several whole ones; false if there is none. Recording them cannot
   * fail then.
   */
  reserve(keys: EntryKeys): boolean {
    if (keys.length === 0) return true;
    let run = this.#runs;
    let end = this.#keyStart(run);
    let [lastSeq, lastKey] = [0, ''];
    try {
      for (const [seq, key] of keys) {
        if (key !== lastKey || seq !== lastSeq + 1) {
          end = key.length + (run % BLOCK_RUNS === 0 ? 0 : end);
          this.#makeRoom(run, end);
          run += 1;
        }
        [lastSeq, lastKey] = [seq, key];
      }
      this.#tableFor(run);
      return true;
    } catch {
      return false;
    }
  }

  /**
   * Notes that the entry at `seq` carries `key`. Seqs come in ascending order. Throws a `RangeError`, and
   * notes nothing, if there is no memory for it.
   */
  record(key: string, seq: number): void {
    this.#want(key);
    const run = this.#runs;
    if (run > 0 && this.#lastOf(run - 1) + 1 === seq && this.#isWanted(run - 1)) {
      this.#endAt(run - 1, seq);
      return;
    }
    const start = this.#keyStart(run);
    this.#makeRoom(run, start + key.length);
    const table = this.#tableFor(run + 1);
    const { seqs, counts, ends, keys } = this.#block(run);
    const index = run % BLOCK_RUNS;
    seqs[index] = seq;
    counts[index] = 1;
    ends[index] = start + key.length;
    for (let i = 0; i < key.length; i += 1) keys[start + i] = this.#wantedBytes[i] as number;
    this.#keyBytes += key.length;
    this.#runs += 1;
    table.add(run, this.#wantedHash);
  }

  /** Forgets the entries before `start`. */
  trim(start: number): void {
    this.#start = start;
    this.#firstKept = this.#firstRunEndingAt(start);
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

  /** Forgets all entries; the next ones begin at `start` or later. */
  restart(start: number): void {
    [this.#blocks, this.#tables] = [[], []];
    [this.#runs, this.#keyBytes, this.#firstKept] = [0, 0, 0];
    this.#start = start;
  }

  /** Forgets the entries behind `length`. */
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
    this.#endAt(left - 1, Math.min(length, this.#lastOf(left - 1)));
  }

  /**
   * The positions the first append with this key was given, if there was one. Of an append that was trimmed in part they
   * are those that are left.
   */
  find(key: string): KeyedRun | undefined {
    if (key.length > KEY_LENGTH_MAX) return undefined;
    this.#want(key);
    const isWanted = (run: number) => run >= this.#firstKept && this.#isWanted(run);
    for (const table of this.#tables) {
      const run = table.find(this.#wantedHash, isWanted);
      if (run === undefined) continue;
      const seq = Math.max(this.#start, this.#firstOf(run));
      return { key, seq, count: this.#lastOf(run) - seq + 1 };
    }
    return undefined;
  }

  /** Whether none of these keys was used, and none is among them twice. */
  areNew(keys: readonly string[]): boolean {
    // A `Set` would hash each once more.
    const seen = new KeyTable(0, keys.length);
    return keys.every((key, index) => {
      if (this.find(key) !== undefined) return false;
      const twin = seen.find(this.#wantedHash, (other) => keys[other] === key);
      seen.add(index, this.#wantedHash);
      return twin === undefined;
    });
  }

  /** The first seq of the keyed append that the entry at `seq` belongs to; `seq` if it has no key. */
  runStart(seq: number): number {
    const run = this.#firstRunEndingAt(seq);
    return run === this.#runs ? seq : Math.min(seq, this.#firstOf(run));
  }

  /** The last seq of the keyed append that the entry at `seq` belongs to; `seq` if it has no key. */
  runEnd(seq: number): number {
    const run = this.#firstRunEndingAt(seq);
    return run === this.#runs || this.#firstOf(run) > seq ? seq : this.#lastOf(run);
  }

  /** The keys of the entries at `from..to` as (seq, key), ascending. */
  within(from: number, to: number): [seq: number, key: string][] {
    const keys: [number, string][] = [];
    for (const [first, last, key] of this.runsWithin(from, to)) {
      for (let seq = first; seq <= last; seq += 1) keys.push([seq, key]);
    }
    return keys;
  }

  /** The same, with one (first seq, last seq, key) for entries of one append. */
  runsWithin(from: number, to: number): [first: number, last: number, key: string][] {
    const start = Math.max(from, this.#start);
    const runs: [number, number, string][] = [];
    // Between two entries of one append there may be none, too.
    const end = to < start ? 0 : this.#countBeginningUpTo(to);
    for (let run = this.#firstRunEndingAt(start); run < end; ) {
      // The keys of a block lie end to end, and decoding them at once is a lot quicker.
      const { keys, ends } = this.#block(run);
      const blockEnd = Math.min(end, run - (run % BLOCK_RUNS) + BLOCK_RUNS);
      const textStart = this.#keyStart(run);
      const text = ascii.decode(keys.subarray(textStart, ends[(blockEnd - 1) % BLOCK_RUNS]));
      for (let keyStart = 0; run < blockEnd; run += 1) {
        const keyEnd = (ends[run % BLOCK_RUNS] as number) - textStart;
        const key = text.slice(keyStart, keyEnd);
        runs.push([Math.max(start, this.#firstOf(run)), Math.min(to, this.#lastOf(run)), key]);
        keyStart = keyEnd;
      }
    }
    return runs;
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
  #endAt(run: number, last: number): void {
    this.#block(run).counts[run % BLOCK_RUNS] = last - this.#firstOf(run) + 1;
  }

  /** Where the key of a run begins in its block. */
  #keyStart(run: number): number {
    const slot = run % BLOCK_RUNS;
    return slot === 0 ? 0 : (this.#block(run).ends[slot - 1] as number);
  }

  #keyLength(run: number): number {
    return (this.#block(run).ends[run % BLOCK_RUNS] as number) - this.#keyStart(run);
  }

  /** The first run that ends at `seq` or later. */
  #firstRunEndingAt(seq: number): number {
    let low = 0;
    let high = this.#runs;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.#lastOf(middle) >= seq) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** How many runs begin at `seq` or before. */
  #countBeginningUpTo(seq: number): number {
    const run = this.#firstRunEndingAt(seq);
    return run < this.#runs && this.#firstOf(run) <= seq ? run + 1 : run;
  }

  /** Makes room for a run whose key ends there in its block. */
  #makeRoom(run: number, keyEnd: number): void {
    const index = Math.floor(run / BLOCK_RUNS);
    if (this.#blocks[index] === undefined) {
      // A little more than usual, or half of the blocks would have to grow.
      const keyLength = 1.03 * (this.#keyBytes / this.#runs || USUAL_KEY_LENGTH);
      this.#blocks.push(newBlock(index === 0, keyLength));
    }
    const block = this.#blocks[index] as Block;
    if (run % BLOCK_RUNS === block.seqs.length) this.#blocks[index] = doubled(block);
    if (keyEnd > block.keys.length) growKeys(this.#blocks[index] as Block, keyEnd);
  }

  // --- hash tables -----------------------------------------------------------------------------

  /** The newest table, or a larger new one if that has no room for the runs before `end`. A small one is replaced. */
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
    return this.#hashOf(this.#block(run).keys, start, start + this.#keyLength(run), this.#hashKey);
  }

  /** Takes note of the key that is looked for, and hashes it. */
  #want(key: string): void {
    if (key === this.#wanted) return;
    for (let i = 0; i < key.length; i += 1) this.#wantedBytes[i] = key.charCodeAt(i);
    this.#wantedHash = this.#hashOf(this.#wantedBytes, 0, key.length, this.#hashKey);
    this.#wanted = key;
  }

  /** Whether this run has the wanted key. */
  #isWanted(run: number): boolean {
    const length = this.#keyLength(run);
    if (length !== this.#wanted?.length) return false;
    const { keys } = this.#block(run);
    const start = this.#keyStart(run);
    for (let i = 0; i < length; i += 1) {
      if (keys[start + i] !== this.#wantedBytes[i]) return false;
    }
    return true;
  }
}
