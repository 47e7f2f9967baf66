import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withoutMemory } from '../../../../../harness/server/core/log/out-of-memory.ts';
import { Dice, messagesOf, seeds, textOf } from '../../../../../harness/server/support.ts';
import { CHUNK_BYTES } from '../../../../../src/lib/server/core/log/chunk.ts';
import type { EpochStart } from '../../../../../src/lib/server/core/log/epochs.ts';
import { Log } from '../../../../../src/lib/server/core/log/log.ts';
import { packMessages } from '../../../../../src/lib/server/core/log/messages.ts';

const ONE = { epoch: 1, writer: '' };
const TWO = { epoch: 2, writer: '' };

/** The reference model: the same log as an array of strings. */
class ReferenceLog {
  /** The JSON texts. */
  readonly texts: string[] = [];
  readonly epochs: number[] = [];
  start = 1;
  cuts = 0;
  /** The number of epochs that trimming has dropped. */
  #forgotten = 0;
  /** The timestamp of each entry; 0 if it has none. */
  readonly times: number[] = [];
  /** The running maximum of the timestamps. */
  readonly newest: number[] = [];

  append(messages: readonly string[], epoch: number, time: number): void {
    for (const message of messages) {
      this.texts.push(JSON.stringify(message));
      this.epochs.push(epoch);
      this.times.push(time);
      this.newest.push(Math.max(this.newest.at(-1) ?? 0, time));
    }
  }

  truncate(length: number): void {
    if (length >= this.texts.length) return;
    this.texts.length = length;
    this.epochs.length = length;
    this.times.length = length;
    this.newest.length = length;
    this.cuts += 1;
  }

  /**
   * Drops the texts before `start`. Of the epochs that start earlier, only the last two are kept.
   */
  trim(start: number): void {
    if (start <= this.start) return;
    this.start = start;
    const known = this.#allStarts().filter(({ firstSeq }) => firstSeq < this.start).length;
    this.#forgotten = Math.max(this.#forgotten, known - 2);
  }

  /** Each entry takes its text, a comma and a 4-byte end offset. */
  bytesFrom(start: number): number {
    const kept = this.texts.slice(start - 1);
    return kept.reduce((sum, text) => sum + Buffer.byteLength(text) + 5, 0);
  }

  get epochStarts(): EpochStart[] {
    return this.#allStarts().slice(this.#forgotten);
  }

  #allStarts(): EpochStart[] {
    const all = this.epochs.map((epoch, index) => ({ epoch, writer: '', firstSeq: index + 1 }));
    return all.filter(({ epoch }, index) => epoch !== this.epochs[index - 1]);
  }

  slice(from: number, to: number): string {
    return this.texts.slice(from - 1, to).join(',');
  }
}

/**
 * Appends random batches to both logs: mostly short messages, and some that fill a chunk or more.
 */
function grow(dice: Dice, log: Log, model: ReferenceLog, longMessages: boolean): void {
  let epoch = (model.epochs.at(-1) ?? 0) + 1;
  for (let step = dice.integer(1, 12); step > 0; step -= 1) {
    if (dice.chance(0.3)) epoch += dice.integer(1, 3);
    const batch = dice.list(dice.integer(0, 30), () => dice.text(12));
    if (longMessages && dice.chance(0.5)) {
      const length = dice.pick([CHUNK_BYTES / 3, CHUNK_BYTES - 3, CHUNK_BYTES, CHUNK_BYTES * 1.25]);
      batch.splice(dice.integer(0, batch.length), 0, 'x'.repeat(length));
    }
    const time = dice.chance(0.8) ? log.newestTime + dice.integer(1, 9) : 0;
    const packed = { ...packMessages(batch), times: [[0, time]] as const };
    assert.equal(log.append(packed, { epoch, writer: '' }), model.texts.length + 1);
    model.append(batch, epoch, time);
  }
}

