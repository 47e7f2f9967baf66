/** A secondary behind a slow link: a frame times out only if its transfer stops making progress. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MasterHarness } from '../../../../harness/server/core/master-harness.ts';

/** A frame to s1 has been in flight since time 0, with no response. */
function sending(): MasterHarness {
  const harness = new MasterHarness({ names: ['s1'], heartbeatMs: 1000 }).allUp();
  harness.append('a frame of some megabytes').did('open s1#1', 'send s1 1..1');
  return harness;
}

/** Runs a heartbeat at `now` whose response reports `receivedBytes`. */
function heartbeatAt(harness: MasterHarness, now: number, receivedBytes?: number): void {
  harness.tick(now).beat('s1', 0, receivedBytes === undefined ? {} : { receivedBytes });
  harness.skip();
}

describe('Master: a frame on a slow link', () => {
  it('does not time out while heartbeats report more received bytes', () => {
    const harness = sending();
    for (let second = 1; second <= 60; second += 1)
      heartbeatAt(harness, second * 1000, second * 500_000);
    assert.equal(harness.health('s1').failures, 0);
    harness.ack('s1', 1);
    assert.equal(harness.health('s1').length, 1);
  });

  it('does not time out while the connection drains, nor for as long again afterwards', () => {
    const harness = sending();
    for (let now = 100; now <= 22_000; now += 100) harness.advance('s1', now);
    harness.tick(43_900).beat('s1', 0);
    assert.equal(harness.health('s1').failures, 0, 'drained bytes may still be in network buffers');
    harness.tick(44_000);
    assert.equal(harness.health('s1').lastError, 'no ack within 22000 ms');
  });

  it('survives a missed heartbeat while its bytes are arriving', () => {
    const dropped: boolean[] = [];
    for (const receivedBytes of [500_000, undefined]) {
      const harness = sending().tick(1000).miss('s1');
      assert.equal(harness.health('s1').status, 'Suspected');
      harness.skip().tick(2000).skip();
      harness.beat('s1', 0, receivedBytes === undefined ? {} : { receivedBytes });
      dropped.push(harness.drain().includes('abort s1'));
    }
    assert.deepEqual(dropped, [false, true]);
  });

  it('gets no credit for bytes received before it was sent', () => {
    const harness = new MasterHarness({ names: ['s1'], heartbeatMs: 1000 }).allUp();
    heartbeatAt(harness, 1000, 500_000);
    harness.append('a').did('open s1#1', 'send s1 1..1');
    heartbeatAt(harness, 2000, 500_000);
    harness.tick(11_000);
    assert.equal(harness.health('s1').lastError, 'no ack within 10000 ms');
  });

  it('gets no credit for the progress of another incarnation or an earlier stream', () => {
    const harness = sending();
    heartbeatAt(harness, 1000, 500_000);
    heartbeatAt(harness, 2000, 500_000);
    harness.tick(3000).beat('s1', 0, { bootId: 'another', receivedBytes: 400_000 }).skip();
    harness.advance('s1', 12_000, 1).tick(13_000);
    assert.match(harness.health('s1').lastError ?? '', /no ack within 10000 ms/);
  });
});
