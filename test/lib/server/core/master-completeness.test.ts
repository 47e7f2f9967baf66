/** How a master sends `completeFrom`, and tracks which secondaries are complete. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { frameOf } from '../../../../harness/server/core/fixtures.ts';
import {
  MasterHarness,
  ROUND_MS,
  threeEntries,
} from '../../../../harness/server/core/master-harness.ts';

const restarted = { bootId: 'restarted' };

describe('Master: completeFrom', () => {
  /** The bootId and completeFrom in the first frame of the newest stream. */
  const sentTo = (harness: MasterHarness, name = 's1') => {
    const { bootId, completeFrom } = harness.starts.get(name) ?? {};
    return [bootId, completeFrom];
  };

  it('is the log length at takeover, for a secondary seen during recovery', () => {
    const harness = new MasterHarness().tick(0);
    for (const epoch of [1, 2]) harness.beat('s1', 2, { epoch }).report('s2', 0, { epoch });
    harness.fetched(frameOf('2W', 1, [], { epochs: '1A@1' }), ['a', 'b']);
    assert.deepEqual(sentTo(harness.fetchOver(), 's2'), ['s2/1', 2]);
    harness.append('c').fail('s2').starts.clear();
    assert.deepEqual(sentTo(harness.tick(25), 's2'), ['s2/1', 2]);
  });

  it('is the log length at first contact, on every stream to that incarnation', () => {
    const harness = threeEntries().report('s1', 0, restarted).did('open s1#2', 'send s1 1..0');
    assert.deepEqual(sentTo(harness), ['restarted', 3]);
    harness.append(['d', 'e']).fail('s1').starts.clear();
    assert.deepEqual(sentTo(harness.tick(harness.now + 25)), ['restarted', 3]);
    assert.deepEqual(sentTo(harness.report('s1', 0, { bootId: 'once more' })), ['once more', 5]);
  });
});

describe('Master: a secondary that becomes complete', () => {
  /** s1 has restarted empty and incomplete; the missing entries are in flight. */
  const catchingUp = () => {
    const harness = threeEntries().report('s1', 0, restarted).ack('s1', 0, restarted);
    harness.did('open s1#2', 'send s1 1..0', 'send s1 1..3');
    return harness.beat('s2', 3).expectPeer('s1', { complete: false });
  };

  it('gets one extra heartbeat as soon as it has caught up, and is then reported as complete', () => {
    const harness = catchingUp().tick(ROUND_MS + 1);
    harness.did();
    harness.ack('s1', 3, restarted).tick(harness.now).did('heartbeat s1');
    harness
      .report('s1', 3, { ...restarted, isComplete: true })
      .expectPeer('s1', { complete: true });
    harness.append('d').ack('s1', 4, restarted).tick(harness.now);
    harness.did('send s1 4..4', 'open s2#2', 'send s2 4..4');
  });

  it('gets only one extra heartbeat, even if a full disk keeps it incomplete', () => {
    const harness = catchingUp()
      .ack('s1', 3, restarted)
      .tick(ROUND_MS)
      .skip()
      .report('s1', 3, restarted);
    for (const length of [4, 5]) harness.append('x').ack('s1', length, restarted).tick(harness.now);
    harness.did('send s1 4..4', 'open s2#2', 'send s2 4..4', 'send s1 5..5');
    harness.expectPeer('s1', { complete: false });
  });

  const table: [what: string, act: (harness: MasterHarness) => MasterHarness, complete: boolean][] =
    [
      ['is incomplete after it reports that', (harness) => harness.report('s1', 3), false],
      [
        'is incomplete after a heartbeat without a prepare reply',
        (harness) => harness.beat('s1', 3),
        false,
      ],
      ['stays complete after a missed heartbeat', (harness) => harness.miss('s1'), true],
      [
        'is incomplete after a restart',
        (harness) => harness.append('d').ack('s1', 4, restarted),
        false,
      ],
      [
        'is incomplete if another node responds at its address',
        (harness) => harness.beat('s1', 3, { nodeId: 's2', bootId: 's2/1' }),
        false,
      ],
    ];
  for (const [what, act, complete] of table) {
    it(`${what}`, () => {
      const harness = threeEntries().report('s1', 3, { isComplete: true });
      harness.expectPeer('s1', { complete: true });
      act(harness.tick(2 * ROUND_MS)).expectPeer('s1', { complete });
    });
  }
});

describe('Master: its own status', () => {
  it('reports why recovery is unfinished, and is complete after recovery', () => {
    const harness = new MasterHarness();
    const { master } = harness;
    assert.equal(master.recoveryReason, 'polling the secondaries for the state of their logs');
    harness.tick(0).miss('s1').miss('s2');
    assert.match(`${master.recoveryReason}`, /^s1 and s2 do not respond; 1 of 2 required/);
    assert.equal(master.isComplete, false);
    harness.tick(master.nextWakeAt());
    for (const name of ['s1', 's2', 's1', 's2']) harness.beat(name, 0);
    assert.deepEqual([master.recoveryReason, master.isComplete, master.logEpoch], [null, true, 1]);
  });
});