function assertSame(dice: Dice, log: Log, model: ReferenceLog): void {
  const length = model.texts.length;
  const { start } = model;
  assert.deepEqual([log.start, log.length, log.truncations], [start, length, model.cuts]);
  assert.equal(log.bytes, model.bytesFrom(start));
  assert.deepEqual(log.epochs, model.epochStarts);
  for (let seq = start; seq <= length; seq += 1) {
    assert.equal(textOf(log.textAt(seq)), model.texts[seq - 1]);
    assert.equal(log.epochAt(seq), model.epochs[seq - 1]);
    assert.equal(log.timeAt(seq), model.times[seq - 1]);
  }
  const since = dice.integer(1, log.newestTime + 1);
  const isLater = (time: number, index: number) => index >= start - 1 && time >= since;
  assert.equal(log.firstSince(since), model.newest.findIndex(isLater) + 1 || length + 1);
  // Each round compares up to the whole log, which may span several chunks.
  const rounds = log.bytes > CHUNK_BYTES ? 5 : 20;
  for (let round = 0; length >= start && round < rounds; round += 1) {
    const from = dice.integer(start, length);
    const to = dice.integer(from, length);
    const expected = model.slice(from, to);
    assert.equal(log.slices(from, to).map(textOf).join(''), expected);
    assert.equal(log.sliceBytes(from, to), Buffer.byteLength(expected));
    const bytesMax = dice.pick([0, 1, 20, 300, CHUNK_BYTES, 2 * CHUNK_BYTES, 1e9]);
    const end = log.pageEnd(from, to, bytesMax);
    // A page counts one comma per message and contains at least one message.
    const pageBytes = (last: number) => Buffer.byteLength(model.slice(from, last)) + 1;
    assert.ok(end === from || (end <= to && pageBytes(end) <= bytesMax));
    assert.ok(end === to || pageBytes(end + 1) > bytesMax);
    const other = model.texts
      .slice(from - 1, to + dice.integer(0, 2))
      .map((text) => JSON.parse(text) as string);
    if (dice.chance(0.5)) other[dice.integer(0, other.length - 1)] = dice.text(12);
    if (dice.chance(0.5)) other.push('beyond');
    const index = other.findIndex(
      (text, i) => from + i <= length && JSON.stringify(text) !== model.texts[from - 1 + i],
    );
    assert.equal(log.findDifference(from, packMessages(other)), index < 0 ? null : from + index);
  }
}

/**
 * Grows, trims and truncates both logs in turn. Slices returned along the way must never change.
 */
function history(dice: Dice, rounds: number, longMessages: boolean): void {
  const log = new Log();
  const model = new ReferenceLog();
  const handedOut: { slices: Uint8Array[]; text: string }[] = [];
  for (let round = 0; round < rounds; round += 1) {
    grow(dice, log, model, longMessages);
    assertSame(dice, log, model);
    const { start, length } = log;
    if (length >= start) {
      const from = dice.integer(start, length);
      handedOut.push({ slices: log.slices(from, length), text: model.slice(from, length) });
      handedOut.push({ slices: [log.textAt(from)], text: model.slice(from, from) });
    }
    for (const bytes of [0, dice.integer(0, log.bytes + 9), log.bytes - 1, log.bytes]) {
      const kept = log.startKeeping(bytes);
      assert.ok(kept === start || model.bytesFrom(kept) >= bytes);
      assert.ok(kept > length || model.bytesFrom(kept + 1) < bytes);
    }
    if (dice.chance(0.5)) {
      const trimAt = dice.integer(Math.max(1, start - 2), length + 1);
      log.trim(trimAt);
      model.trim(trimAt);
      assertSame(dice, log, model);
    }
    if (dice.chance(0.3)) continue;
    const truncateAt = dice.integer(log.start - 1, length + 1);
    log.truncate(truncateAt);
    model.truncate(truncateAt);
    assertSame(dice, log, model);
  }
  for (const { slices, text } of handedOut) assert.equal(slices.map(textOf).join(''), text);
}

describe('Log', () => {
  it('matches an array of strings, in 200 random histories', () => {
    for (const seed of seeds(200)) history(new Dice(seed), 5, false);
  });

  it('matches an array of strings with messages around and above the chunk size', () => {
    for (const seed of seeds(4)) history(new Dice(seed), 2, true);
  });

  it('throws a RangeError for the epoch of seq 0', () => {
    assert.throws(() => new Log().epochAt(0), RangeError);
  });

  it('is unchanged if memory runs out in the middle of a batch, and stays usable', () => {
    const log = new Log();
    log.append(packMessages(['a', 'b']), ONE);
    const large = ['in the room that is left', 'x'.repeat(CHUNK_BYTES), 'y'.repeat(CHUNK_BYTES)];
    const batch = packMessages(large);
    for (const segments of [0, 1]) {
      withoutMemory(() => assert.throws(() => log.append(batch, TWO), RangeError), segments);
      assert.deepEqual([messagesOf(log), log.epochs.length], [['a', 'b'], 1]);
    }
    log.append(packMessages(['c']), ONE);
    withoutMemory(() => assert.throws(() => log.truncate(2), RangeError));
    assert.deepEqual([messagesOf(log), log.truncations], [['a', 'b', 'c'], 0]);
    log.append(batch, TWO);
    assert.deepEqual(messagesOf(log), ['a', 'b', 'c', ...large]);
  });
});

