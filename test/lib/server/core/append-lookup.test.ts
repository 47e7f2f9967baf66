/** Lookups ahead of an append: they never change a result, and leave no block for the placement. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SealingDisk } from '../../../../harness/server/core/log/sealing-disk.ts';
import { MasterHarness } from '../../../../harness/server/core/master-harness.ts';
import { filterOf, WRITER } from '../../../../harness/server/core/tags/support.ts';
import { Dice, seeds } from '../../../../harness/server/support.ts';
import { countBlocks } from '../../../../harness/simulator/world/block-meter.ts';
import { range } from '../../../../harness/support/range.ts';
import { AppendLookup, type LookupRequest } from '../../../../src/lib/server/core/append-lookup.ts';
import {
  compareWithRun,
  type KeyLookup,
  STEP_KEYS_MAX,
} from '../../../../src/lib/server/core/keys/key-lookup.ts';
import { DamagedError } from '../../../../src/lib/server/core/log/cold-log.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import { Replica } from '../../../../src/lib/server/core/log/replica.ts';
import { Condition } from '../../../../src/lib/server/core/tags/condition.ts';
import { PASSES_MAX } from '../../../../src/lib/server/core/tags/condition-search.ts';

/** A log in which the key and the tag of an append are its first message. */
function createLog(texts: readonly string[], segmentEntries = 4, blockEntries = 2) {
  const disk = new SealingDisk(segmentEntries, blockEntries);
  const replica = new Replica(disk);
  const { log, keys } = replica;
  const add = (...batch: string[]) => {
    const key = batch[0] as string;
    const messages = { ...packMessages(batch), tags: batch.map(() => key) };
    replica.append(
      messages,
      WRITER,
      batch.map((_, i) => [log.length + 1 + i, key]),
    );
  };
  const trim = (start: number) => {
    replica.trim(start);
    disk.sync();
    replica.settleTrim();
  };
  const begin = (request: Partial<LookupRequest>) => {
    const list = request.keys ?? [];
    const messages = { ...packMessages(list), tags: list };
    return new AppendLookup(log, keys, { messages, keys: null, afterKey: null, ...request });
  };
  for (const text of texts) add(text);
  return { replica, log, cold: disk.cold, add, trim, begin };
}

/** Runs the remaining steps, and returns the blocks that they have asked for. */
function finish(lookup: AppendLookup): number[] {
  const blocks: number[] = [];
  for (let next = lookup.step(); next !== 'done'; next = lookup.step())
    if (next !== 'more') blocks.push(next);
  return blocks;
}

const unlessTag = (tag: string) => new Condition(filterOf(tag), null);
const conflictAt = (seq: number) => ({
  kind: 'rejected',
  problem: 'conflict',
  reason: 'match',
  seq,
});

describe('a lookup of keys', () => {
  it('reads each block once, in ascending order', () => {
    const { begin } = createLog([...'abcdefghi']);
    const lookup = begin({ keys: [...'hagbiz'], afterKey: 'c' });
    assert.deepEqual(finish(lookup), [4, 2, 8]);
    const { result, blocks } = countBlocks(() => [
      ...range(0, 5).map((index) => lookup.keys?.find(index)?.duplicateOf),
      lookup.afterKey?.find(0)?.seq,
    ]);
    assert.deepEqual([result, blocks], [[8, 1, 7, 2, 9, undefined, 3], 0]);
    lookup.close();
  });

  it(`asks the index for ${STEP_KEYS_MAX} keys in a step, and for none again`, (t) => {
    const { begin, cold } = createLog([...'abcde']);
    const { mock } = t.mock.method(cold, 'blocksWithKey');
    const lookup = begin({ keys: range(1, 2 * STEP_KEYS_MAX).map(String) });
    assert.deepEqual([lookup.step(), mock.callCount()], ['more', STEP_KEYS_MAX]);
    assert.equal(lookup.step(), 'done');
    assert.deepEqual([lookup.keys?.areNew(), mock.callCount()], [true, 2 * STEP_KEYS_MAX]);
  });

  it('keeps the originals in memory through a seal during the placement', () => {
    const { begin, add } = createLog([...'abcd']);
    const lookup = begin({ keys: [...'za'] });
    finish(lookup);
    lookup.keys?.keepRecent();
    add('z');
    const { result, blocks } = countBlocks(() => lookup.keys?.find(1)?.duplicateOf);
    assert.deepEqual([result, blocks], [1, 0]);
  });

  it('reports a damaged block for the keys that it may have, until it is trimmed', () => {
    const { begin, cold, trim } = createLog([...'abcde']);
    cold.corrupt(1);
    const lookup = begin({ keys: [...'ac'] });
    finish(lookup);
    assert.throws(() => lookup.keys?.find(0), DamagedError);
    assert.throws(() => lookup.keys?.areNew(), DamagedError);
    assert.equal(lookup.keys?.find(1)?.duplicateOf, 3);
    trim(3);
    assert.equal(lookup.keys?.find(0), undefined);
  });

  it('reports an index that cannot be read', (t) => {
    const { begin, cold } = createLog([...'abcde']);
    t.mock.method(cold, 'blocksWithKey', () => {
      throw new DamagedError(1, 4);
    });
    const lookup = begin({ keys: ['z'] });
    assert.equal(lookup.step(), 'done');
    assert.throws(() => lookup.keys?.find(0), DamagedError);
  });

  it('gives the master the original of a duplicate', () => {
    const harness = new MasterHarness({ names: [], journal: new SealingDisk(1, 1) }).allUp();
    harness.append('a', { key: 'first' }).append('b');
    const { master, now } = harness;
    const messages = packMessages(['a']);
    const request = { messages, keys: ['first'], afterKey: null };
    const lookup = new AppendLookup(master.log, master.keys, request);
    finish(lookup);
    const resolved = { lookup: lookup.keys as KeyLookup, index: 0 };
    const { result, blocks } = countBlocks(() =>
      master.append({ messages, key: 'first', resolved, w: 1, deadline: now }, now, () => {}),
    );
    assert.deepEqual([result.kind === 'accepted' && result.isDuplicate, blocks], [true, 0]);
  });

  it('has nothing to do in a log without a disk', () => {
    const { log, keys } = new Replica();
    const request = { messages: packMessages(['a']), keys: ['a'], afterKey: 'b' };
    const lookup = new AppendLookup(log, keys, request);
    assert.deepEqual([lookup.step(), lookup.keys, lookup.afterKey], ['done', null, null]);
    lookup.close();
  });
});

