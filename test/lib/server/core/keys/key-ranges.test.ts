/** UUID keys that count up are stored as ranges, and every lookup stays exact. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withoutMemory } from '../../../../../harness/server/core/log/out-of-memory.ts';
import { Dice, seeds } from '../../../../../harness/server/support.ts';
import { bytesOfKey } from '../../../../../src/lib/protocol/appends/key-rules.ts';
import { halfSipHash } from '../../../../../src/lib/protocol/encoding/half-sip-hash.ts';
import {
  type EntryKeys,
  type KeyedRun,
  KeyIndex,
} from '../../../../../src/lib/server/core/keys/idempotency.ts';

const hex = (value: number) => value.toString(16).padStart(8, '0');
const uuid = (client: number, counter: number) =>
  `${hex(client)}-0000-4abc-8def-0123${hex(counter)}`;
const uuids = (client: number, first: number, count: number) =>
  Array.from({ length: count }, (_, i) => uuid(client, first + i));
const entriesFrom = (seq: number, keys: string[]): EntryKeys =>
  keys.map((key, i) => [seq + i, key]);

/** Clients with counters, who also retry, skip, send batches, and send keys that only resemble UUIDs. */
class Clients {
  readonly #dice: Dice;
  readonly #counters = [0, 9, 250];
  /** Every key that was generated. */
  readonly all = new Set<string>();

  constructor(dice: Dice) {
    this.#dice = dice;
  }

