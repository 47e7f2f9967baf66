import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withoutMemory } from '../../../../../harness/server/core/log/out-of-memory.ts';
import { Dice, seeds } from '../../../../../harness/server/support.ts';
import {
  isIdempotencyKey,
  KEY_LENGTH_MAX,
  RUN_BYTES,
} from '../../../../../src/lib/protocol/appends/key-rules.ts';
import { halfSipHash } from '../../../../../src/lib/protocol/encoding/half-sip-hash.ts';
import { KeyIndex } from '../../../../../src/lib/server/core/keys/idempotency.ts';

describe('isIdempotencyKey', () => {
  it('accepts 1 to 255 printable ASCII characters', () => {
    const keys = [' ', '~', 'a'.repeat(255), '', 'a'.repeat(256), '\u007f', '\u001f', 'ä'];
    assert.deepEqual(keys.map(isIdempotencyKey), [true, true, true, ...Array(5).fill(false)]);
  });
});

type Entry = [seq: number, key: string];

/** An index together with its reference model, a plain list of entries. */
class ModelledIndex {
  readonly #index: KeyIndex;
  #entries: Entry[] = [];
  readonly #used = new Set(['never used', 'x'.repeat(KEY_LENGTH_MAX + 1)]);
  #start: number;
  #length: number;

  constructor(index: KeyIndex, length = 0) {
    this.#index = index;
    this.#start = length + 1;
    this.#length = length;
  }

