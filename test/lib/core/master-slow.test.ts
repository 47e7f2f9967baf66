/** A secondary behind a slow link: a frame times out only if its transfer stops making progress. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Stage } from './stage.ts';

/** A frame to s1 has been in flight since time 0, with no response. */
function sending(): Stage {
  const stage = new Stage({ names: ['s1'], heartbeatMs: 1000 }).allUp();
  stage.append('a frame of some megabytes').did('open s1#1', 'send s1 1..1');
  return stage;
}

/** Runs a heartbeat at `now` whose response reports `receivedBytes`. */
function says(stage: Stage, now: number, receivedBytes?: number): void {
  stage.tick(now).beat('s1', 0, receivedBytes === undefined ? {} : { receivedBytes });
  stage.skip();
}

describe('Master: a frame on a slow link', () => {
  it('does not time out while heartbeats report more received bytes', () => {
    const stage = sending();
    for (let second = 1; second <= 60; second += 1) says(stage, second * 1000, second * 500_000);
    assert.equal(stage.health('s1').failures, 0);
    stage.ack('s1', 1);
    assert.equal(stage.health('s1').length, 1);
  });

  it('does not time out while the connection drains, nor for as long again afterwards', () => {
    const stage = sending();
    for (let now = 100; now <= 22_000; now += 100) stage.advance('s1', now);
    stage.tick(43_900).beat('s1', 0);
    assert.equal(stage.health('s1').failures, 0, 'drained bytes may still be in network buffers');
    stage.tick(44_000);
    assert.equal(stage.health('s1').lastError, 'no ack within 22000 ms');
  });

  it('survives a missed heartbeat while its bytes are arriving', () => {
    const dropped: boolean[] = [];
    for (const receivedBytes of [500_000, undefined]) {
      const stage = sending().tick(1000).miss('s1');
      assert.equal(stage.health('s1').status, 'Suspected');
      stage.skip().tick(2000).skip();
      stage.beat('s1', 0, receivedBytes === undefined ? {} : { receivedBytes });
      dropped.push(stage.done().includes('abort s1'));
    }
    assert.deepEqual(dropped, [false, true]);
  });

  it('gets no credit for bytes received before it was sent', () => {
    const stage = new Stage({ names: ['s1'], heartbeatMs: 1000 }).allUp();
    says(stage, 1000, 500_000);
    stage.append('a').did('open s1#1', 'send s1 1..1');
    says(stage, 2000, 500_000);
    stage.tick(11_000);
    assert.equal(stage.health('s1').lastError, 'no ack within 10000 ms');
  });

  it('gets no credit for the progress of another incarnation or an earlier stream', () => {
    const stage = sending();
    says(stage, 1000, 500_000);
    says(stage, 2000, 500_000);
    stage.tick(3000).beat('s1', 0, { bootId: 'another', receivedBytes: 400_000 }).skip();
    stage.advance('s1', 12_000, 1).tick(13_000);
    assert.match(stage.health('s1').lastError ?? '', /no ack within 10000 ms/);
  });
});
