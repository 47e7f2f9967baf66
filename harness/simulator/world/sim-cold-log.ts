/**
 * Sealed segments in memory, with segments and blocks of a few entries. The simulator and the unit
 * tests of the core decide when a prefetch completes and which blocks are damaged.
 */
import assert from 'node:assert/strict';
import { bytesOfKey } from '../../../src/lib/protocol/appends/key-rules.ts';
import type { LogKeys } from '../../../src/lib/server/core/keys/log-keys.ts';
import {
  type Chunk,
  fill,
  newChunk,
  newestTimestamp,
  shortened,
  sizeBefore,
} from '../../../src/lib/server/core/log/chunk.ts';
import type { TagSpan } from '../../../src/lib/server/core/log/cold-log.ts';
import {
  type ColdBlock,
  type ColdLog,
  DamagedError,
} from '../../../src/lib/server/core/log/cold-log.ts';
import { WHOLE_LIST } from '../../../src/lib/server/core/log/epochs.ts';
import type { Log } from '../../../src/lib/server/core/log/log.ts';
import { isCached, recordLoad } from './block-meter.ts';
import { roundTrip } from './frames.ts';

interface KeyedAppend {
  readonly first: number;
  readonly last: number;
  readonly key: Buffer;
  readonly keyBytes: number;
}

interface Block {
  readonly first: number;
  last: number;
  chunk: Chunk;
  runs: KeyedAppend[];
  /** Corruption becomes known when the block is loaded. */
  state: 'intact' | 'corrupt' | 'known-corrupt';
}

const ANY_ORIGIN = { logId: 'L', epoch: 1, writer: 'W', epochs: null, part: WHOLE_LIST };

export class SimColdLog implements ColdLog {
  length = 0;
  readonly hashKey = [0, 0] as const;
  /** The prefetches in progress, oldest first. */
  readonly prefetches: { from: number; to: number; onLoaded: (last: number) => void }[] = [];
  readonly #segmentEntries: number;
  readonly #blockEntries: number;
  /** The blocks with retained entries. */
  #blocks: Block[] = [];
  #start = 1;

  constructor(segmentEntries: number, blockEntries: number) {
    this.#segmentEntries = segmentEntries;
    this.#blockEntries = blockEntries;
  }

  // --- controls --------------------------------------------------------------------------------

  /** Implements `Journal.sealIfFull`. */
  sealIfFull(log: Log, keys: LogKeys): boolean {
    const isFull = log.length - this.length >= this.#segmentEntries;
    if (isFull) this.seal(log, keys);
    return isFull;
  }

