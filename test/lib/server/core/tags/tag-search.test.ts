/** Searches, conditions and sizes of a log with tags, compared with a plain list of tag strings. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  filterOf,
  naiveMatches,
  searchAll,
  tagged,
  WRITER,
} from '../../../../../harness/server/core/tags/support.ts';
import { Dice, seeds } from '../../../../../harness/server/support.ts';
import { range } from '../../../../../harness/support/range.ts';
import { Log, measureMessages } from '../../../../../src/lib/server/core/log/log.ts';
import {
  joinMessages,
  packMessages,
  sliceMessages,
} from '../../../../../src/lib/server/core/log/messages.ts';
import { CHUNK_TAGS_MAX } from '../../../../../src/lib/server/core/tags/chunk-tags.ts';
import { Condition } from '../../../../../src/lib/server/core/tags/condition.ts';
import { TagSearch } from '../../../../../src/lib/server/core/tags/tag-search.ts';

const TAGS = ['a', 'b', 'c', 'ab', 'é', '漢😀', 'x'.repeat(255)];

function logOf(tags: readonly string[]): Log {
  const log = new Log();
  log.append(tagged(tags), WRITER);
  return log;
}

describe('a log with tags', () => {
  for (const seed of seeds(16)) {
    it(`is searched like a plain list, through truncations and trims, with seed ${seed}`, () => {
      const dice = new Dice(seed);
      const log = new Log(null, [seed, 7]);
      const all: string[] = [];
      const tagsAt = (seq: number) => all[seq - 1] as string;
      const tag = () => (dice.chance(0.7) ? dice.pick(TAGS) : `id:${dice.integer(1, 60)}`);
      const tagString = (min: number) => [...new Set(dice.list(dice.integer(min, 3), tag))].join();
      const randomFilter = () => filterOf(...dice.list(dice.pick([1, 1, 3]), () => tagString(1)));
      const messagesOf = (tags: string[]) => ({
        ...packMessages(tags.map(() => 'm'.repeat(dice.pick([0, 5, 2000])))),
        ...(tags.some(Boolean) && { tags }),
      });
      /** Conditions whose search runs ahead, while the log changes. */
      const pending: Condition[] = [];
      for (let step = 0; step < 120; step += 1) {
        const kind = dice.integer(0, 9);
        const isTagged = dice.chance(0.8);
        const tags = dice.list(dice.pick([1, 3, 60]), () => (isTagged ? tagString(0) : ''));
        if (kind === 0) {
          all.length = Math.max(log.start - 1, log.length - dice.pick([1, 9, 200]));
          log.truncate(all.length);
        } else if (kind === 1) log.trim(Math.min(log.length + 1, log.start + dice.pick([1, 90])));
        // An append whose disk write fails is prepared but never committed.
        else if (kind === 2) log.prepare(messagesOf(tags));
        else {
          log.append(messagesOf(tags), WRITER);
          all.push(...tags);
        }
        const kept = all.slice(log.start - 1);
        assert.equal(
          log.tagBytes,
          measureMessages(tagged(kept)) - measureMessages(tagged(kept.map(() => ''))),
        );
        assert.deepEqual(
          kept.map((_, index) => log.tagsAt(log.start + index)),
          kept,
        );
        const filter = randomFilter();
        const from = dice.integer(log.start, log.length + 1);
        const to = dice.integer(from - 1, log.length);
        const options = { from, to, isBackward: dice.chance(0.5), perStep: dice.pick([1, 4, 999]) };
        assert.deepEqual(searchAll(log, filter, options), naiveMatches(tagsAt, filter, from, to));
        pending.push(new Condition(filter, dice.chance(0.5) ? null : from - 1));
        for (const condition of pending) condition.searchStep(log);
        if (pending.length < 4) continue;
        const condition = pending.shift() as Condition;
        const after = (condition.after as number | null) ?? log.start - 1;
        const seq = naiveMatches(tagsAt, condition.filter ?? filter, after + 1, log.length).at(-1);
        const conflict = { kind: 'rejected', problem: 'conflict' };
        let expected: object | null = seq ? { ...conflict, reason: 'match', seq } : null;
        if (after > log.length) expected = { ...conflict, reason: 'cut' };
        if (after < log.start - 1) expected = { ...conflict, reason: 'trimmed' };
        assert.deepEqual(condition.check(log, 'L'), expected);
      }
    });
  }

  it('distinguishes tags with the same hash', () => {
    const { hashKey } = new Log();
    const byHash = new Map<number, string>();
    let pair: string[] = [];
    for (let i = 0; pair.length === 0; i += 1) {
      const hash = filterOf(`t${i}`).hashes(hashKey)[0]?.[0] as number;
      if (byHash.has(hash)) pair = [byHash.get(hash) as string, `t${i}`];
      byHash.set(hash, `t${i}`);
    }
    const log = logOf([...pair, pair.join()]);
    assert.deepEqual(searchAll(log, filterOf(pair[0] as string)), [1, 3]);
    assert.deepEqual(searchAll(log, filterOf(pair.join())), [3]);
  });

  for (const [limit, tags, count] of [
    ['20,000 tags', range(1, 16).join(), CHUNK_TAGS_MAX / 16],
    [
      '512 KiB of tags',
      range(1, 4)
        .map((n) => `${n}`.repeat(255))
        .join(),
      513,
    ],
  ] as const) {
    it(`searches at most ${limit} in one step`, () => {
      const log = logOf(['']);
      // Untagged messages let the chunks grow to their full size.
      log.append(packMessages(Array(40).fill('m'.repeat(50_000))), WRITER);
      log.append(tagged(Array(3 * count).fill(tags)), WRITER);
      const filter = filterOf(tags);
      assert.deepEqual(searchAll(log, filter), range(42, log.length));
      for (const seq of range(42, log.length)) {
        const { from, to } = log.findTagSpan(seq, filter);
        assert.ok(to - Math.max(42, from) < count, `${from}..${to}`);
      }
    });
  }

  it('finds nothing in a block without tags, which a damaged index cannot rule out', () => {
    const search = new TagSearch(logOf(['', '']), filterOf('a'), 1, 2);
    assert.deepEqual(search.step(10, { from: 1, to: 2, mayMatch: true }), []);
    assert.ok(search.isDone);
  });

  it('takes many tags in one append after all its entries were truncated or trimmed', () => {
    for (const start of [1, 3]) {
      const log = new Log();
      log.append(packMessages(['m'.repeat(100_000), 'm'.repeat(100_000), 'm']), WRITER);
      log.trim(start);
      log.truncate(start - 1);
      log.append(tagged(Array(3000).fill(range(1, 16).join())), WRITER);
      assert.deepEqual(searchAll(log, filterOf('7')), range(start, start + 2999));
    }
  });

  it('counts tags towards the size of the log, of a page and of what is retained', () => {
    const log = logOf(['a', '', 'b,c', 'd']);
    assert.equal(log.bytes, 4 * 8 + 21 + 43 + 21);
    assert.deepEqual([log.pageEnd(1, 4, 75), log.pageEnd(1, 4, 76)], [2, 3]);
    assert.deepEqual([log.startKeeping(29), log.startKeeping(80)], [4, 3]);
  });

  it('finds the first message whose tags differ, in any order', () => {
    const log = logOf(['a,b', '', 'c']);
    assert.equal(log.findDifference(1, tagged(['b,a', '', 'c'])), null);
    assert.equal(log.findDifference(1, tagged(['a,b', 'x', 'c'])), 2);
    assert.equal(log.findDifference(2, packMessages(['m', 'm'])), 3);
  });
});

describe('packed messages', () => {
  it('keep their tags when they are sliced, and joined with untagged ones', () => {
    const parts = [packMessages(['m', 'm']), sliceMessages(tagged(['a', 'b', 'c']), 1, 2)];
    assert.deepEqual(joinMessages(parts).tags, ['', '', 'b']);
    assert.equal(joinMessages([tagged(['']), tagged([''])]).tags, undefined);
  });
});
