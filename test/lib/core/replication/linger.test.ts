import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LINGER, lingerMs } from '../../../../src/lib/core/replication/linger.ts';
import { Stage, type StageOptions } from '../stage.ts';

const { awaitedMs, unawaitedMs } = LINGER;

it('a frame lingers for at most 1000 ms, even with 1000 read replicas', () => {
  assert.equal(lingerMs(LINGER, 1000, 0, false), 1000);
});

describe('Master: lingering entries', () => {
  /** A master whose secondary has acked one message, sent at 1000. */
  const begun = (more: Partial<StageOptions> = { linger: LINGER }) => {
    const stage = new Stage({ names: ['s1'], frameBytesMax: 12, ...more }).allUp().at(1000);
    stage.append('a').did('open s1#1', 'send s1 1..1').ack('s1', 1);
    return stage;
  };

  it('are coalesced into one frame while no client waits for them', () => {
    const stage = begun().append('b').append('c').did();
    assert.equal(stage.master.nextWakeAt(), 1000 + unawaitedMs);
    stage.tick(1000 + unawaitedMs);
    stage.did('send s1 2..3');
  });

  it('are coalesced by default', () => {
    const stage = begun({ linger: undefined } as unknown as StageOptions).append('b');
    stage.did();
    assert.equal(stage.master.nextWakeAt(), 1000 + unawaitedMs);
  });

  it('are sent when the previous frame is acked if a client waits', () => {
    const stage = begun().append('b', { w: 2, as: 'alice' }).append('c', { w: 2, as: 'bob' });
    stage.did('send s1 2..2').ack('s1', 2).did('alice acked', 'send s1 3..3');
  });

  it('are sent after awaitedMs if that ack is late', () => {
    const stage = begun().append('b', { w: 2 }).append('c', { w: 2 }).skip();
    assert.equal(stage.master.nextWakeAt(), 1000 + awaitedMs);
    stage.tick(1000 + awaitedMs);
    stage.did('send s1 3..3');
  });

  it('are sent as soon as a client starts waiting for them', () => {
    const stage = begun().append('b').did();
    stage.await(2, 2);
    assert.equal(stage.master.nextWakeAt(), 1000);
    stage.tick(1000).did('send s1 2..2');
  });

  it('wait longer the more read replicas there are, without delaying members', () => {
    const stage = new Stage({ names: ['s1'], readers: ['r', 'idle'], linger: LINGER }).allUp();
    for (const id of ['r', 'idle']) {
      assert.equal(stage.master.join({ id, url: `http://${id}:1` }, stage.now), null);
    }
    const readerMs = 2 * unawaitedMs;
    stage.tick(1000).beat('r', 0).append('a').ack('s1', 1).ack('r', 1).skip();
    stage.append('b', { w: 2 }).append('c', { w: 2 }).did('send s1 2..2');
    stage.tick(1000 + awaitedMs).did('send s1 3..3');
    stage.tick(1000 + readerMs).did('send r 2..3');
  });
});
