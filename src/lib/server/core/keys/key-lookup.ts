/**
 * Looks up the idempotency keys of a request in the cold log, in steps, before the master places
 * its appends. It first asks the index for the blocks that may have each key, and then reads each
 * of those blocks once, in order. Only the results are kept, so the cache may evict the blocks.
 */
import { BlockQueue, type Step } from '../log/block-queue.ts';
import { type ColdLog, DamagedError, unlessDamaged } from '../log/cold-log.ts';
import type { Log } from '../log/log.ts';
import { type PackedMessages, sliceMessages } from '../log/messages.ts';
import type { KeyedRun } from './idempotency.ts';
import type { TieredKeys } from './log-keys.ts';

/** The keys that one step looks up in the index. Each may cost a read from disk. */
export const STEP_KEYS_MAX = 8;

/** The append in the log that has the key of a request. */
export interface Original {
  /** Its first retained seq. */
  readonly seq: number;
  /** The seq of its first message, which may be trimmed; null if the request has other messages. */
  readonly duplicateOf: number | null;
}

const ascii = new TextDecoder();

/** Compares the messages of a request with the retained entries that have its key. */
export function compareWithRun(log: Log, run: KeyedRun, messages: PackedMessages): Original {
  const count = messages.ends.length;
  // Retention may have trimmed the first messages of a batch but not yet the last ones.
  const trimmed = run.seq === log.start ? Math.max(0, count - run.count) : 0;
  const first = run.seq - trimmed;
  const isSame = run.count + trimmed === count && log.findDifference(first, messages) === null;
  return { seq: run.seq, duplicateOf: isSame && first >= 1 ? first : null };
}

export class KeyLookup {
  readonly #log: Log;
  readonly #logKeys: TieredKeys;
  readonly #keys: readonly string[];
  /** One message for each key, or the whole batch of a single key. */
  messages: PackedMessages;
  /** By the index of a key: its original, or the damage that may hide it. */
  readonly #results = new Map<number, Original | DamagedError>();
  /** The keys from this index on have not been looked up. */
  #next = 0;
  /** The indices of the keys that must be looked up again, after a seal or a trim. */
  readonly #outdated = new Set<number>();
  #blocks = new BlockQueue<number>('ascending');
  /** The block that the next step reads, and the indices of the keys that it may have. */
  #loading: readonly [seq: number, indices: readonly number[]] | null = null;
  /** The log's truncations and start for which the results hold. */
  #truncations: number;
  #start: number;

  /** The caller must call `close`. */
  constructor(log: Log, logKeys: TieredKeys, keys: readonly string[], messages: PackedMessages) {
    this.#log = log;
    this.#logKeys = logKeys;
    this.#keys = keys;
    this.messages = messages;
    this.#truncations = log.truncations;
    this.#start = log.start;
    logKeys.sealListeners.add(this);
  }

  close(): void {
    this.#logKeys.sealListeners.delete(this);
  }

