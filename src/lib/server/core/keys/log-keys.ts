/**
 * The idempotency keys of a whole log. The keys of the entries in memory are in a `KeyIndex`. For
 * older entries, the cold log returns the blocks that may have a key. Those blocks are loaded, and
 * their keys are compared with it.
 */

import type { HashKey } from '../../../protocol/encoding/half-sip-hash.ts';
import type { ColdLog } from '../log/cold-log.ts';
import type { Log } from '../log/log.ts';
import { type EntryKeys, type KeyedRun, KeyIndex, type KeyVisitor } from './idempotency.ts';

/** The keys of a log; see `KeyIndex`. A read of old keys may throw a `DamagedError`. */
export type LogKeys = Pick<
  KeyIndex,
  | 'bytes'
  | 'reserve'
  | 'record'
  | 'trim'
  | 'truncate'
  | 'restart'
  | 'find'
  | 'areNew'
  | 'runStart'
  | 'runEnd'
  | 'forEachWithin'
  | 'within'
>;

const ascii = new TextDecoder();

/** Creates the keys of `log`, which must have no entries in memory yet. */
export function createLogKeys(log: Log, hashKey?: HashKey): LogKeys {
  const recent = new KeyIndex(hashKey);
  return log.cold === null ? recent : new TieredKeys(log, log.cold, recent);
}

/** The methods that change keys affect only those in memory, because `Log` updates the cold log. */
export class TieredKeys implements LogKeys {
  /** The keys of the entries in memory. */
  readonly recent: KeyIndex;
  /** Called before the keys in memory are dropped. */
  readonly sealListeners = new Set<{ onSeal(): void }>();
  readonly #log: Log;
  readonly #cold: ColdLog;

  constructor(log: Log, cold: ColdLog, recent: KeyIndex) {
    this.#log = log;
    this.#cold = cold;
    this.recent = recent;
  }

  get bytes(): number {
    return this.#cold.keyBytes + this.recent.bytes;
  }

  reserve(keys: EntryKeys): boolean {
    return this.recent.reserve(keys);
  }

  record(key: string, seq: number): void {
    this.recent.record(key, seq);
  }

  trim(start: number): void {
    this.recent.trim(start);
  }

  truncate(length: number): void {
    this.recent.truncate(length);
  }

  restart(start: number): void {
    for (const listener of this.sealListeners) listener.onSeal();
    this.recent.restart(start);
  }

  find(key: string): KeyedRun | undefined {
    return this.#findCold(key) ?? this.recent.find(key);
  }

  areNew(keys: readonly string[]): boolean {
    return this.recent.areNew(keys) && keys.every((key) => this.#findCold(key) === undefined);
  }

  #findCold(key: string): KeyedRun | undefined {
    let found: KeyedRun | undefined;
    for (const blockSeq of this.#cold.blocksWithKey(key)) {
      this.#cold.loadBlock(blockSeq).forEachKey((first, last, bytes, start, end) => {
        const seq = Math.max(first, this.#log.start);
        if (seq <= last && isKey(key, bytes, start, end))
          found ??= { key, seq, count: last - seq + 1 };
      });
    }
    return found;
  }

  runStart(seq: number): number {
    return seq > this.#cold.length ? this.recent.runStart(seq) : this.#findColdRun(seq).first;
  }

  runEnd(seq: number): number {
    return seq > this.#cold.length ? this.recent.runEnd(seq) : this.#findColdRun(seq).last;
  }

  #findColdRun(seq: number): { first: number; last: number } {
    let run = { first: seq, last: seq };
    this.#cold.loadBlock(seq).forEachKey((first, last) => {
      if (first <= seq && seq <= last) run = { first, last };
    });
    return run;
  }

  forEachWithin(from: number, to: number, visit: KeyVisitor): void {
    const coldEnd = Math.min(to, this.#cold.length);
    let seq = Math.max(from, this.#log.start);
    while (seq <= coldEnd) {
      const block = this.#cold.loadBlock(seq);
      block.forEachKey((first, last, bytes, start, end) => {
        if (last >= seq && first <= to)
          visit(Math.max(first, seq), Math.min(last, to), bytes, start, end);
      });
      seq = block.chunk.firstSeq + block.chunk.count;
    }
    this.recent.forEachWithin(seq, to, visit);
  }

  within(from: number, to: number): [seq: number, key: string][] {
    const keys: [number, string][] = [];
    this.forEachWithin(from, to, (first, last, bytes, start, end) => {
      const key = ascii.decode(bytes.subarray(start, end));
      for (let seq = first; seq <= last; seq += 1) keys.push([seq, key]);
    });
    return keys;
  }
}

/** Compares from the end, where the keys of one client differ. */
function isKey(key: string, bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start !== key.length) return false;
  for (let i = key.length - 1; i >= 0; i -= 1) {
    if (bytes[start + i] !== key.charCodeAt(i)) return false;
  }
  return true;
}
