/** How a master sends `completeFrom`, and tracks which secondaries are complete. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { frameOf } from './frames.ts';
import { ROUND_MS, Stage, threeEntries } from './stage.ts';

const anew = { bootId: 'restarted' };

describe('Master: completeFrom', () => {
  /** The bootId and completeFrom in the first frame of the newest stream. */
  const told = (stage: Stage, name = 's1') => {
    const { bootId, completeFrom } = stage.starts.get(name) ?? {};
    return [bootId, completeFrom];
  };

  it('is the log length at takeover, for a secondary seen during recovery', () => {
    const stage = new Stage().tick(0);
    for (const epoch of [1, 2]) stage.beat('s1', 2, { epoch }).speak('s2', 0, { epoch });
    stage.fetched(frameOf('2W', 1, [], { epochs: '1A@1' }), ['a', 'b']);
    assert.deepEqual(told(stage.fetchOver(), 's2'), ['s2/1', 2]);
    stage.append('c').fail('s2').starts.clear();
    assert.deepEqual(told(stage.tick(25), 's2'), ['s2/1', 2]);
  });

  it('is the log length at first contact, on every stream to that incarnation', () => {
    const stage = threeEntries().speak('s1', 0, anew).did('open s1#2', 'send s1 1..0');
    assert.deepEqual(told(stage), ['restarted', 3]);
    stage.append(['d', 'e']).fail('s1').starts.clear();
    assert.deepEqual(told(stage.tick(stage.now + 25)), ['restarted', 3]);
    assert.deepEqual(told(stage.speak('s1', 0, { bootId: 'once more' })), ['once more', 5]);
  });
});

describe('Master: a secondary that becomes complete', () => {
  /** s1 has restarted empty and incomplete; the missing entries are in flight. */
  const catchingUp = () => {
    const stage = threeEntries().speak('s1', 0, anew).ack('s1', 0, anew);
    stage.did('open s1#2', 'send s1 1..0', 'send s1 1..3');
    return stage.beat('s2', 3).sees('s1', { complete: false });
  };

  it('gets one extra heartbeat as soon as it has caught up, and is then reported as complete', () => {
    const stage = catchingUp().tick(ROUND_MS + 1);
    stage.did();
    stage.ack('s1', 3, anew).tick(stage.now).did('heartbeat s1');
    stage.speak('s1', 3, { ...anew, isComplete: true }).sees('s1', { complete: true });
    stage.append('d').ack('s1', 4, anew).tick(stage.now);
    stage.did('send s1 4..4', 'open s2#2', 'send s2 4..4');
  });

  it('gets only one extra heartbeat, even if a full disk keeps it incomplete', () => {
    const stage = catchingUp().ack('s1', 3, anew).tick(ROUND_MS).skip().speak('s1', 3, anew);
    for (const length of [4, 5]) stage.append('x').ack('s1', length, anew).tick(stage.now);
    stage.did('send s1 4..4', 'open s2#2', 'send s2 4..4', 'send s1 5..5');
    stage.sees('s1', { complete: false });
  });

  const table: [what: string, act: (stage: Stage) => Stage, complete: boolean][] = [
    ['is incomplete after it reports that', (stage) => stage.speak('s1', 3), false],
    [
      'is incomplete after a heartbeat without a prepare reply',
      (stage) => stage.beat('s1', 3),
      false,
    ],
    ['stays complete after a missed heartbeat', (stage) => stage.miss('s1'), true],
    ['is incomplete after a restart', (stage) => stage.append('d').ack('s1', 4, anew), false],
    [
      'is incomplete if another node responds at its address',
      (stage) => stage.beat('s1', 3, { nodeId: 's2', bootId: 's2/1' }),
      false,
    ],
  ];
  for (const [what, act, complete] of table) {
    it(`${what}`, () => {
      const stage = threeEntries().speak('s1', 3, { isComplete: true });
      stage.sees('s1', { complete: true });
      act(stage.tick(2 * ROUND_MS)).sees('s1', { complete });
    });
  }
});

describe('Master: its own status', () => {
  it('reports why recovery is unfinished, and is complete after recovery', () => {
    const stage = new Stage();
    const { master } = stage;
    assert.equal(master.recoveryReason, 'polling the secondaries for the state of their logs');
    stage.tick(0).miss('s1').miss('s2');
    assert.match(`${master.recoveryReason}`, /^s1 and s2 do not respond; 1 of 2 required/);
    assert.equal(master.isComplete, false);
    stage.tick(master.nextWakeAt());
    for (const name of ['s1', 's2', 's1', 's2']) stage.beat(name, 0);
    assert.deepEqual([master.recoveryReason, master.isComplete, master.logEpoch], [null, true, 1]);
  });
});