describe('Log: trimmed', () => {
  it('releases memory in whole chunks', () => {
    const log = new Log();
    const text = 'x'.repeat(CHUNK_BYTES / 2);
    for (let seq = 1; seq <= 100; seq += 1) {
      log.append(packMessages([text]), ONE);
      log.trim(Math.max(1, seq - 2));
    }
    const kept = new Set(log.slices(log.start, log.length).map(({ buffer }) => buffer));
    assert.deepEqual([log.start, kept.size], [98, 3]);
  });

  it('switches from SharedArrayBuffer to ArrayBuffer, which the GC accounts for, after dropping messages', () => {
    const releases: ((log: Log) => void)[] = [
      (log) => log.trim(2),
      (log) => log.truncate(1),
      (log) => log.restart(),
    ];
    for (const release of releases) {
      const log = new Log();
      const memoryOfNext = () => {
        const seq = log.append(packMessages(['x'.repeat(CHUNK_BYTES)]), ONE);
        return log.textAt(seq).buffer;
      };
      assert(memoryOfNext() instanceof SharedArrayBuffer);
      assert(memoryOfNext() instanceof SharedArrayBuffer, 'the log has only grown');
      release(log);
      assert(memoryOfNext() instanceof ArrayBuffer, String(release));
    }
  });

  it('can restart at a later seq, which invalidates all earlier entries', () => {
    const log = new Log();
    log.append(packMessages(['a', 'b', 'c']), ONE);
    log.trim(3);
    const epochs = [{ epoch: 7, writer: 'W', firstSeq: 40 }];
    log.restart({ start: 51, epochs, trimmedTime: 9 });
    assert.deepEqual([log.start, log.length, log.bytes, log.epochs], [51, 50, 0, epochs]);
    assert.equal(log.lowestTruncationSince(0), 0);
    assert.equal(log.newestTime, 9);
    assert.equal(log.append(packMessages(['d']), { epoch: 7, writer: 'W' }), 51);
    log.restart();
    assert.deepEqual([log.start, log.length, log.epochs, log.newestTime], [1, 0, [], 0]);
  });

  it("keeps the master's timestamps, regardless of local trims", () => {
    const log = new Log();
    const append = (text: string, time: number) => {
      return log.append({ ...packMessages([text]), times: [[0, time]] }, ONE);
    };
    append('a', 10);
    append('b', 20);
    log.trim(3);
    assert.equal(log.newestTime, 20);
    append('c', 15);
    assert.deepEqual([log.timeAt(3), log.newestTime, log.firstSince(16)], [15, 15, 4]);
  });
});

describe('Log: revision', () => {
  it('changes on a truncation or a new ballot, but not on a plain append', () => {
    const log = new Log();
    const changes = (act: () => void) => {
      const before = log.revision;
      act();
      return log.revision !== before;
    };
    const append = (epoch: number) => log.append(packMessages(['a']), { epoch, writer: 'A' });
    const steps: [act: () => void, isAnother: boolean][] = [
      [() => append(1), true],
      [() => append(1), false],
      [() => append(2), true],
      [() => log.beginEpoch({ epoch: 3, writer: 'A' }), true],
      [() => log.beginEpoch({ epoch: 3, writer: 'A' }), false],
      [() => log.truncate(1), true],
    ];
    for (const [act, isChanged] of steps) assert.equal(changes(act), isChanged, `${act}`);
  });
});

describe('Log: an epoch without entries', () => {
  it('is dropped when entries of the previous epoch follow', () => {
    const log = new Log();
    const before = { epoch: 4, writer: 'b' };
    log.append(packMessages(['x']), before);
    log.beginEpoch({ epoch: 5, writer: 'a' });
    log.append(packMessages(['y']), before);
    assert.deepEqual(log.epochs, [{ ...before, firstSeq: 1 }]);
  });
});
