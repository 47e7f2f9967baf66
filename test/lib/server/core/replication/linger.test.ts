import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type HarnessOptions,
  MasterHarness,
} from '../../../../../harness/server/core/master-harness.ts';
import { LINGER, lingerMs } from '../../../../../src/lib/server/core/replication/linger.ts';

const { awaitedMs, unawaitedMs } = LINGER;

it('a frame lingers for at most 1000 ms, even with 1000 read replicas', () => {
  assert.equal(
    lingerMs(LINGER, 1000, 0, false, () => false),
    1000,
  );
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

describe('Master: a spare secondary', () => {
  /** Both secondaries have acked one message, sent at 1000. */
  const afterFirstAcks = () => {
    const harness = new MasterHarness({ names: ['s1', 's2'], linger: LINGER }).allUp().at(1000);
    return harness.append('a', { w: 2 }).ack('s1', 1).ack('s2', 1).skip();
  };

  it('gets the first entry after an idle period at once', () => {
    const harness = afterFirstAcks().at(1000 + awaitedMs);
    harness.append('b', { w: 2 }).did('send s1 2..2', 'send s2 2..2');
  });

  it('gets one frame per awaitedMs, also if the clients have their responses by then', () => {
    const harness = afterFirstAcks();
    harness.append('b', { w: 2, as: 'alice' }).did('send s1 2..2').ack('s1', 2).did('alice acked');
    harness.append('c', { w: 2, as: 'bob' }).did('send s1 3..3').ack('s1', 3).did('bob acked');
    assert.equal(harness.master.nextWakeAt(), 1000 + awaitedMs);
    harness.tick(1000 + awaitedMs).did('send s2 2..3');
  });

  it('replaces a hung secondary after one wait of awaitedMs', () => {
    const harness = afterFirstAcks().append('b', { w: 2, as: 'alice' }).did('send s1 2..2');
    harness.tick(1000 + awaitedMs).did('send s2 2..2');
    harness.ack('s2', 2).did('alice acked');
    harness.append('c', { w: 2, as: 'bob' }).did('send s1 3..3', 'send s2 3..3');
    harness.ack('s2', 3).did('bob acked');
    harness.append('d', { w: 2 }).did('send s2 4..4');
  });

  it('stops being spare when a client needs every node', () => {
    const harness = afterFirstAcks().append('b', { w: 2 }).did('send s1 2..2');
    harness.append('c', { w: 3 }).did('send s2 2..3');
  });

  it('is not one of the majority that commits an entry, even if the write concern is lower', () => {
    const names = ['s1', 's2', 's3', 's4'];
    const harness = new MasterHarness({ names, linger: LINGER }).allUp().at(1000).append('a');
    for (const name of names) harness.ack(name, 1);
    harness.skip().append('b', { w: 2 }).did('send s1 2..2', 'send s2 2..2');
  });
});
