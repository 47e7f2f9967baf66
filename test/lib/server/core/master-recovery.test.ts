import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { epochsOf, frameOf, replyOf } from '../../../../harness/server/core/fixtures.ts';
import { MasterHarness, NEVER } from '../../../../harness/server/core/master-harness.ts';
import { messagesOf } from '../../../../harness/server/support.ts';

/**
 * The reply to a poll or to prepare 2W from a node of log L whose entries were written under 1A.
 */
function replyTo(to: 'poll' | '2W', length: number) {
  const has = length === 0 ? {} : { lastEpoch: 1, lastWriter: 'A', isComplete: true };
  const [epoch, writer] = to === 'poll' ? [1, 'A'] : [2, 'W'];
  return { logId: 'L', epoch, prepareReply: replyOf(writer, has) };
}

/** Each secondary replies to the poll and then to the prepare. A null length means no response. */
function pollAndPrepare(
  harness: MasterHarness,
  lengths: Readonly<Record<string, number | null>>,
): MasterHarness {
  harness.tick(0);
  for (const to of ['poll', '2W'] as const) {
    for (const [name, length] of Object.entries(lengths)) {
      if (length !== null) harness.beat(name, length, replyTo(to, length));
      else if (to === 'poll') harness.miss(name);
    }
  }
  return harness;
}

/** Delivers the best log, which contains a and b. */
function completeFetch(harness: MasterHarness): MasterHarness {
  const { messages: _, ...frame } = frameOf('2W', 1, [], { keys: [[2, 'k']], epochs: '1A@1' });
  assert.equal(harness.fetched(frame, ['a', 'b']), true);
  return harness.fetchOver();
}

/** A master that has recovered a and b from s1 and s2. */
function recovered(): MasterHarness {
  return completeFetch(
    pollAndPrepare(new MasterHarness({ heartbeatMs: 1000 }), { s1: 2, s2: 2 }).skip(),
  );
}

const recovery = (harness: MasterHarness) =>
  harness.logEvents.find(({ event }) => event === 'recovered');

