import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ROUND_MS, Stage, type StageOptions } from './stage.ts';

const IDLE = { failures: 0, nextAttemptInMs: null, lastError: null };

/** s1 has rejected seq 2 on an open stream; a heartbeat is in flight, and the backoff ends at 25 ms. */
function afterServerError(options: StageOptions = {}): Stage {
  const stage = new Stage({ names: ['s1'], ...options }).allUp().append('a').ack('s1', 1);
  stage.append('b', { w: 2, as: 'alice' }).skip();
  return stage.serverError('s1').tick(0).did('abort s1', 'heartbeat s1');
}

describe('Master: a frame that fails with a server error', () => {
  it('is retried although a heartbeat acknowledges it, and the append does not wait for the retry', () => {
    const stage = afterServerError().beat('s1', 2);
    stage.did('open s1#2', 'send s1 2..2', 'alice acked');
    stage.sees('s1', { length: 2, sent: 2, lag: 0 });
    stage.ack('s1', 2).did().sees('s1', IDLE);
    stage.append('c').did('send s1 3..3');
  });

  it('is retried only once after it is acknowledged', () => {
    const stage = afterServerError().beat('s1', 2).skip();
    stage.serverError('s1').tick(10_000).did('abort s1').sees('s1', IDLE);
    // The next failure is a first failure again, so its heartbeat is sent at once.
    stage.append('c').did('open s1#3', 'send s1 3..3');
    stage.serverError('s1').tick(10_000).did('abort s1', 'heartbeat s1');
  });

  it('is not retried again if the heartbeat arrives while the retry is in flight', () => {
    const stage = afterServerError().tick(25).did('open s1#2', 'send s1 2..2');
    stage.beat('s1', 2).did('alice acked');
    stage.serverError('s1').tick(10_000).did('abort s1').sees('s1', IDLE);
  });

  it('is retried with a growing backoff while it is not acknowledged', () => {
    const stage = afterServerError().beat('s1', 1).did();
    for (const [index, at] of [25, 75, 175, 375].entries()) {
      stage.tick(at - 1).did();
      stage.tick(at).did(`open s1#${index + 2}`, 'send s1 2..2');
      stage.serverError('s1').did('abort s1');
    }
  });

  it('shares its retry with newer entries, which then get their own retry', () => {
    const stage = afterServerError().append('c').beat('s1', 2);
    stage.did('open s1#2', 'send s1 2..3', 'alice acked');
    stage.serverError('s1').tick(1).did('abort s1', 'heartbeat s1');
    stage.beat('s1', 3).did('open s1#3', 'send s1 3..3');
  });

  it('is retried if a heartbeat acknowledged it before the error arrived', () => {
    const stage = afterServerError({ heartbeatMs: 1000 }).beat('s1', 2).ack('s1', 2);
    stage.append('c').tick(1000).beat('s1', 3).skip();
    stage.serverError('s1').tick(1025).did('abort s1', 'heartbeat s1', 'open s1#3', 'send s1 3..3');
  });

  it('does not skip earlier entries that a restarted secondary has lost', () => {
    afterServerError().beat('s1', 0, { bootId: 's1/2' }).did('open s1#2', 'send s1 1..2');
  });

  it('is not retried once it is trimmed', () => {
    const retention = { messages: 1, bytes: 0, ms: 0 };
    const stage = new Stage({ names: ['s1'], retention, heartbeatMs: 1000 }).allUp();
    stage.append(['a', 'b']).tick(1000).beat('s1', 2).tick(1200).skip();
    assert.equal(stage.master.log.start, 2);
    stage.serverError('s1').tick(1300).did('abort s1', 'heartbeat s1');
  });

  it('causes no retry if it has no entries', () => {
    const stage = new Stage({ names: ['s1'], commitNoticeMs: 10 }).allUp().tick(ROUND_MS);
    stage.speak('s1', 0, { isLogMatched: true, isComplete: true }).append('a').ack('s1', 1).skip();
    stage.tick(ROUND_MS + 10).did('send s1 2..1');
    stage
      .serverError('s1')
      .tick(ROUND_MS + 1000)
      .did('abort s1', 'heartbeat s1');
  });
});
