import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LINGER, lingerMs } from '../../../../src/lib/core/replication/linger.ts';
import { type HarnessOptions, MasterHarness } from '../master-harness.ts';

const { awaitedMs, unawaitedMs } = LINGER;

it('a frame lingers for at most 1000 ms, even with 1000 read replicas', () => {
  assert.equal(lingerMs(LINGER, 1000, 0, false), 1000);
});

describe('Master: lingering entries', () => {
  /** A master whose secondary has acked one message, sent at 1000. */
  const afterFirstAck = (more: Partial<HarnessOptions> = { linger: LINGER }) => {
    const harness = new MasterHarness({ names: ['s1'], frameBytesMax: 12, ...more })
      .allUp()
      .at(1000);
    harness.append('a').did('open s1#1', 'send s1 1..1').ack('s1', 1);
    return harness;
  };

  it('are coalesced into one frame while no client waits for them', () => {
    const harness = afterFirstAck().append('b').append('c').did();
    assert.equal(harness.master.nextWakeAt(), 1000 + unawaitedMs);
    harness.tick(1000 + unawaitedMs);
    harness.did('send s1 2..3');
  });

  it('are coalesced by default', () => {
    const harness = afterFirstAck({ linger: undefined } as unknown as HarnessOptions).append('b');
    harness.did();
    assert.equal(harness.master.nextWakeAt(), 1000 + unawaitedMs);
  });

  it('are sent when the previous frame is acked if a client waits', () => {
    const harness = afterFirstAck()
      .append('b', { w: 2, as: 'alice' })
      .append('c', { w: 2, as: 'bob' });
    harness.did('send s1 2..2').ack('s1', 2).did('alice acked', 'send s1 3..3');
  });

  it('are sent after awaitedMs if that ack is late', () => {
    const harness = afterFirstAck().append('b', { w: 2 }).append('c', { w: 2 }).skip();
    assert.equal(harness.master.nextWakeAt(), 1000 + awaitedMs);
    harness.tick(1000 + awaitedMs);
    harness.did('send s1 3..3');
  });

  it('are sent as soon as a client starts waiting for them', () => {
    const harness = afterFirstAck().append('b').did();
    harness.await(2, 2);
    assert.equal(harness.master.nextWakeAt(), 1000);
    harness.tick(1000).did('send s1 2..2');
  });

  it('wait longer the more read replicas there are, without delaying members', () => {
    const harness = new MasterHarness({
      names: ['s1'],
      readers: ['r', 'idle'],
      linger: LINGER,
    }).allUp();
    for (const id of ['r', 'idle']) {
      assert.equal(harness.master.join({ id, url: `http://${id}:1` }, harness.now), null);
    }
    const readerMs = 2 * unawaitedMs;
    harness.tick(1000).beat('r', 0).append('a').ack('s1', 1).ack('r', 1).skip();
    harness.append('b', { w: 2 }).append('c', { w: 2 }).did('send s1 2..2');
    harness.tick(1000 + awaitedMs).did('send s1 3..3');
    harness.tick(1000 + readerMs).did('send r 2..3');
  });
});
