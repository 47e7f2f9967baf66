import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ProbeSchedule } from '../../../../../src/lib/server/core/election/probe-schedule.ts';

const CONFIG = { timeoutMs: 3000, heartbeatIntervalMs: 1000 };
const REACHED = { id: 'a', bootId: 'a/1', url: 'http://a', problem: null };
const FAILED = { ...REACHED, problem: 'connection refused' };

describe('ProbeSchedule', () => {
  it('counts a failure only if the probe began an election timeout after the first failure', () => {
    const schedule = new ProbeSchedule(CONFIG);
    assert.equal(schedule.record(FAILED, 0, 100), null);
    assert.equal(schedule.record(FAILED, 3099, 3100), null);
    assert.equal(schedule.record(FAILED, 3100, 3200), FAILED);
  });

  it('probes at the heartbeat interval until a probe succeeds or there is no master', () => {
    for (const result of [REACHED, null]) {
      const schedule = new ProbeSchedule(CONFIG);
      schedule.record(FAILED, 0, 0);
      assert.deepEqual([schedule.pauseMs, schedule.isUnreachable(3000)], [1000, true]);
      assert.equal(schedule.record(result, 1, 1), result);
      assert.deepEqual([schedule.pauseMs, schedule.isUnreachable(3000)], [3000, false]);
    }
  });
});
