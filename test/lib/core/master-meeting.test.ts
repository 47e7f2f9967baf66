/**
 * Every prepare and every stream is addressed to one incarnation of a secondary, so the master must
 * learn its bootId first.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { replyOf, requestOf } from './frames.ts';
import { NEVER, ROUND_MS, Stage, type StageOptions, threeEntries } from './stage.ts';

const POLL = { prepare: null, bootId: null, completeFrom: null, committed: 0 };

describe('Master: what it asks with a heartbeat', () => {
  it('is a poll at first, then its prepare to each incarnation that has answered, and to no other', () => {
    const stage = new Stage({ names: ['s1', 's2', 's3'] }).tick(0);
    for (const name of ['s1', 's2', 's3']) assert.deepEqual(stage.requests.get(name), POLL);
    stage.requests.clear();
    const boots = { s1: 'incarnation', s2: 's2/1' };
    stage.beat('s1', 0, { bootId: boots.s1 }).beat('s2', 0).miss('s3', true, 'refused');
    const prepares = Object.entries(boots).map(([name, bootId]) => [
      name,
      requestOf('1W', { bootId }),
    ]);
    assert.deepEqual([...stage.requests], prepares);
    stage.beat('s1', 0, { bootId: boots.s1 }).beat('s2', 0).tick(ROUND_MS);
    assert.deepEqual(stage.requests.get('s3'), POLL, 'who was never met is only polled');
  });

  it('is also where a secondary is complete, and what is committed', () => {
    const stage = threeEntries();
    const told = { bootId: 's1/1', completeFrom: 0, committed: 3 };
    assert.deepEqual(stage.requests.get('s1'), requestOf('1W', told));
    stage.speak('s1', 1, { bootId: 'restarted' }).tick(2 * ROUND_MS);
    const anew = { ...told, bootId: 'restarted', completeFrom: 3 };
    assert.deepEqual(stage.requests.get('s1'), requestOf('1W', anew));
  });

  it('is a poll of who has turned out to be another node', () => {
    const stage = threeEntries().beat('s1', 3, { nodeId: 's2', bootId: 's2/1' });
    assert.deepEqual(stage.tick(2 * ROUND_MS).requests.get('s1'), POLL);
  });
});

describe('Master: who was never met', () => {
  const unmet = (options: StageOptions = {}) =>
    new Stage({ names: ['s1'], quorumAppend: false, backoffMaxMs: 300, ...options }).noneUp();

  it('is sent nothing: a stream is for one incarnation; it is asked who it is instead', () => {
    const stage = unmet().append('a').did().wakesAt(0).tick(0).did('ask s1').wakesAt(NEVER);
    assert.deepEqual(stage.requests.get('s1'), POLL);
    stage.sees('s1', { nextAttemptInMs: null }); // The poll is in flight.
    stage.tick(500).did().beat('s1', 0).did('open s1#1', 'send s1 1..1');
    assert.equal(stage.starts.get('s1')?.bootId, 's1/1');
  });

  it('is asked again by the backoff, for ever; only the first failure warns', () => {
    const stage = unmet().append('a');
    for (const [index, nextAttemptInMs] of [25, 50, 100, 150, 150, 150].entries()) {
      stage.tick(stage.now).did('ask s1').miss('s1', false, 'refused');
      stage.sees('s1', { failures: index + 1, lastError: 'refused', nextAttemptInMs });
      const next = stage.now + nextAttemptInMs;
      stage.tick(next - 1);
      stage.did().at(next);
    }
    const failed = stage.logEvents.filter(({ event }) => event === 'replication-failed');
    const levels = failed.map(({ level }) => level);
    assert.deepEqual(levels, ['warn', 'debug', 'debug', 'debug', 'debug', 'debug']);
    stage.tick(stage.now).beat('s1', 0).sees('s1', { failures: 0, lastError: null });
  });
});

describe('Master: a stream that was for an incarnation which is over', () => {
  it('makes it ask at once whom it speaks to now, whatever has failed before', () => {
    const stage = new Stage({ names: ['s1'] }).allUp().append('a');
    for (const failures of [1, 2]) {
      stage.skip().restarted('s1').sees('s1', { failures, lastError: 'HTTP 409 boot-mismatch' });
      stage.tick(stage.now + 1);
      stage.did('abort s1', 'ask s1').miss('s1');
      stage.tick(stage.now + 100);
    }
    stage.skip().restarted('s1');
    stage.tick(stage.now + 1);
    stage.speak('s1', 0, { bootId: 'restarted' });
    stage.did('abort s1', 'ask s1', 'open s1#4', 'send s1 1..0');
    assert.equal(stage.starts.get('s1')?.bootId, 'restarted');
  });
});

describe('Master: who has only heard of another log', () => {
  const other = { logId: 'OTHER', epoch: 7, bootId: 'restarted' };

  it('is sent this one, whatever epoch that was of', () => {
    const stage = threeEntries().beat('s1', 0, { ...other, prepareReply: replyOf('X') });
    stage.did('open s1#2', 'send s1 1..0').sees('s1', { status: 'Healthy', lastError: null });
    assert.equal(stage.master.fencedBy, null);
  });

  it('is not if it holds any of it, or does not say', () => {
    for (const [length, prepareReply] of [
      [1, replyOf('X')],
      [0, replyOf('X', { lastEpoch: 7 })],
      [0, null],
    ] as const) {
      const stage = threeEntries().beat('s1', length, { ...other, prepareReply });
      stage.did();
      stage.sees('s1', { lastError: 'log-mismatch: it holds another log' });
      stage.heldBy(1, 'master', 's2');
    }
  });
});
