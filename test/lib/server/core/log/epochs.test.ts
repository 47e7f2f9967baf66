import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice, seeds } from '../../../../../harness/server/support.ts';
import { ballotsCompatible } from '../../../../../src/lib/server/core/ballot.ts';
import {
  type EpochStart,
  endOfStart,
  findEpochStart,
  indexOfEpoch,
  sharedLength,
  startsOfEpoch,
  startsWithin,
} from '../../../../../src/lib/server/core/log/epochs.ts';

describe('an epoch list', () => {
  it('matches a linear search, on 10,000 random lists', () => {
    for (const seed of seeds(10_000)) {
      const dice = new Dice(seed);
      const list = randomList(dice, 12);
      const from = dice.integer(0, 15);
      const epoch = dice.integer(0, 5);
      const to = from + dice.integer(0, 5);
      const later = list.filter(({ firstSeq }) => firstSeq > from);
      const end = (later[0]?.firstSeq ?? Number.POSITIVE_INFINITY) - 1;
      const covering = list.slice(0, list.length - later.length).slice(-1);
      const within = [...covering, ...later.filter(({ firstSeq }) => firstSeq <= to)];
      const ballot = { epoch, writer: dice.pick(WRITERS) };
      const index = list.findIndex(
        (start) => start.epoch === epoch && start.writer === ballot.writer,
      );
      assert.deepEqual([findEpochStart(list, from)], [covering[0]]);
      assert.deepEqual([endOfStart(list, from), startsWithin(list, from, to)], [end, within]);
      const ofEpoch = list.filter((start) => start.epoch === epoch);
      assert.deepEqual([startsOfEpoch(list, epoch), indexOfEpoch(list, ballot)], [ofEpoch, index]);
    }
  });

  it('is not scanned per lookup, so a million epochs stay fast', () => {
    const many = Array.from({ length: 1_000_000 }, (_, i) => ({
      epoch: i + 1,
      writer: '',
      firstSeq: 3 * i + 1,
    }));
    for (let seq = 1; seq < 3_000_000; seq += 11) {
      if (findEpochStart(many, seq)?.epoch !== Math.ceil(seq / 3)) assert.fail(`seq ${seq}`);
    }
    assert.equal(sharedLength(many, 3_000_000, many), 3_000_000);
  });
});

describe('sharedLength', () => {
  it('matches an entry-by-entry comparison, on 50,000 random pairs of lists', () => {
    let diverged = 0;
    const drawn = seeds(50_000);
    for (const seed of drawn) {
      const dice = new Dice(seed);
      const length = dice.integer(0, 12);
      const ours = randomList(dice, dice.integer(0, length));
      // Half of the lists continue a prefix of ours, as real logs do; the rest are arbitrary.
      const theirs = dice.chance(0.5) ? branch(dice, ours) : randomList(dice, dice.integer(0, 12));
      const expected = modelSharedLength(ours, length, theirs);
      assert.equal(sharedLength(ours, length, theirs), expected, `seed ${seed}`);
      const known = dice.integer(0, expected);
      assert.equal(sharedLength(ours, length, theirs, known + 1), expected, `seed ${seed}`);
      if (expected > 0 && expected < length) diverged += 1;
    }
    assert(diverged > drawn.length / 10, `only ${diverged} lists diverged in the middle`);
  });
});

const WRITERS = ['', 'A', 'B'];

/** Random ballots in ascending order. Some have no entries, and some lists start after seq 1. */
function randomList(dice: Dice, length: number): EpochStart[] {
  const list: EpochStart[] = [];
  let ballot = 0;
  for (let firstSeq = dice.pick([1, 1, 1, 3]); firstSeq <= length; firstSeq += dice.integer(0, 5)) {
    ballot += dice.integer(1, 6);
    const epoch = Math.floor(ballot / 3) + 1;
    const writer = WRITERS[ballot % 3] as string;
    list.push({ epoch, writer, firstSeq });
  }
  return list;
}

/** A list that matches `list` up to a random seq and continues there under another ballot. */
function branch(dice: Dice, list: readonly EpochStart[]): EpochStart[] {
  const at = dice.integer(1, 13);
  const kept = list.filter(({ firstSeq }) => firstSeq < at);
  const epoch = (kept.at(-1)?.epoch ?? 0) + dice.integer(0, 3);
  return [...kept, { epoch, writer: dice.pick(['A', 'C']), firstSeq: at }];
}

/**
 * Reference model: looks up the ballot of every entry in both lists and counts the matching prefix.
 */
function modelSharedLength(
  ours: readonly EpochStart[],
  length: number,
  theirs: readonly EpochStart[],
): number {
  for (let seq = 1; seq <= length; seq += 1) {
    const [a, b] = [ours, theirs].map((list) => list.findLast(({ firstSeq }) => firstSeq <= seq));
    if (!a || !b || !ballotsCompatible(a, b)) return seq - 1;
  }
  return length;
}
