/** A replica whose older entries and keys are read through a `ColdLog`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ApplierHarness } from '../../../../../harness/server/core/log/applier-harness.ts';
import { ManualDisk } from '../../../../../harness/server/core/log/manual-disk.ts';
import { SealingDisk } from '../../../../../harness/server/core/log/sealing-disk.ts';
import { messagesOf } from '../../../../../harness/server/support.ts';
import { range } from '../../../../../harness/support/range.ts';
import { bytesOfKey } from '../../../../../src/lib/protocol/appends/key-rules.ts';
import { DamagedError, unlessDamaged } from '../../../../../src/lib/server/core/log/cold-log.ts';
import { Log } from '../../../../../src/lib/server/core/log/log.ts';
import { packMessages } from '../../../../../src/lib/server/core/log/messages.ts';
import { Replica } from '../../../../../src/lib/server/core/log/replica.ts';
import { seededRandom } from '../../../../../src/lib/server/runtime/random.ts';

const BALLOT = { epoch: 1, writer: 'W' };
/** What a message of one letter counts: the letter, its quotes, a comma and its end offset. */
const ENTRY_BYTES = 8;

/** Appends one message per letter. */
function append(replica: Replica, letters: string, key: string | null = null, time = 0): void {
  const first = replica.log.length + 1;
  const keys = key === null ? [] : [...letters].map((_, i) => [first + i, key] as const);
  const messages = { ...packMessages([...letters]), times: [[0, time] as const] };
  assert.ok(replica.append(messages, BALLOT, keys));
}

/** Eight entries with the keys `key-a` to `key-h`: the blocks 1..2, 3..4 and 5..6, and 7..8 in memory. */
function eightEntries() {
  const disk = new SealingDisk(6, 2);
  const replica = new Replica(disk);
  for (const letter of 'abcdefgh') append(replica, letter, `key-${letter}`);
  const trim = (start: number) => {
    replica.trim(start);
    disk.sync();
    replica.settleTrim();
  };
  return { replica, log: replica.log, keys: replica.keys, cold: disk.cold, trim };
}

/** The results of all reads of the retained entries. */
function readAll({ log, keys }: Replica, allKeys: readonly string[], now: number) {
  const { start, length } = log;
  const seqs = range(start, length);
  return {
    bounds: [start, length, log.bytes, log.trimmedTime, log.newestTime],
    texts: messagesOf(log),
    times: seqs.map((seq) => [log.timeAt(seq), log.newestTimeAt(seq)]),
    since: range(1, now + 1).map((time) => log.firstSince(time)),
    sizes: seqs.map((seq) => [log.sliceBytes(start, seq), log.sliceBytes(seq + 1, length)]),
    tails: range(start, length + 1).map((seq) => log.countBytesFrom(seq)),
    pages: seqs.map((seq) => log.pageEnd(seq, length, 18)),
    starts: range(0, seqs.length + 1).map((count) => log.startKeeping(7 * count)),
    runs: seqs.map((seq) => [Math.max(start, keys.runStart(seq)), keys.runEnd(seq)]),
    keys: [keys.within(1, length), ...seqs.map((seq) => keys.within(seq, seq + 1))],
    found: allKeys.map((key) => [keys.find(key), keys.areNew([key, 'unused'])]),
  };
}

describe('a replica with sealed segments', () => {
  it('reads like a replica in memory after random appends, trims, truncations and restarts', () => {
    for (const seed of range(1, 12)) {
      const random = seededRandom(seed);
      const between = (min: number, max: number) => min + Math.floor(random() * (max - min + 1));
      const disks = [new SealingDisk(between(1, 8), between(1, 4)), new ManualDisk()];
      const replicas = disks.map((disk) => new Replica(disk));
      const [tiered, plain] = replicas as [Replica, Replica];
      const allKeys: string[] = [];
      for (const now of range(1, 50)) {
        const action = random();
        const seq = between(plain.log.start, plain.log.length + 1);
        const letters = 'abcd'.slice(0, between(1, 4));
        const key = random() < 0.7 ? `key-${now}` : null;
        const time = random() < 0.7 ? now : 0;
        if (key !== null) allKeys.push(key);
        for (const replica of replicas) {
          if (action < 0.75) append(replica, letters, key, time);
          else if (action < 0.85) replica.trim(seq);
          else if (action < 0.97) replica.truncate(seq - 1);
          else replica.begin('L', { start: seq, epochs: [] });
        }
        for (const disk of disks) disk.sync();
        for (const replica of replicas) replica.settleTrim();
        const [actual, expected] = [readAll(tiered, allKeys, now), readAll(plain, allKeys, now)];
        assert.deepEqual(actual, expected, `seed ${seed}, step ${now}`);
      }
    }
  });

  it('keeps the tags of cold entries, and counts them', () => {
    const tiered = new Replica(new SealingDisk(4, 2));
    const plain = new Replica();
    for (const replica of [tiered, plain]) {
      for (const tag of ['', '', 'x', 'y', 'z']) {
        replica.append({ ...packMessages(['a']), tags: [tag] }, BALLOT, []);
      }
    }
    const { log } = tiered;
    assert.deepEqual([log.coldLength, log.tagsAt(2), log.tagsAt(4)], [4, '', plain.log.tagsAt(4)]);
    assert.deepEqual([log.tagBytes, log.bytes], [plain.log.tagBytes, plain.log.bytes]);
    for (const bytes of range(0, log.bytes)) {
      assert.equal(log.startKeeping(bytes), plain.log.startKeeping(bytes));
    }
  });

  it('counts cold entries and keys towards its size', () => {
    const { replica, log } = eightEntries();
    assert.equal(log.coldLength, 6);
    assert.equal(replica.bytes, 8 * (ENTRY_BYTES + bytesOfKey('key-a')));
  });

  it('continues after entries that a replay has skipped', () => {
    const { cold } = eightEntries();
    const log = new Log(cold);
    log.beginEpoch(BALLOT);
    log.skipTo(4);
    log.beginEpoch({ epoch: 2, writer: 'X' });
    log.evict();
    assert.equal(messagesOf(log).join(''), 'abcdef');
    assert.deepEqual([log.epochAt(3), log.epochAt(4)], [1, 2]);
  });
});

