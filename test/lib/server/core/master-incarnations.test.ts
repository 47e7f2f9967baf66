/**
 * Every prepare and every stream is addressed to one incarnation of a secondary, so the master must
 * learn its bootId first.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { replyOf, requestOf } from '../../../../harness/server/core/fixtures.ts';
import {
  type HarnessOptions,
  MasterHarness,
  NEVER,
  ROUND_MS,
  threeEntries,
} from '../../../../harness/server/core/master-harness.ts';

const POLL = { prepare: null, bootId: null, completeFrom: null, committed: 0 };

describe('Master: a heartbeat request', () => {
  it('is a poll first, then a prepare addressed only to incarnations that have responded', () => {
    const harness = new MasterHarness({ names: ['s1', 's2', 's3'] }).tick(0);
    for (const name of ['s1', 's2', 's3']) assert.deepEqual(harness.requests.get(name), POLL);
    harness.requests.clear();
    const boots = { s1: 'incarnation', s2: 's2/1' };
    harness.beat('s1', 0, { bootId: boots.s1 }).beat('s2', 0).miss('s3', true, 'refused');
    const prepares = Object.entries(boots).map(([name, bootId]) => [
      name,
      requestOf('1W', { bootId }),
    ]);
    assert.deepEqual([...harness.requests], prepares);
    harness.beat('s1', 0, { bootId: boots.s1 }).beat('s2', 0).tick(ROUND_MS);
    assert.deepEqual(
      harness.requests.get('s3'),
      POLL,
      'a secondary that never responded is only polled',
    );
  });

  it('carries completeFrom and the commit index', () => {
    const harness = threeEntries();
    const fields = { bootId: 's1/1', completeFrom: 0, committed: 3 };
    assert.deepEqual(harness.requests.get('s1'), requestOf('1W', fields));
    harness.report('s1', 1, { bootId: 'restarted' }).tick(2 * ROUND_MS);
    const restarted = { ...fields, bootId: 'restarted', completeFrom: 3 };
    assert.deepEqual(harness.requests.get('s1'), requestOf('1W', restarted));
  });

  it('goes back to a poll after another node responded at that address', () => {
    const harness = threeEntries().beat('s1', 3, { nodeId: 's2', bootId: 's2/1' });
    assert.deepEqual(harness.tick(2 * ROUND_MS).requests.get('s1'), POLL);
  });
});

describe('Master: a secondary that has never responded', () => {
  const withUnknownSecondary = (options: HarnessOptions = {}) =>
    new MasterHarness({
      names: ['s1'],
      quorumAppend: false,
      backoffMaxMs: 300,
      ...options,
    }).noneUp();

  it('is polled for its bootId before any stream is opened', () => {
    const harness = withUnknownSecondary()
      .append('a')
      .did()
      .wakesAt(0)
      .tick(0)
      .did('heartbeat s1')
      .wakesAt(NEVER);
    assert.deepEqual(harness.requests.get('s1'), POLL);
    harness.expectPeer('s1', { nextAttemptInMs: null }); // The poll is in flight.
    harness.tick(500).did().beat('s1', 0).did('open s1#1', 'send s1 1..1');
    assert.equal(harness.starts.get('s1')?.bootId, 's1/1');
  });

  it('is polled indefinitely with backoff, and only the first failure logs a warning', () => {
    const harness = withUnknownSecondary().append('a');
    for (const [index, nextAttemptInMs] of [25, 50, 100, 150, 150, 150].entries()) {
      harness.tick(harness.now).did('heartbeat s1').miss('s1', false, 'refused');
      harness.expectPeer('s1', { failures: index + 1, lastError: 'refused', nextAttemptInMs });
      const next = harness.now + nextAttemptInMs;
      harness.tick(next - 1);
      harness.did().at(next);
    }
    const failed = harness.logEvents.filter(({ event }) => event === 'replication-failed');
    const levels = failed.map(({ level }) => level);
    assert.deepEqual(levels, ['warn', 'debug', 'debug', 'debug', 'debug', 'debug']);
    harness.tick(harness.now).beat('s1', 0).expectPeer('s1', { failures: 0, lastError: null });
  });
});

describe('Master: a stream rejected with boot-mismatch', () => {
  it('triggers an immediate heartbeat for the new bootId, regardless of earlier failures', () => {
    const harness = new MasterHarness({ names: ['s1'] }).allUp().append('a');
    for (const failures of [1, 2]) {
      harness
        .skip()
        .restarted('s1')
        .expectPeer('s1', { failures, lastError: 'HTTP 409 boot-mismatch' });
      harness.tick(harness.now + 1);
      harness.did('abort s1', 'heartbeat s1').miss('s1');
      harness.tick(harness.now + 100);
    }
    harness.skip().restarted('s1');
    harness.tick(harness.now + 1);
    harness.report('s1', 0, { bootId: 'restarted' });
    harness.did('abort s1', 'heartbeat s1', 'open s1#4', 'send s1 1..0');
    assert.equal(harness.starts.get('s1')?.bootId, 'restarted');
  });
});

describe('Master: a secondary with a different log id', () => {
  const other = { logId: 'OTHER', epoch: 7, bootId: 'restarted' };

  it('receives this log if the other one is empty, whatever its epoch', () => {
    const harness = threeEntries().beat('s1', 0, { ...other, prepareReply: replyOf('X') });
    harness
      .did('open s1#2', 'send s1 1..0')
      .expectPeer('s1', { status: 'Healthy', lastError: null });
    assert.equal(harness.master.fencedBy, null);
  });

  it('is a log-mismatch if it has entries or an epoch of that log, or sends no prepare reply', () => {
    for (const [length, prepareReply] of [
      [1, replyOf('X')],
      [0, replyOf('X', { lastEpoch: 7 })],
      [0, null],
    ] as const) {
      const harness = threeEntries().beat('s1', length, { ...other, prepareReply });
      harness.did();
      harness.expectPeer('s1', { lastError: 'log-mismatch: the node has a different log' });
      harness.ackedBy(1, 'master', 's2');
    }
  });
});
