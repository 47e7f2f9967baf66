import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type JoiningNode,
  JoinSchedule,
} from '../../../../../src/lib/server/core/election/join-schedule.ts';

const TIMEOUT_MS = 1000;
const ISOLATED: JoiningNode = {
  logId: 'L',
  role: 'secondary',
  masterAt: () => null,
  hasContactWithin: () => false,
};
const FOLLOWING: JoiningNode = {
  ...ISOLATED,
  masterAt: () => ({ id: 'a', url: 'http://a', epoch: 1 }),
  hasContactWithin: (ms) => ms === TIMEOUT_MS,
};

describe('JoinSchedule announces', () => {
  it('a member after five election timeouts without a master', () => {
    const schedule = new JoinSchedule(TIMEOUT_MS, false, 0);
    assert.equal(schedule.poll(FOLLOWING, 9000), false);
    assert.equal(schedule.poll(ISOLATED, 14_000), false);
    assert.equal(schedule.poll(ISOLATED, 14_001), true);
  });

  it('a member without a log after one election timeout', () => {
    const schedule = new JoinSchedule(TIMEOUT_MS, false, 500);
    assert.equal(schedule.poll({ ...ISOLATED, logId: null }, 1500), false);
    assert.equal(schedule.poll({ ...ISOLATED, logId: null }, 1501), true);
  });

  it('a read replica, or a node with JOIN, whenever it has no contact with a master', () => {
    for (const role of ['reader', 'secondary'] as const) {
      const schedule = new JoinSchedule(TIMEOUT_MS, role === 'secondary', 0);
      assert.equal(schedule.poll({ ...ISOLATED, role }, 0), true);
      assert.equal(schedule.poll({ ...FOLLOWING, role }, 1), false);
    }
  });
});