describe('a search of conditions', () => {
  it('reads each block once for all of them, newest first', () => {
    const { begin, log } = createLog([...'abcdefghi']);
    const conditions = [unlessTag('a'), null, unlessTag('f'), new Condition(null, 9)];
    assert.deepEqual(finish(begin({ conditions })), [8, 6, 4, 2]);
    const { result, blocks } = countBlocks(() => conditions.map((one) => one?.check(log, 'L')));
    assert.deepEqual([result, blocks], [[conflictAt(1), undefined, conflictAt(6), null], 0]);
  });

  it('loads no block that the index rules out', (t) => {
    const { begin, cold } = createLog([...'abcde']);
    t.mock.method(cold, 'findTagSpan', () => ({ from: 1, to: 4, mayMatch: false }));
    assert.deepEqual(finish(begin({ conditions: [unlessTag('z')] })), []);
  });

  it('leaves no search for the placement after a block could not be read', () => {
    const { begin, cold, log } = createLog([...'abcde']);
    const condition = unlessTag('a');
    cold.corrupt(3);
    finish(begin({ conditions: [condition] }));
    cold.repair();
    assert.throws(() => condition.check(log, 'L'), DamagedError);
    finish(begin({ conditions: [condition] }));
    assert.deepEqual(condition.check(log, 'L'), conflictAt(1));
  });

  it(`ends after ${PASSES_MAX} passes, although a segment is sealed during each`, (t) => {
    const { begin, add, log } = createLog([...'abc'], 1, 1);
    const condition = unlessTag('z');
    const { mock } = t.mock.method(condition, 'searchStep');
    const lookup = begin({ conditions: [condition] });
    const countPasses = () => mock.calls.filter(({ result }) => result).length;
    let grownIn = -1;
    do {
      if (grownIn === countPasses()) continue;
      grownIn = countPasses();
      for (const letter of 'xy') add(`${log.length}${letter}`);
    } while (lookup.step() !== 'done');
    assert.equal(countPasses(), PASSES_MAX);
  });
});

it('a lookup agrees with the log, whatever appends, seals, trims and truncations interrupt it', () => {
  for (const seed of seeds(800)) {
    const dice = new Dice(seed);
    const { replica, log, add, trim, begin } = createLog(
      [],
      dice.integer(2, 9),
      dice.integer(1, 4),
    );
    const pickKey = () => `k${dice.integer(1, 40)}`;
    const pickBatch = (key: string) => (dice.integer(0, 3) === 0 ? [key, 'more'] : [key]);
    const change = () => {
      const [kind, key] = [dice.integer(0, 11), pickKey()];
      const seq = dice.integer(log.start - 1, log.length);
      if (kind === 0) trim(seq + 1);
      else if (kind === 1 && seq >= log.start) replica.truncate(replica.keys.runEnd(seq));
      else if (replica.keys.find(key) === undefined) add(...pickBatch(key));
    };
    for (let i = 0; i < 30; i += 1) change();
    const keys = Array.from({ length: dice.integer(0, 1) ? 1 : dice.integer(2, 20) }, pickKey);
    const batches = keys.map((key) => (keys.length === 1 ? pickBatch(key) : [key]));
    const pack = (texts: string[], tags: string[]) => ({ ...packMessages(texts), tags });
    const tags = batches.map((batch) => batch.map(() => batch[0] as string));
    const tag = pickKey();
    const conditions = [unlessTag(tag)];
    const lookup = begin({ keys, messages: pack(batches.flat(), tags.flat()), conditions });
    const keyLookup = lookup.keys as KeyLookup;
    const step = () => {
      const { result, blocks } = countBlocks(() => lookup.step());
      assert.ok(blocks <= 1, `seed ${seed}: a step loaded ${blocks} blocks`);
      return result;
    };
    for (let i = dice.integer(0, 12); i > 0; i -= 1) {
      step();
      for (let changes = dice.integer(0, 3); changes > 0; changes -= 1) change();
    }
    const isFinished = dice.integer(0, 1) === 0;
    while (isFinished && step() !== 'done');
    const { result, blocks } = countBlocks(() => {
      const areNew = keyLookup.areNew();
      if (isFinished) keyLookup.keepRecent();
      return [
        areNew,
        keys.map((_, index) => keyLookup.find(index)),
        conditions[0]?.check(log, 'L'),
      ];
    });
    const originals = keys.map((key, index) => {
      const run = replica.keys.find(key);
      return run && compareWithRun(log, run, pack(batches[index] ?? [], tags[index] ?? []));
    });
    const expected = [replica.keys.areNew(keys), originals, unlessTag(tag).check(log, 'L')];
    assert.deepEqual(result, expected, `seed ${seed}`);
    if (isFinished) assert.equal(blocks, 0, `seed ${seed}`);
    lookup.close();
  }
});
