import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ElectionTimer } from '../../../../src/lib/core/election/election-timer.ts';

const NEVER = Number.POSITIVE_INFINITY;
const MASTER = { id: 'm', bootId: 'm/1', epoch: 2, writer: 'W' };

/** A timer whose last contact with the master was at 1000. */
function heard(): ElectionTimer {
  const one = new ElectionTimer({ timeoutMs: 3000, heartbeatIntervalMs: 1000 });
  one.heard(MASTER, 1000);
  return one;
}

describe('ElectionTimer: when to stand', () => {
  const draw = (random: number) => () => random;
  const table: [what: string, act: (one: ElectionTimer) => void, random: number, at: number][] = [
    ['a time-out after it was heard', () => {}, 0, 4000],
    ['half as much later with the largest draw', () => {}, 1, 5500],
    ['at once when the master is gone', (one) => one.gone(2000, 0), 0, 2000],
    ['a part of the time-out later', (one) => one.gone(2000, 1), 0, 2300],
    ['soon after it has lost', (one) => one.lost(2000, 0, false), 0, 2500],
    ['or a little later', (one) => one.lost(2000, 1, false), 0, 3500],
    ['sooner where no log was begun', (one) => one.lost(2000, 0, true), 0, 2050],
    ['a time-out after it was the master', (one) => one.giveWay(2000, 0), 0, 5000],
    ['and half as much later', (one) => one.giveWay(2000, 1), 0, 6500],
    ['never while it is the master', (one) => one.won(), 0, NEVER],
  ];
  for (const [what, act, random, at] of table) {
    it(`is ${what}`, () => {
      const one = heard();
      act(one);
      assert.equal(one.standAt(2000, draw(random)), at);
    });
  }

  it('is put off when the master is heard again', () => {
    const one = heard();
    one.gone(1500, 0);
    one.heard(MASTER, 1600);
    assert.equal(one.standAt(1700, draw(0)), 4600);
  });
});

describe('ElectionTimer: when to probe the master', () => {
  it('is when it was not heard for one and a half intervals, and then each interval', () => {
    const one = heard();
    assert.equal(one.nextWakeAt, 2500);
    assert.equal(one.takeProbe(2499), null);
    assert.equal(one.takeProbe(2500), MASTER);
    assert.equal(one.takeProbe(2501), null);
    assert.equal(one.takeProbe(3500), MASTER);
  });
});