describe('Master: recovering', () => {
  it('polls all secondaries, prepares, fetches the best log and replicates it', () => {
    const harness = new MasterHarness()
      .wakesAt(0)
      .tick(0)
      .did('heartbeat s1', 'heartbeat s2')
      .wakesAt(NEVER);
    harness.tick(5000).did(); // One poll at a time.
    harness.beat('s1', 2, replyTo('poll', 2)).did().beat('s2', 0);
    harness.did('prepare s1 L/2', 'prepare s2 L/2');
    harness.beat('s1', 2, replyTo('2W', 2)).beat('s2', 0, replyTo('2W', 0)).did('fetch s1 1..');
    completeFetch(harness).did('open s1#1', 'send s1 1..0', 'open s2#1', 'send s2 1..0');
    assert.deepEqual(messagesOf(harness.master.log), ['a', 'b']);
    assert.deepEqual(harness.master.leadership, { logId: 'L', epoch: 2, writer: 'W' });
    harness.expectAppend('seq 3 acked', 'c', { w: 1 });
    assert.deepEqual(harness.master.log.epochs, epochsOf('1A@1 2W@3'));
    harness.expectAppend('seq 2 acked, a duplicate', 'b', { key: 'k' });
  });

  it('logs one recovered event with the adopted log, its source and the unresponsive nodes', () => {
    const harness = completeFetch(
      pollAndPrepare(new MasterHarness({ names: ['s1', 's2', 's3'] }), { s1: 2, s2: 2, s3: null }),
    );
    const fields = {
      ...{ logId: 'L', epoch: 2, writer: 'W', length: 2, adoptedFrom: 's1' },
      ...{ answered: ['s1', 's2'], rule: 'complete-quorum' },
      ...{ incomplete: ['master'], unanswered: ['s3'] },
    };
    assert.deepEqual(recovery(harness), { level: 'info', event: 'recovered', fields });
    assert.equal(recovery(new MasterHarness({ names: [] }).tick(0))?.fields.adoptedFrom, null);
  });

  it('counts a secondary with a different log as responding but incomplete, and excludes it', () => {
    const harness = new MasterHarness().tick(0);
    for (const to of ['poll', '2W'] as const) {
      harness.beat('s1', 2, replyTo(to, 2)).beat('s2', 1, { logId: 'OTHER', epoch: 1 });
    }
    completeFetch(harness);
    const { rule, answered, incomplete, unanswered } = recovery(harness)?.fields ?? {};
    assert.deepEqual([rule, answered, unanswered], ['all-answered', ['s1', 's2'], []]);
    assert.deepEqual(incomplete, ['master', 's2']);
    assert.equal(harness.master.quorum().available, 2);
    harness.expectPeer('s2', {
      status: 'Unhealthy',
      lastError: 'log-mismatch: the node has a different log',
    });
  });

  it('polls indefinitely with backoff while it has no quorum, and warns only once per reason', () => {
    const harness = new MasterHarness({ backoffMaxMs: 300, heartbeatMs: 200 });
    // Half of 50, 100 and 200, then half of the cap, which is the heartbeat interval.
    for (const delay of [25, 50, 100, 100]) {
      harness.tick(harness.now).did('heartbeat s1', 'heartbeat s2');
      for (const name of ['s1', 's2']) harness.miss(name, true, 'refused');
      const next = harness.now + delay;
      harness.wakesAt(next).tick(next - 1);
      harness.did().at(next);
    }
    const levels = harness.logEvents.map(({ event, level }) => `${level} ${event}`);
    const unfinished = 'debug recovery-unfinished';
    assert.deepEqual(levels, ['warn recovery-unfinished', unfinished, unfinished, unfinished]);
    harness.expectPeer('s1', { lastError: 'refused' });
    const reason = /recovering","reason":"s1 and s2 do not respond; 1 of 2 required nodes/;
    assert.match(harness.tryAppend('a'), reason);
    harness.tick(harness.now).beat('s1', 0).miss('s2', true, 'refused').beat('s1', 0);
    assert.equal(harness.master.status(), 'degraded');
  });

  it('reports secondaries as Healthy only after a solicited response', () => {
    const harness = new MasterHarness().beat('s1', 2);
    harness.expectPeer('s1', { status: 'Unhealthy', lastSeenMsAgo: null });
    harness.tick(0).at(10).beat('s1', 2, replyTo('poll', 2)).at(15);
    harness.expectPeer('s1', { status: 'Healthy', lastSeenMsAgo: 5, length: 2, lag: 0 });
    assert.equal(harness.events().at(-1), 'secondary-status');
    assert.equal(harness.logEvents.at(-1)?.fields.cluster, 'recovering');
  });

  it('counts a node once even if two names lead to it', () => {
    const harness = new MasterHarness({ names: ['s1', 's2', 's3'] }).tick(0).miss('s3');
    for (const name of ['s1', 's2']) harness.beat(name, 0, { nodeId: 'n', bootId: 'same' });
    assert.equal(harness.master.status(), 'recovering', '2 of 4 nodes are no quorum');
    harness.expectPeer('s2', { lastError: 'it is the same node as s1' });
  });

  it('retries a broken fetch and resumes after the entries already fetched', () => {
    const harness = pollAndPrepare(new MasterHarness({ names: ['s1'] }), { s1: 2 });
    const { messages: _, ...frame } = frameOf('2W', 1, [], { epochs: '1A@1' });
    harness.fetched(frame, ['a']);
    harness.at(100).fetchOver('reset').wakesAt(125).skip().tick(125);
    assert.equal(harness.master.status(), 'recovering');
    harness.beat('s1', 2, replyTo('2W', 2)).beat('s1', 2, { ...replyTo('2W', 2), epoch: 3 });
    harness.did('heartbeat s1', 'prepare s1 L/3', 'fetch s1 2..');
  });
});

describe('Master: a secondary whose log is not matched yet', () => {
  it('does not count toward w until its first ack, whatever length it reports', () => {
    const harness = recovered().did('open s1#1', 'send s1 1..0', 'open s2#1', 'send s2 1..0');
    assert.deepEqual(harness.starts.get('s2')?.epochs, epochsOf('1A@1 2W@3'));
    assert.equal(harness.await(2, 2, { as: 'alice' }), 'seq 2 waits');
    harness.tick(1000).skip().beat('s1', 2, replyTo('2W', 2)).did().expectPeer('s1', { length: 0 });
    harness.ackedBy(1, 'master').ack('s1', 2, { epoch: 2 }).did('alice acked');
    harness.ackedBy(2, 'master', 's1');
  });

  it('is probed with an empty frame even if there is nothing to send', () => {
    const harness = new MasterHarness({ names: ['s1'] }).allUp().tick(1_000_000).skip();
    harness.beat('s1', 3, { ...replyTo('2W', 3), epoch: 1, bootId: 'new' });
    harness.did('open s1#1', 'send s1 1..0').ack('s1', 0, { bootId: 'new' }).did();
    harness
      .expectPeer('s1', { failures: 0 })
      .tick(2_000_000)
      .expectPeer('s1', { nextAttemptInMs: null });
  });

  it('counts without a prepare reply only once it reports the current epoch', () => {
    const harness = recovered()
      .tick(1000)
      .beat('s1', 2, { epoch: 1 })
      .expectPeer('s1', { length: 0 });
    harness.tick(2000).beat('s1', 2, { epoch: 2 }).expectPeer('s1', { length: 2 });
  });
});
