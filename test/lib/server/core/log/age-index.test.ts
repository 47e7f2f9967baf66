import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice, seeds } from '../../../../../harness/server/support.ts';
import { AgeIndex, SAMPLES_MAX } from '../../../../../src/lib/server/core/log/age-index.ts';

describe('Ages', () => {
  it('returns the log length at a given time, and the time of a seq', () => {
    const ages = new AgeIndex();
    ages.record(2, -50);
    ages.record(5, 100);
    ages.record(5, 200);
    ages.record(9, 300);
    const lengths = [-51, -50, 99, 100, 299, 300].map((time) => ages.estimateLength(time));
    assert.deepEqual(lengths, [0, 2, 2, 5, 5, 9]);
    const times = [1, 2, 3, 5, 6, 10].map((seq) => ages.estimateTime(seq));
    assert.deepEqual(times, [-50, -50, 100, 100, 300, Number.POSITIVE_INFINITY]);
  });

  it('gives entries that replace truncated ones the newer time', () => {
    const ages = new AgeIndex();
    ages.record(3, 1);
    ages.record(9, 2);
    ages.truncate(5);
    ages.record(9, 50);
    assert.deepEqual(
      [ages.estimateTime(3), ages.estimateTime(4), ages.estimateTime(9)],
      [1, 50, 50],
    );
  });

  it('drops the samples of trimmed entries', () => {
    const ages = new AgeIndex();
    for (const length of [3, 6, 9]) ages.record(length, length);
    ages.trim(7);
    assert.deepEqual(ages.samples, [{ length: 9, at: 9 }]);
    ages.trim(10);
    assert.deepEqual(ages.samples, []);
  });

  it('continues from restored samples and does not count downtime', () => {
    const ages = new AgeIndex([
      { length: 3, at: 100 },
      { length: 5, at: 400 },
    ]);
    ages.record(6, 10_000);
    const times = [3, 4, 6].map((seq) => ages.estimateTime(seq));
    assert.deepEqual([...times, ages.openMs(10_050)], [9700, 10_000, 10_000, 450]);
  });

  it('bounds its samples, never overestimates an age, and errs by at most 1% of the elapsed time', () => {
    for (const seed of seeds(5)) {
      const dice = new Dice(seed);
      const ages = new AgeIndex();
      const written: number[] = [0];
      let now = 0;
      for (let length = 1; length <= 20_000; length += 1) {
        now += dice.integer(1, 9);
        written.push(now);
        ages.record(length, now);
        assert.ok(ages.samples.length <= SAMPLES_MAX);
      }
      for (let seq = 1; seq < 19_000; seq += 100) {
        const late = ages.estimateTime(seq) - (written[seq] as number);
        assert.ok(late >= 0 && late <= now / 100, `seq ${seq} appears ${late} ms too young`);
      }
    }
  });
});