  /** Takes over the entries that `log` has in memory. */
  seal(log: Log, keys: LogKeys): void {
    for (let first = Math.max(log.start, this.length + 1); first <= log.length;) {
      const last = keys.runEnd(Math.min(log.length, first + this.#blockEntries - 1));
      // A frame carries everything that a log stores about its entries.
      const { messages } = roundTrip({ ...ANY_ORIGIN, log, keys, from: first, to: last });
      const chunk = newChunk(first, messages.bytes.length, undefined, false);
      chunk.count = fill(chunk, messages, 0, log.newestTimeAt(first - 1));
      const runs: KeyedAppend[] = [];
      keys.forEachWithin(first, last, (from, to, bytes, start, end) => {
        const key = Buffer.from(bytes.subarray(start, end));
        runs.push({ first: from, last: to, key, keyBytes: bytesOfKey(key.toString()) });
      });
      this.#blocks.push({ first, last, chunk, runs, state: 'intact' });
      first = last + 1;
    }
    this.length = log.length;
  }

  /** Completes the oldest prefetch with at most `count` entries. */
  completePrefetch(count: number): void {
    const prefetch = this.prefetches.shift();
    assert.ok(prefetch, 'no prefetch is in progress');
    prefetch.onLoaded(Math.min(prefetch.to, prefetch.from + count - 1));
  }

  /** Makes the block with this seq unreadable. */
  corrupt(seq: number): void {
    this.#find(seq).state = 'corrupt';
  }

  repair(): void {
    for (const block of this.#blocks) block.state = 'intact';
  }

  // --- the port --------------------------------------------------------------------------------

  get textBytes(): number {
    return this.countTextBytes(this.#start, this.length);
  }

  get tagBytes(): number {
    return (
      this.#blocks.reduce((sum, block) => sum + sizeFrom(block, this.#start), 0) - this.textBytes
    );
  }

  get keyBytes(): number {
    let sum = 0;
    for (const { runs } of this.#blocks)
      for (const { last, keyBytes } of runs) if (last >= this.#start) sum += keyBytes;
    return sum;
  }

  #find(seq: number): Block {
    if (seq < this.#start || seq > this.length) throw new RangeError(`seq ${seq} is not cold`);
    return this.#blocks.find(({ last }) => last >= seq) as Block;
  }

  loadBlock(seq: number): ColdBlock {
    const block = this.#find(seq);
    recordLoad(block);
    if (block.state !== 'intact') {
      block.state = 'known-corrupt';
      throw new DamagedError(block.first, block.last);
    }
    return {
      chunk: block.chunk,
      bytes: block.chunk.bytes.length,
      forEachKey: (visit) => {
        for (const { first, last, key } of block.runs) visit(first, last, key, 0, key.length);
      },
    };
  }

  describeBlock(seq: number) {
    const block = this.#find(seq);
    return { to: block.last, bytes: block.chunk.bytes.length, isCached: isCached(block) };
  }

  countTextBytes(from: number, to: number): number {
    return this.#blocks.reduce((sum, block) => sum + blockTextBytes(block, from, to), 0);
  }

  newestTimeAt(seq: number): number {
    const { chunk, first, state } = this.#find(seq);
    return newestTimestamp(chunk, state === 'intact' ? seq - first + 1 : chunk.count);
  }

  blockSince(time: number): number {
    const block = this.#blocks.find(
      ({ chunk }) => newestTimestamp(chunk, chunk.count) >= time,
    ) as Block;
    return Math.max(this.#start, block.first);
  }

  countBytesFrom(seq: number): number {
    return this.#blocks
      .filter(({ last }) => last >= seq)
      .reduce((sum, block) => sum + sizeFrom(block, Math.max(seq, block.first)), 0);
  }

  blockBeyond(bytes: number, overhead: number): { seq: number; rest: number } {
    let seq = this.#start;
    let rest = bytes;
    for (const block of this.#blocks) {
      const size = sizeFrom(block, seq) + overhead * (block.last + 1 - seq);
      if (size > rest) break;
      seq = block.last + 1;
      rest -= size;
    }
    return { seq, rest };
  }

  /** A key's fingerprint is its last character, so false candidates are common. */
  blocksWithKey(key: string): readonly number[] {
    const fingerprint = key.charCodeAt(key.length - 1);
    return this.#blocks
      .filter(({ runs }) => runs.some((run) => run.key[run.key.length - 1] === fingerprint))
      .map(({ last }) => last);
  }

  /** Every block that has tags may match. */
  findTagSpan(seq: number): TagSpan {
    const { first, last, chunk } = this.#find(seq);
    return { from: first, to: last, mayMatch: chunk.tags !== null };
  }

  damage(): readonly DamagedError[] {
    return this.#blocks
      .filter(({ state }) => state === 'known-corrupt')
      .map(({ first, last }) => new DamagedError(first, last));
  }

  prefetch(from: number, to: number, _bytesMax: number, onLoaded: (last: number) => void): void {
    this.prefetches.push({ from, to: Math.min(to, this.length), onLoaded });
  }

  trim(start: number): void {
    this.#start = start;
    this.#blocks = this.#blocks.filter(({ last }) => last >= start);
  }

  truncate(length: number): void {
    if (length >= this.length) return;
    this.length = length;
    this.#blocks = length < this.#start ? [] : this.#blocks.filter(({ first }) => first <= length);
    const block = this.#blocks.at(-1);
    if (block === undefined) return;
    block.last = length;
    block.chunk = shortened(block.chunk, length - block.first + 1);
    block.runs = block.runs
      .filter(({ first }) => first <= length)
      .map((run) => ({ ...run, last: Math.min(run.last, length) }));
  }

  restart(start: number): void {
    this.#blocks = [];
    this.#start = start;
    this.length = start - 1;
  }
}

/** The bytes of the texts, commas and tags of the block's entries from `from` on. */
function sizeFrom({ first, chunk }: Block, from: number): number {
  return sizeBefore(chunk, chunk.count) - sizeBefore(chunk, Math.max(0, from - first));
}

/** The bytes of the texts and commas of the block's entries within `from..to`. */
function blockTextBytes({ first, last, chunk: { ends } }: Block, from: number, to: number): number {
  if (from > last || to < first) return 0;
  const before = from > first ? (ends[from - first - 1] as number) : 0;
  return (ends[Math.min(to, last) - first] as number) - before;
}