describe('a damaged block', () => {
  it('fails only the reads of its entries and keys, until it is repaired', () => {
    const { log, keys, cold } = eightEntries();
    cold.corrupt(3);
    const damage = { from: 3, to: 4, message: /^seq 3 to 4 are damaged on disk/ };
    assert.throws(() => log.textAt(4), damage);
    assert.throws(() => keys.find('key-c'), damage);
    assert.throws(() => keys.areNew(['key-d']), damage);
    assert.equal(Buffer.concat(log.slices(5, 8)).toString(), '"e","f","g","h"');
    assert.equal(keys.find('key-b')?.seq, 2);
    assert.deepEqual(log.damage, [new DamagedError(3, 4)]);
    cold.repair();
    assert.equal(messagesOf(log).join(''), 'abcdefgh');
    assert.deepEqual(log.damage, []);
  });

  it('fails `requireReadable` if it is the first block of the range, or known to be damaged', () => {
    const { log, cold, trim } = eightEntries();
    trim(2);
    cold.corrupt(3);
    const isReadable = (from: number, to: number) =>
      unlessDamaged(
        () => {
          log.requireReadable(from, to);
          return true;
        },
        () => false,
      );
    assert.equal(isReadable(2, 8), true, 'the damage is not known yet');
    assert.equal(isReadable(4, 8), false);
    assert.equal(isReadable(2, 3), false);
    assert.deepEqual([isReadable(2, 2), isReadable(5, 8), isReadable(7, 8)], [true, true, true]);
    assert.equal(isReadable(4, 3), true, 'an empty range');
    assert.equal(isReadable(1, 8), true, 'a trimmed start is not reported as damage');
  });

  it('is kept by retention by size until all of it may be trimmed', () => {
    const { log, cold, trim } = eightEntries();
    assert.equal(log.startKeeping(5 * ENTRY_BYTES), 4);
    cold.corrupt(3);
    assert.equal(log.startKeeping(5 * ENTRY_BYTES), 3);
    assert.equal(log.startKeeping(4 * ENTRY_BYTES), 5);
    trim(4);
    assert.equal(log.damage.length, 1);
    trim(5);
    assert.deepEqual([log.damage, log.bytes], [[], 4 * ENTRY_BYTES]);
  });

  it('is not compared with a frame that a secondary receives again', () => {
    const disk = new SealingDisk(4, 2);
    const harness = new ApplierHarness(disk)
      .apply('1W', 1, 'abcd', { epochs: '1W@1' })
      .apply('1W', 5, 'e');
    assert.equal(harness.tryApply('1W', 3, 'cXef'), 'diverged {"seq":4,"length":5}');
    disk.cold.corrupt(3);
    harness.apply('1W', 3, 'cXef');
    disk.cold.repair();
    harness.expectLog('abcdef');
  });

  it('does not exist in a log without a disk', () => {
    assert.deepEqual(new Log().damage, []);
  });
});

it('`unlessDamaged` rethrows other errors', () => {
  const read = () => {
    throw new RangeError('out of memory');
  };
  assert.throws(() => unlessDamaged(read, () => null), RangeError);
});

describe('DamagedError', () => {
  it('names a transient cause instead of blaming the disk', () => {
    const { isTransient, message } = new DamagedError(3, 4, 'EMFILE');
    assert.equal(isTransient, true);
    assert.equal(message, 'seq 3 to 4 cannot be read at the moment: EMFILE');
    assert.equal(new DamagedError(3, 4).isTransient, false);
  });
});