  next(): string[] {
    const dice = this.#dice;
    const client = dice.integer(0, 2);
    const jump = dice.chance(0.3) ? dice.integer(-20, 5) : 0;
    const first = Math.max(0, (this.#counters[client] as number) + jump);
    let keys = uuids(client, first, dice.pick([1, 1, 2, 3, 20]));
    this.#counters[client] = first + keys.length;
    for (const key of keys) this.all.add(key);
    if (dice.chance(0.1)) keys.reverse();
    if (dice.chance(0.15)) keys = keys.map(this.#distortion());
    if (dice.chance(0.2)) keys = keys.flatMap((key) => Array(dice.pick([1, 1, 2, 3])).fill(key));
    for (const key of keys) this.all.add(key);
    return keys;
  }

  /** Changes one character of some or all keys, or their length. */
  #distortion(): (key: string) => string {
    const dice = this.#dice;
    const at = dice.pick([dice.integer(0, 36), 14, 35]);
    const text = dice.pick(['', ...'01fgA:-']);
    const share = dice.pick([0.3, 1]);
    return (key) => (dice.chance(share) ? key.slice(0, at) + text + key.slice(at + 1) : key);
  }
}

/** The first use of each key in a log that is a map from seq to key. */
function firstUses(log: Map<number, string>): Map<string, KeyedRun> {
  const uses = new Map<string, KeyedRun>();
  for (const [seq, key] of log) {
    let count = 1;
    while (log.get(seq + count) === key) count += 1;
    if (!uses.has(key)) uses.set(key, { key, seq, count });
  }
  return uses;
}

function assertMatches(
  index: KeyIndex,
  log: Map<number, string>,
  start: number,
  keys: Iterable<string>,
): void {
  const uses = firstUses(log);
  for (const key of keys) assert.deepEqual(index.find(key), uses.get(key));
  assert.deepEqual(index.within(0, 2 ** 53), [...log]);
  for (const [seq, key] of log) {
    let [first, last] = [seq, seq];
    while (log.get(first - 1) === key) first -= 1;
    while (log.get(last + 1) === key) last += 1;
    assert.equal(Math.max(start, index.runStart(seq)), first);
    assert.equal(index.runEnd(seq), last);
  }
}

describe('KeyIndex: UUID ranges', () => {
  const hashes = { 'the real hash': halfSipHash, 'a hash that always collides': () => 7 };
  for (const [name, hash] of Object.entries(hashes)) {
    it(`matches a Map through retries, gaps, batches, truncations and trims, with ${name}`, () => {
      for (const seed of seeds(200)) {
        const dice = new Dice(seed);
        const clients = new Clients(dice);
        const log = new Map<number, string>();
        let index = new KeyIndex([seed, 2], hash);
        let start = dice.pick([1, 2 ** 32 - 20, 2 ** 53 - 10_000]);
        let length = start - 1;
        for (let step = 0; step < 40; step += 1) {
          const action = dice.integer(0, 11);
          if (action === 0) {
            length = Math.max(start - 1, length - dice.pick([1, 1, 2, 7, 30]));
            index.truncate(length);
          } else if (action === 1) {
            start = dice.pick([dice.integer(start, length + 1), Math.max(start, length)]);
            index.trim(start);
          } else if (action === 2) {
            // A restart rebuilds the index from the entries.
            index = new KeyIndex([step, 3], hash);
            index.restart(start);
            for (const [seq, key] of log) index.record(key, seq);
          } else {
            const keys = dice.list(dice.pick([1, 1, 2]), () => clients.next()).flat();
            // The previous key again turns the end of a range into a batch.
            if (dice.chance(0.1)) keys.unshift(log.get(length) ?? 'plain');
            const uses = firstUses(log);
            const areNew = new Set(keys).size === keys.length && !keys.some((key) => uses.has(key));
            assert.equal(index.areNew(keys), areNew, `seed ${seed}`);
            if (dice.chance(0.1)) length += 1;
            const entries = entriesFrom(length + 1, keys);
            assert.ok(index.reserve(entries));
            // The disk may be full after the reservation.
            for (const [seq, key] of dice.chance(0.1) ? [] : entries) {
              index.record(key, seq);
              log.set(seq, key);
              length = seq;
            }
          }
          for (const seq of log.keys()) if (seq < start || seq > length) log.delete(seq);
          assertMatches(index, log, start, step % 8 === 7 ? clients.all : log.values());
        }
      }
    });
  }

  it('needs no memory after a reservation, across blocks and tables', () => {
    const dice = new Dice(1);
    const clients = new Clients(dice);
    const index = new KeyIndex();
    const log = new Map<number, string>();
    while (log.size < 40_000) {
      const lists = dice.list(dice.pick([1, 30, 900]), () =>
        dice.chance(0.3)
          ? [`${dice.integer(0, 2 ** 40)}`.padEnd(dice.pick([1, 255]))]
          : clients.next(),
      );
      const entries = entriesFrom(log.size + 1, lists.flat());
      assert.ok(index.reserve(entries));
      withoutMemory(() => {
        for (const [seq, key] of entries) index.record(key, seq);
      });
      for (const [seq, key] of entries) log.set(seq, key);
    }
    assertMatches(index, log, 1, clients.all);
  });

  it('hashes and stores one key in 16 of a client that counts up', () => {
    let hashed = 0;
    const index = new KeyIndex([1, 2], (...args) => {
      hashed += 1;
      return halfSipHash(...args);
    });
    const count = 160_000;
    for (let first = 0; first < count; first += 800) {
      const keys = uuids(1, first, 800);
      const entries = entriesFrom(first + 1, keys);
      assert.ok(index.areNew(keys) && index.reserve(entries));
      for (const [seq, key] of entries) index.record(key, seq);
    }
    assert.equal(index.bytes, (count / 16) * 44);
    // Once to look up, once to insert, and again while the first table is small.
    assert.ok(hashed <= (2 * count) / 16 + 2 ** 13, `${hashed}`);
  });

  it('takes 44 bytes for a UUID outside a range, and its length plus 28 for any other key', () => {
    const key = uuid(0xab, 1);
    const others = [key.toUpperCase(), key.replace('-4', '-7'), key.replace('-8', '+8'), `${key}0`];
    const index = new KeyIndex();
    for (const [seq, name] of entriesFrom(1, [key, ...others])) index.record(name, seq);
    assert.deepEqual([key, ...others].map(bytesOfKey), [44, 64, 64, 64, 65]);
    assert.equal(index.bytes, 44 + 3 * 64 + 65);
  });
});
