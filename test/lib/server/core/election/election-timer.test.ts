import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ElectionTimer } from '../../../../../src/lib/server/core/election/election-timer.ts';

const NEVER = Number.POSITIVE_INFINITY;
const MASTER = { id: 'm', bootId: 'm/1', epoch: 2, writer: 'W' };

/** A timer whose last contact with the master was at 1000. */
function timerWithMaster(): ElectionTimer {
  const timer = new ElectionTimer({ timeoutMs: 3000, heartbeatIntervalMs: 1000 });
  timer.recordContact(MASTER, 1000);
  return timer;
}

describe('ElectionTimer: the next campaign', () => {
  const draw = (random: number) => () => random;
  const table: [what: string, act: (timer: ElectionTimer) => void, random: number, at: number][] = [
    ['one election timeout after the last contact', () => {}, 0, 4000],
    ['1.5 timeouts after the last contact with maximum jitter', () => {}, 1, 5500],
    ['immediately when the master is down', (timer) => timer.masterDown(2000, 0), 0, 2000],
    [
      'a tenth of the timeout after the master is down, with maximum jitter',
      (timer) => timer.masterDown(2000, 1),
      0,
      2300,
    ],
    ['500 ms after a lost election', (timer) => timer.lost(2000, 0, false), 0, 2500],
    [
      '1500 ms after a lost election, with maximum jitter',
      (timer) => timer.lost(2000, 1, false),
      0,
      3500,
    ],
    [
      '50 ms after a lost election if no log exists yet',
      (timer) => timer.lost(2000, 0, true),
      0,
      2050,
    ],
    ['one timeout after stepping down', (timer) => timer.postpone(2000, 0), 0, 5000],
    [
      '1.5 timeouts after stepping down, with maximum jitter',
      (timer) => timer.postpone(2000, 1),
      0,
      6500,
    ],
    ['at no time while this node is the master', (timer) => timer.won(), 0, NEVER],
  ];
  for (const [what, act, random, at] of table) {
    it(`starts ${what}`, () => {
      const timer = timerWithMaster();
      act(timer);
      assert.equal(timer.scheduleCampaign(2000, draw(random)), at);
    });
  }

  it('is postponed by new contact with the master', () => {
    const timer = timerWithMaster();
    timer.masterDown(1500, 0);
    timer.recordContact(MASTER, 1600);
    assert.equal(timer.scheduleCampaign(1700, draw(0)), 4600);
  });
});

describe('ElectionTimer: probing the master', () => {
  it('starts after 1.5 heartbeat intervals without contact and repeats every interval', () => {
    const timer = timerWithMaster();
    assert.equal(timer.nextWakeAt, 2500);
    assert.equal(timer.takeProbe(2499), null);
    assert.equal(timer.takeProbe(2500), MASTER);
    assert.equal(timer.takeProbe(2501), null);
    assert.equal(timer.takeProbe(3500), MASTER);
  });
});