  /** Reads one block, or looks up `STEP_KEYS_MAX` keys in the index. */
  step(): Step {
    this.#dropOutdated();
    if (this.#loading === null) this.#findCandidates();
    else this.#readBlock(...this.#loading);
    this.#loading = null;
    if (this.#next < this.#keys.length || this.#outdated.size > 0) return 'more';
    this.#loading = this.#blocks.take();
    return this.#loading?.[0] ?? 'done';
  }

  /**
   * The original of the append with this index, in the log as it is now. Reads the disk only if the
   * steps have not covered the key. Throws a `DamagedError`.
   */
  find(index: number): Original | undefined {
    const isCovered = this.#isCovered(index);
    const result = isCovered ? this.#results.get(index) : undefined;
    if (result instanceof DamagedError) throw result;
    if (result !== undefined) return result;
    const run = (isCovered ? this.#logKeys.recent : this.#logKeys).find(
      this.#keys[index] as string,
    );
    return run && this.#compare(index, run);
  }

  /** Whether all keys are unused and distinct. Throws a `DamagedError`. */
  areNew(): boolean {
    const keys = this.#keys;
    if (!this.#logKeys.recent.areNew(keys)) return false;
    const isAllCovered = this.#isCovered(keys.length - 1) && this.#outdated.size === 0;
    if (isAllCovered && this.#results.size === 0) return true;
    return keys.every((_, index) => this.find(index) === undefined);
  }

  /**
   * Keeps the results of the originals that are in memory. Call it before the appends are placed
   * one by one, because one of them may seal the segment that has the originals of the others.
   */
  keepRecent(): void {
    for (const [index, key] of this.#keys.entries()) {
      const run = this.#results.has(index) ? undefined : this.#logKeys.recent.find(key);
      if (run !== undefined) this.#results.set(index, this.#compare(index, run));
    }
  }

  /** The keys in memory are about to become cold, where the earlier steps did not find them. */
  onSeal(): void {
    for (let index = 0; index < this.#next; index += 1) {
      const isRecent = this.#logKeys.recent.find(this.#keys[index] as string) !== undefined;
      if (isRecent && !this.#results.has(index)) this.#outdated.add(index);
    }
  }

  #isCovered(index: number): boolean {
    this.#dropOutdated();
    const isReading = this.#loading !== null || !this.#blocks.isEmpty;
    return index < this.#next && !isReading && !this.#outdated.has(index);
  }

  /** Drops the results that a truncation or a trim has changed. */
  #dropOutdated(): void {
    const { truncations, start } = this.#log;
    if (truncations !== this.#truncations) {
      this.#truncations = truncations;
      this.#results.clear();
      this.#outdated.clear();
      this.#blocks = new BlockQueue('ascending');
      this.#loading = null;
      this.#next = 0;
    }
    if (start === this.#start) return;
    this.#start = start;
    for (const [index, result] of this.#results) {
      if ((result instanceof DamagedError ? result.to : result.seq) >= start) continue;
      this.#results.delete(index);
      this.#outdated.add(index);
    }
  }

  #findCandidates(): void {
    const cold = this.#log.cold as ColdLog;
    for (let left = STEP_KEYS_MAX; left > 0; left -= 1) {
      const index = this.#takeIndex();
      if (index === undefined) return;
      const seqs = unlessDamaged(
        () => cold.blocksWithKey(this.#keys[index] as string),
        (damage) => {
          this.#results.set(index, damage);
          return [];
        },
      );
      for (const seq of seqs) this.#blocks.add(seq, index);
    }
  }

  #takeIndex(): number | undefined {
    if (this.#next < this.#keys.length) return this.#next++;
    if (this.#outdated.size === 0) return undefined;
    const [index] = this.#outdated;
    this.#outdated.delete(index as number);
    return index;
  }

  #readBlock(blockSeq: number, indices: readonly number[]): void {
    const seq = Math.max(blockSeq, this.#log.start);
    if (seq > this.#log.coldLength) return;
    const runs = unlessDamaged<Map<string, KeyedRun> | DamagedError>(
      () => this.#findRuns(seq, indices),
      (damage) => damage,
    );
    for (const index of indices) {
      // The blocks are read in ascending order, and the first append with a key is its original.
      if (this.#results.has(index)) continue;
      const found = runs instanceof DamagedError ? runs : runs.get(this.#keys[index] as string);
      if (found === undefined) continue;
      this.#results.set(index, found instanceof DamagedError ? found : this.#compare(index, found));
    }
  }

  /** The retained appends of a block by key. Includes at least those with one of these keys. */
  #findRuns(seq: number, indices: readonly number[]): Map<string, KeyedRun> {
    // Decoding every key of the block would cost as much as loading it.
    const endings = new Set(indices.map((index) => lastCode(this.#keys[index] as string)));
    const runs = new Map<string, KeyedRun>();
    (this.#log.cold as ColdLog).loadBlock(seq).forEachKey((first, last, bytes, start, end) => {
      const retained = Math.max(first, this.#log.start);
      if (retained > last || !endings.has(bytes[end - 1] as number)) return;
      const key = ascii.decode(bytes.subarray(start, end));
      if (!runs.has(key)) runs.set(key, { key, seq: retained, count: last - retained + 1 });
    });
    return runs;
  }

  #compare(index: number, run: KeyedRun): Original {
    const { messages } = this;
    const own = this.#keys.length === 1 ? messages : sliceMessages(messages, index, index + 1);
    return compareWithRun(this.#log, run, own);
  }
}

function lastCode(key: string): number {
  return key.charCodeAt(key.length - 1);
}
