import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Alarm } from '../../../src/lib/runtime/alarm.ts';

describe('Alarm', () => {
  /** Maps each time to the deadlines that are set then; null clears the timer. */
  type Plan = Readonly<Record<number, readonly (number | null)[]>>;

  const table: [what: string, plan: Plan, rang: number[]][] = [
    ['rings once, when it is time', { 0: [10] }, [10]],
    ['never rings early by a fraction of a millisecond', { 0: [10.5] }, [11]],
    ['can be set earlier, not later', { 0: [10, 20, 5] }, [5]],
    ['can be set anew when it has rung', { 0: [5], 5: [20] }, [5, 20]],
    ['rings at once for a moment in the past', { 100: [3] }, [101]],
    ['never rings for Infinity', { 0: [Number.POSITIVE_INFINITY] }, []],
    ['that was cleared does not ring, until it is set anew', { 0: [5, null], 10: [20] }, [20]],
    ['does not ring at once where a timer cannot count so far', { 0: [2 ** 40] }, []],
  ];
  for (const [what, plan, expected] of table) {
    it(what, (t) => {
      t.mock.timers.enable({ apis: ['setTimeout'] });
      let now = 0;
      const rang: number[] = [];
      const alarm = new Alarm(
        () => now,
        () => rang.push(now),
      );
      while (now < 150) {
        for (const time of plan[now] ?? []) {
          if (time === null) alarm.clear();
          else alarm.setBy(time);
        }
        now += 1;
        t.mock.timers.tick(1);
      }
      assert.deepEqual(rang, expected);
    });
  }

  it('rings in between where a timer cannot count so far', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    let rang = 0;
    const alarm = new Alarm(
      () => 0,
      () => {
        rang += 1;
      },
    );
    alarm.setBy(2 ** 40);
    t.mock.timers.tick(2 ** 31 - 1);
    assert.equal(rang, 1);
  });
});