  /** Appends `gap` entries without a key, then `count` entries with this key. */
  append(key: string, count: number, gap: number): void {
    const first = this.#length + gap + 1;
    const entries = Array.from({ length: count }, (_, i): Entry => [first + i, key]);
    assert.ok(this.#index.reserve(entries));
    for (const [seq] of entries) this.#index.record(key, seq);
    this.#entries.push(...entries);
    this.#used.add(key);
    this.#length = first + count - 1;
  }

  /** Keeps this fraction of the entries. */
  truncate(share: number): void {
    this.#length = this.#start - 1 + Math.floor(share * (this.#length + 1 - this.#start));
    this.#index.truncate(this.#length);
    this.#entries = this.#entries.filter(([seq]) => seq <= this.#length);
  }

  trim(share: number): void {
    this.#start += Math.floor(share * (this.#length + 1 - this.#start));
    this.#index.trim(this.#start);
    this.#entries = this.#entries.filter(([seq]) => seq >= this.#start);
  }

  assertSame(): void {
    const runs: [first: number, last: number, key: string][] = [];
    for (const [seq, key] of this.#entries) {
      const last = runs.at(-1);
      if (last?.[1] === seq - 1 && last[2] === key) last[1] = seq;
      else runs.push([seq, seq, key]);
    }
    const index = this.#index;
    assert.deepEqual(index.runsWithin(0, this.#length), runs);
    const firstUses = new Map(runs.toReversed().map((run) => [run[2], run]));
    for (const key of this.#used) {
      const [first = 0, last = 0] = firstUses.get(key) ?? [];
      const expected = first === 0 ? undefined : { key, seq: first, count: last + 1 - first };
      assert.deepEqual(index.find(key), expected);
    }
    const bytes = runs.reduce((sum, [, , key]) => sum + key.length + RUN_BYTES, 0);
    if (this.#start === 1) assert.equal(index.bytes, bytes);
    for (let at = this.#start; at <= Math.min(this.#length + 1, this.#start + 50); at += 3) {
      const [first, last] = runs.find((run) => run[0] <= at && at <= run[1]) ?? [at, at];
      assert.deepEqual(
        [Math.max(this.#start, index.runStart(at)), index.runEnd(at)],
        [first, last],
      );
      const within = this.#entries.filter(([seq]) => seq >= at && seq <= at + 5);
      assert.deepEqual(index.within(at, at + 5), within);
    }
  }
}

describe('KeyIndex: against a reference model', () => {
  /** The real hash, a hash with one bucket, and a hash with four buckets. */
  const indices = {
    hashed: () => new KeyIndex([0x1234, 0xfedcba98]),
    colliding: () => new KeyIndex([0, 0], () => 0xfffffff7),
    crowded: () =>
      new KeyIndex([0, 0], (bytes, start, end) => (end - start + (bytes[end - 1] ?? 0)) & 3),
  };
  for (const [name, newIndex] of Object.entries(indices)) {
    it(`matches the model after every step, ${name}`, () => {
      for (const seed of seeds(600)) {
        const dice = new Dice(seed);
        const pair = new ModelledIndex(newIndex(), dice.pick([0, 2 ** 32 - 20, 2 ** 52]));
        for (let step = dice.integer(1, 80); step > 0; step -= 1) {
          const key = dice.chance(0.8)
            ? `key-${dice.integer(0, 20)}`
            : 'x'.repeat(dice.integer(1, 255));
          if (dice.chance(0.8)) pair.append(key, dice.integer(1, 4), dice.integer(0, 2));
          else if (dice.chance(0.5)) pair.truncate(dice.pick([0, 0.5, 0.8, 0.9, 1]));
          else pair.trim(dice.pick([0, 0.1, 0.2, 0.5, 1]));
          pair.assertSame();
        }
      }
    });
  }

  it('reports whether all keys are new, also with hash collisions', () => {
    for (const newIndex of Object.values(indices)) {
      const index = newIndex();
      index.record('used', 1);
      const groups = [
        ['a', 'b', 'c'],
        ['a', 'used'],
        ['a', 'b', 'a'],
      ];
      assert.deepEqual(
        groups.map((keys) => index.areNew(keys)),
        [true, false, false],
      );
    }
  });

  it('matches the model while 20,000 keys are added and truncated', () => {
    const dice = new Dice(1);
    const pair = new ModelledIndex(new KeyIndex());
    for (const keep of [0.9, 0.5, 0.3, 0]) {
      for (let i = 0; i < 5000; i += 1) {
        // Long keys arrive in bursts, and some keys repeat.
        const key = dice.chance(0.9) ? `${dice.integer(0, 2 ** 40)}` : 'again';
        pair.append(i < 2500 ? key : key.padEnd(dice.integer(100, KEY_LENGTH_MAX), '-'), 1, i % 2);
      }
      pair.assertSame();
      pair.truncate(keep);
      pair.assertSame();
    }
  });

  it('rehashes only the first few thousand keys, across inserts, trims and truncations', () => {
    let hashes = 0;
    const index = new KeyIndex([1, 2], (...args) => {
      hashes += 1;
      return halfSipHash(...args);
    });
    for (let seq = 1; seq <= 50_000; seq += 1) {
      if (seq % 2 === 0) assert.equal(index.find(`key-${seq}`), undefined);
      index.record(`key-${seq}`, seq);
    }
    assert.equal(index.find('key-17')?.seq, 17);
    index.trim(20_000);
    index.truncate(30_000);
    assert(hashes < 50_000 + 2 ** 13, `${hashes}`);
  });

  it('uses bounded memory while keys are added and trimmed at the same rate', () => {
    const index = new KeyIndex();
    const kept = 20_000;
    for (let seq = 1; seq <= 10 * kept; seq += 1) {
      assert.ok(index.reserve([[seq, `key-${seq}`]]));
      index.record(`key-${seq}`, seq);
      if (seq % 100 !== 0 || seq <= kept) continue;
      index.trim(seq - kept + 1);
      const found = [seq, seq - 9999, seq - kept + 1, seq - kept].map(
        (at) => index.find(`key-${at}`)?.seq,
      );
      assert.deepEqual(found, [seq, seq - 9999, seq - kept + 1, undefined]);
      const live = kept * (RUN_BYTES + 'key-100000'.length);
      assert.ok(seq < 3 * kept || index.bytes < 1.5 * live, `${index.bytes} of ${live}`);
    }
    index.truncate(9 * kept);
    assert.deepEqual([index.bytes, index.within(1, 10 * kept)], [0, []]);
  });
});

describe('KeyIndex: out of memory', () => {
  const manyKeys = (from: number, count: number) =>
    Array.from({ length: count }, (_, i): Entry => [from + i, `key-${from + i}`]);

  it('fails a reservation without side effects, and succeeds once memory is available', () => {
    // The allocations of two blocks and a table.
    for (const arrays of [0, 1, 2, 3, 4, 5, 6, 7, 8]) {
      const index = new KeyIndex();
      const stateOf = () => [index.within(1, 99_999), index.bytes, index.find('again')];
      index.record('again', 1);
      const before = stateOf();
      const keys = manyKeys(2, 9000);
      withoutMemory(() => assert.equal(index.reserve(keys), false), arrays);
      assert.deepEqual(stateOf(), before);
      assert.ok(index.reserve(keys));
      withoutMemory(() => {
        for (const [seq, name] of keys) index.record(name, seq);
      });
      assert.deepEqual(index.within(2, 99_999), keys);
      assert.equal(index.find('key-9000')?.seq, 9000);
    }
  });
});
