import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type HarnessOptions,
  MasterHarness,
  ROUND_MS,
} from '../../../../harness/server/core/master-harness.ts';

const IDLE = { failures: 0, nextAttemptInMs: null, lastError: null };

/** s1 has rejected seq 2 on an open stream; a heartbeat is in flight, and the backoff ends at 25 ms. */
function afterServerError(options: HarnessOptions = {}): MasterHarness {
  const harness = new MasterHarness({ names: ['s1'], ...options }).allUp().append('a').ack('s1', 1);
  harness.append('b', { w: 2, as: 'alice' }).skip();
  return harness.serverError('s1').tick(0).did('abort s1', 'heartbeat s1');
}

describe('Master: a frame that fails with a server error', () => {
  it('is retried although a heartbeat acknowledges it, and the append does not wait for the retry', () => {
    const harness = afterServerError().beat('s1', 2);
    harness.did('open s1#2', 'send s1 2..2', 'alice acked');
    harness.expectPeer('s1', { length: 2, sent: 2, lag: 0 });
    harness.ack('s1', 2).did().expectPeer('s1', IDLE);
    harness.append('c').did('send s1 3..3');
  });

  it('is retried only once after it is acknowledged', () => {
    const harness = afterServerError().beat('s1', 2).skip();
    harness.serverError('s1').tick(10_000).did('abort s1').expectPeer('s1', IDLE);
    // The next failure is a first failure again, so its heartbeat is sent at once.
    harness.append('c').did('open s1#3', 'send s1 3..3');
    harness.serverError('s1').tick(10_000).did('abort s1', 'heartbeat s1');
  });

  it('is not retried again if the heartbeat arrives while the retry is in flight', () => {
    const harness = afterServerError().tick(25).did('open s1#2', 'send s1 2..2');
    harness.beat('s1', 2).did('alice acked');
    harness.serverError('s1').tick(10_000).did('abort s1').expectPeer('s1', IDLE);
  });

  it('is retried with a growing backoff while it is not acknowledged', () => {
    const harness = afterServerError().beat('s1', 1).did();
    for (const [index, at] of [25, 75, 175, 375].entries()) {
      harness.tick(at - 1).did();
      harness.tick(at).did(`open s1#${index + 2}`, 'send s1 2..2');
      harness.serverError('s1').did('abort s1');
    }
  });

  it('shares its retry with newer entries, which then get their own retry', () => {
    const harness = afterServerError().append('c').beat('s1', 2);
    harness.did('open s1#2', 'send s1 2..3', 'alice acked');
    harness.serverError('s1').tick(1).did('abort s1', 'heartbeat s1');
    harness.beat('s1', 3).did('open s1#3', 'send s1 3..3');
  });

  it('is retried if a heartbeat acknowledged it before the error arrived', () => {
    const harness = afterServerError({ heartbeatMs: 1000 }).beat('s1', 2).ack('s1', 2);
    harness.append('c').tick(1000).beat('s1', 3).skip();
    harness
      .serverError('s1')
      .tick(1025)
      .did('abort s1', 'heartbeat s1', 'open s1#3', 'send s1 3..3');
  });

  it('does not skip earlier entries that a restarted secondary has lost', () => {
    afterServerError().beat('s1', 0, { bootId: 's1/2' }).did('open s1#2', 'send s1 1..2');
  });

  it('is not retried once it is trimmed', () => {
    const retention = { messages: 1, bytes: 0, ms: 0 };
    const harness = new MasterHarness({ names: ['s1'], retention, heartbeatMs: 1000 }).allUp();
    harness.append(['a', 'b']).tick(1000).beat('s1', 2).tick(1200).skip();
    assert.equal(harness.master.log.start, 2);
    harness.serverError('s1').tick(1300).did('abort s1', 'heartbeat s1');
  });

  it('causes no retry if it has no entries', () => {
    const harness = new MasterHarness({ names: ['s1'], commitNoticeMs: 10 }).allUp().tick(ROUND_MS);
    harness
      .report('s1', 0, { isLogMatched: true, isComplete: true })
      .append('a')
      .ack('s1', 1)
      .skip();
    harness.tick(ROUND_MS + 10).did('send s1 2..1');
    harness
      .serverError('s1')
      .tick(ROUND_MS + 1000)
      .did('abort s1', 'heartbeat s1');
  });
});
