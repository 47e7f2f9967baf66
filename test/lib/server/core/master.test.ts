import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type HarnessOptions,
  MasterHarness,
  NEVER,
} from '../../../../harness/server/core/master-harness.ts';
import { messagesOf } from '../../../../harness/server/support.ts';
import type { SecondaryHealth } from '../../../../src/lib/protocol/cluster/secondary-health.ts';
import { FLUSH_ON_STOP_MS_MAX } from '../../../../src/lib/server/core/drain.ts';
import { FRAME_MESSAGE_BYTES_MAX } from '../../../../src/lib/server/core/replication/frame-end.ts';
import { LINGER } from '../../../../src/lib/server/core/replication/linger.ts';
import { STREAM_IDLE_MS } from '../../../../src/lib/server/core/replication/outgoing-stream.ts';
import { PAUSE_MS } from '../../../../src/lib/server/core/replication/pause-detector.ts';

/** A master whose only secondary is s1. */
const single = (options: HarnessOptions = {}) =>
  new MasterHarness({ names: ['s1'], ...options }).allUp();
/** A master that sends a heartbeat every second. */
const withHeartbeats = (options: HarnessOptions = {}) =>
  new MasterHarness({ heartbeatMs: 1000, ...options }).allUp();
const singleWithHeartbeats = () => withHeartbeats({ names: ['s1'] });

describe('Master: waiting for an existing entry', () => {
  it('is rejected as overloaded at the waiter limit, like an append', () => {
    const harness = new MasterHarness({ waitingMax: 1 }).allUp().append('a', { w: 2 }).skip();
    assert.equal(harness.await(1, 2), 'rejected {"problem":"overloaded","limit":1}');
  });
});

describe('Master: a rejected append', () => {
  const note =
    'raise MAX_LOG_BYTES; or trim the log or set RETAIN_MS, alone or with RETAIN_BYTES or RETAIN_MESSAGES, ' +
    'if the log has only jobs (decisions and read models need every event). ' +
    'If consumers have a backlog, raise the limit first and let them catch up, because a trim drops the unfinished messages of those without a hold';
  const full = (limit: number) => ({
    problem: 'log-full',
    limit,
    used: 37,
    cause: 'no-retention',
    note,
  });
  /** Room for one more letter, but for only part of its key. */
  const tight = 37 + 8 + 28;
  const reused = { problem: 'idempotency-key-reused', seq: 1 };
  const quorum = { required: 2, available: 1, missing: ['s1', 's2'] };
  const loseAll = (harness: MasterHarness) =>
    void harness.round(1000, {}).round(2000, {}).round(3000, {});
  const wait = (harness: MasterHarness) => void harness.append('b', { w: 2 });
  const stop = (harness: MasterHarness) => harness.master.stop(0, 5000);
  const table: [
    why: string,
    append: Parameters<MasterHarness['tryAppend']>,
    result: object,
    options?: HarnessOptions,
    before?: (harness: MasterHarness) => void,
  ][] = [
    ['has a w above the cluster size', ['x', { w: 4 }], { problem: 'w-exceeds-cluster', n: 3 }],
    ['finds no quorum', ['x'], { problem: 'read-only', ...quorum }, { heartbeatMs: 1000 }, loseAll],
    [
      'would exceed the waiter limit',
      ['x', { w: 2 }],
      { problem: 'overloaded', limit: 1 },
      { waitingMax: 1 },
      wait,
    ],
    [
      'is a duplicate that would exceed the waiter limit',
      ['a', { w: 2, key: 'k' }],
      { problem: 'overloaded', limit: 1, appended: true },
      { waitingMax: 1 },
      wait,
    ],
    ['would exceed the log size limit', ['12345'], full(48), { logBytesMax: 48 }],
    [
      'would exceed the log size limit because of its key',
      ['a', { key: 'l' }],
      full(tight),
      { logBytesMax: tight },
    ],
    ['arrives during shutdown', ['x'], { problem: 'shutting-down' }, {}, stop],
    ['reuses the key of a different message', ['x', { key: 'k' }], reused],
    [
      'reuses the key of a message for a batch that starts with that message',
      [['a', 'a'], { key: 'k' }],
      reused,
    ],
  ];
  for (const [why, append, response, options = {}, before] of table) {
    it(`changes nothing when it ${why}`, () => {
      const harness = new MasterHarness(options).allUp().append('a', { key: 'k' });
      before?.(harness);
      harness.skip();
      const { master } = harness;
      const state = () => [messagesOf(master.log), master.keys.within(1, 9), master.waiting];
      const stateBefore = state();
      assert.equal(harness.tryAppend(...append), `rejected ${JSON.stringify(response)}`);
      assert.deepEqual(state(), stateBefore);
      harness.did();
    });
  }

  it('excludes an append that fills the log exactly', () => {
    const harness = new MasterHarness({ logBytesMax: 12 + 41 })
      .allUp()
      .expectAppend('seq 1 acked', '12345');
    harness.expectAppend('seq 2 acked', '12345', { key: 'k' });
    assert.match(harness.tryAppend(''), /log-full/);
  });

  it('excludes an append that need not wait, even at the waiter limit', () => {
    const harness = new MasterHarness({ waitingMax: 0 })
      .allUp()
      .expectAppend('seq 1 acked', 'a', { w: 1 });
    harness.expectAppend('seq 2 timeout', 'b', { w: 2, waitMs: 0 });
    assert.equal(harness.master.waiting, 0);
  });

  it('excludes an append without a quorum if `quorumAppend` is off', () => {
    const harness = new MasterHarness({ quorumAppend: false })
      .noneUp()
      .expectAppend('seq 1 acked', 'a');
    assert.deepEqual(
      [harness.master.writeRejection(), harness.master.status()],
      [null, 'degraded'],
    );
  });
});

describe('Master: a retried append', () => {
  it('returns the same seq, waits alongside the first attempt and appends nothing', () => {
    const harness = new MasterHarness().allUp().append('a', { w: 2, key: 'k', as: 'alice' }).skip();
    const again = (w: number, waitMs = NEVER) =>
      harness.tryAppend('a', { w, key: 'k', as: 'again', waitMs });
    assert.equal(again(1), 'seq 1 acked, a duplicate');
    assert.equal(again(3, 0), 'seq 1 timeout, a duplicate');
    assert.equal(again(2), 'seq 1 waits, a duplicate');
    harness.did().ack('s1', 1).did('alice acked', 'again acked');
    assert.equal(again(2), 'seq 1 acked, a duplicate');
    assert.equal(harness.master.log.length, 1);
  });
});

describe('Master: sending frames', () => {
  it('splits frames at the byte limit, and sends an oversized message alone', () => {
    const half = 'x'.repeat(FRAME_MESSAGE_BYTES_MAX / 2 - 3);
    const harness = single().append([half, half, half, 'y'.repeat(FRAME_MESSAGE_BYTES_MAX), 'z']);
    harness.did('open s1#1', 'send s1 1..2').ack('s1', 2);
    harness.did('send s1 3..3', 'send s1 4..4', 'send s1 5..5');
  });

  it('closes an idle stream and opens a new one for the next append', () => {
    const harness = single().append('a').at(200).ack('s1', 1).skip();
    const idleAt = 200 + STREAM_IDLE_MS;
    harness.wakesAt(idleAt).advance('s1', 300).wakesAt(idleAt); // Progress on a fully acked stream does not reset the idle timer.
    harness.tick(idleAt - 1).did();
    harness.tick(idleAt).did('close s1').expectPeer('s1', { failures: 0 });
    harness.append('b').did('open s1#2', 'send s1 2..2');
  });

  it('resumes from the length in the first ack of a stream, whether ahead or behind', () => {
    const harness = single()
      .append('a')
      .append('b')
      .append('c')
      .skip()
      .ack('s1', 2)
      .did('send s1 3..3');
    harness.ack('s1', 3).fail('s1').skip().at(1000).append('d').did('open s1#2', 'send s1 4..4');
    harness.ack('s1', 1).did('send s1 2..4').expectPeer('s1', { length: 1, failures: 1 });
    harness.ack('s1', 4).expectPeer('s1', { failures: 0 });
  });

  it('resends after a short first ack, and treats a second short ack as a failure', () => {
    const harness = single().append('a').skip().ack('s1', 0).did('send s1 1..1');
    harness.random = 0;
    harness.ack('s1', 0).did('abort s1', 'open s1#2', 'send s1 1..1');
    harness.expectPeer('s1', { lastError: 'ack of length 0 for a frame up to 1' });
  });
});

describe('Master: an invalid ack', () => {
  const table: [why: string, ack: Parameters<MasterHarness['ack']>, error: string][] = [
    ['for a different log', ['s1', 2, { logId: 'M' }], 'an ack for another log'],
    ['with a lower epoch', ['s1', 2, { epoch: 0 }], 'an ack for epoch 0, not 1'],
    [
      'beyond the end of the log',
      ['s1', 3],
      'the node reports 3 messages, but the master has only 2',
    ],
    ['short of its frame', ['s1', 1], 'ack of length 1 for a frame up to 2'],
  ];
  for (const [why, ack, lastError] of table) {
    it(`${why} aborts the stream, and seq 2 is retried with backoff`, () => {
      const harness = single().append('a').ack('s1', 1).append('b', { w: 2, as: 'alice' }).skip();
      harness.ack(...ack).did('abort s1');
      harness.expectPeer('s1', { length: 1, failures: 1, nextAttemptInMs: 25, lastError });
      const [{ level, event, fields } = assert.fail(), ...others] = harness.logEvents;
      assert.deepEqual([level, event, others], ['warn', 'replication-failed', []]);
      assert.deepEqual([fields.secondary, fields.reason], ['s1', lastError]);
      harness
        .tick(25)
        .did('heartbeat s1', 'open s1#2', 'send s1 2..2')
        .ack('s1', 2)
        .did('alice acked');
      harness.expectPeer('s1', { failures: 0, lastError: null });
    });
  }

  it('without a frame in flight aborts the stream', () => {
    const harness = single().append('a').ack('s1', 1).skip().ack('s1', 1).did('abort s1');
    harness.expectPeer('s1', { lastError: 'unexpected ack: no matching frame is in flight' });
  });
});

describe('Master: a missing ack', () => {
  it('is retried when the backoff ends, and triggers an early heartbeat to a Healthy secondary', () => {
    const harness = single().append('a').skip().at(100).fail('s1').wakesAt(100).tick(100);
    harness.did('abort s1', 'heartbeat s1').wakesAt(125).tick(124).did();
    harness.tick(125).did('open s1#2', 'send s1 1..1');
    harness.beat('s1', 0).fail('s1').tick(130).did('abort s1'); // Consecutive failures trigger no further early heartbeat.
  });

  it('is repaired by a heartbeat without resending, if only the ack was lost', () => {
    const harness = single({ isVerbose: true })
      .append('a', { w: 2, as: 'alice' })
      .fail('s1')
      .tick(1);
    harness.skip().beat('s1', 1).did('alice acked').tick(1000).did();
    assert(harness.events().includes('acked-by-heartbeat'));
    harness.expectPeer('s1', { failures: 0, nextAttemptInMs: null, lastError: null });
    harness.append('b').ack('s1', 2);
    assert.equal(harness.events().at(-1), 'acked');
  });

  it('times out once the oldest frame has waited 10,000 ms', () => {
    const harness = single().append('a').ack('s1', 1).at(100).append('b').skip().wakesAt(10_100);
    harness.tick(10_099).did();
    harness.tick(10_100).did('abort s1');
    harness.expectPeer('s1', { lastError: 'no ack within 10000 ms', failures: 1 });
    // Every ack restarts the timeout for the next frame.
    const other = single().append('a').ack('s1', 1).append('b').append('c').at(9_000).ack('s1', 2);
    other.wakesAt(19_000);
  });

  it('suggests a buffering proxy if heartbeats succeed but frames never do', () => {
    const harness = singleWithHeartbeats();
    const warnings = () =>
      harness.events().filter((event) => event === 'frames-not-answered').length;
    /** Runs until `untilMs`. Every heartbeat reports `length`, or is missed if that is null. */
    const runUntil = (untilMs: number, length: number | null) => {
      while (harness.now < untilMs) {
        harness.tick(harness.now + 100);
        if (length === null) harness.miss('s1');
        else harness.tryBeat('s1', length);
      }
      return `${harness.health('s1').lastError}`;
    };
    const proxyHint = /no ack within 10000 ms, again, .* a proxy may be buffering request bodies/;
    harness.append('a');
    assert.equal(
      runUntil(10_100, 0),
      'no ack within 10000 ms',
      'a single timeout may be a slow disk',
    );
    assert.equal(warnings(), 0);
    for (const untilMs of [25_000, 60_000]) assert.match(runUntil(untilMs, 0), proxyHint);
    assert.equal(warnings(), 1, 'once');
    harness.ack('s1', 1).expectPeer('s1', { lastError: null }).append('b');
    assert.equal(runUntil(71_000, 1), 'no ack within 10000 ms', 'this stream has had an ack');
    assert.equal(
      runUntil(82_000, 1),
      'no ack within 10000 ms',
      'the next stream is the first without an ack',
    );
    assert.match(runUntil(95_000, 1), proxyHint);
    harness.ack('s1', 2).append('c');
    runUntil(150_000, null);
    assert.equal(warnings(), 2, 'a fully unresponsive node does not trigger the warning');
  });

  it('does not time out because of a pause of the master, unless the pauses repeat', () => {
    const late = 10_000 + PAUSE_MS + 1;
    const waiting = () => single().append('a').skip();
    const harness = waiting().tick(late).did();
    harness.wakesAt(late + 10_000).ack('s1', 1);
    harness.expectPeer('s1', { failures: 0 }).append('b').skip();
    harness.tick(late + 10_000).did('abort s1');
    const early = late - 1;
    const again = 2 * late;
    waiting().tick(early).did('abort s1');
    waiting().tick(late).tick(again).did('abort s1');
  });
});

describe('Master: a secondary that lost entries', () => {
  const restarted = { bootId: 'restarted' };
  /** s1 and s2 have seq 1. s1 also has seq 2, for which alice waits at w=3. */
  const withTwoEntries = () => {
    const harness = withHeartbeats().append('a').ack('s1', 1).ack('s2', 1);
    return harness.append('b', { w: 3, as: 'alice' }).ack('s1', 2).skip();
  };

  it('is detected by a heartbeat with a new bootId, and is resent everything immediately', () => {
    const harness = withTwoEntries().tick(1000).skip().beat('s1', 0, restarted);
    harness.did('abort s1', 'open s1#2', 'send s1 1..2').expectPeer('s1', { failures: 0 });
    assert.deepEqual(harness.events(), ['secondary-restarted', 'catching-up']);
    assert.deepEqual(harness.logEvents.at(-1)?.fields, { secondary: 's1', from: 1, to: 2 });
    // s1 does not count toward w until it has the entries again.
    harness
      .ackedBy(1, 'master', 's2')
      .ack('s2', 2)
      .did()
      .ack('s1', 2, restarted)
      .did('alice acked');
  });

  it('is retried immediately after a restart, even during a backoff', () => {
    const harness = withTwoEntries()
      .append('c')
      .at(1000)
      .fail('s1')
      .tick(1000)
      .skip()
      .beat('s1', 1, restarted);
    harness.did('open s1#2', 'send s1 2..3').expectPeer('s1', { failures: 1, lastSeenMsAgo: 0 });
  });

  it('is detected by an ack with a new bootId, which aborts the frames in flight', () => {
    const harness = withTwoEntries().append('c').skip().ack('s1', 0, restarted).did('abort s1');
    assert.deepEqual(harness.events(), ['secondary-restarted', 'replication-failed']);
    harness
      .expectPeer('s1', { length: 0 })
      .tick(25)
      .did('heartbeat s1', 'open s1#2', 'send s1 1..3');
  });

  it('without a restart is detected by a heartbeat with a lower length', () => {
    const harness = withTwoEntries().tick(1000).skip().beat('s1', 1);
    harness.did('abort s1', 'open s1#2', 'send s1 2..2');
    assert.deepEqual(harness.events(), []);
  });
});

describe('Master: one node under two names', () => {
  const same = { bootId: 'same' };
  const lastError = 'it is the same node as s1';
  /** A master that has had no response yet and has just sent its next heartbeats. */
  const noContact = () =>
    new MasterHarness({ quorumAppend: false, heartbeatMs: 1000 }).noneUp().tick(1000);

  it('is detected, as is a node that responds at the address of another', () => {
    const harness = noContact();
    const responses: [name: string, nodeId: string, bootId: string, isItself: boolean][] = [
      ['s1', 'secondary-8081', 'one', true],
      ['s2', 'secondary-8081', 'one', false],
      ['s2', 's1', 'two', false],
      ['s2', 'master', 'two', false],
      ['s2', 's2', 'two', true],
    ];
    for (const [name, nodeId, bootId, isItself] of responses) {
      assert.equal(harness.tryBeat(name, 0, { nodeId, bootId }), isItself, nodeId);
      // The addresses may just be swapped.
      if (nodeId === 's1') harness.expectPeer('s2', { status: 'Healthy' });
      harness.tick(harness.now + 1000);
    }
  });

  it('is detected from an ack alone, without a heartbeat response under the second name', () => {
    const harness = noContact().beat('s1', 0, same).beat('s2', 0).append('a').ack('s2', 1, same);
    harness.expectPeer('s2', { lastError }).ackedBy(1, 'master');
  });

  it('is distinguished by nodeId from another node with the same bootId', () => {
    const harness = noContact().beat('s1', 0, same).beat('s2', 0, same);
    harness.append('a', { as: 'alice', w: 3 }).skip();
    harness.ack('s1', 1, same).ack('s2', 1, same).did('alice acked');
  });

  it('counts once even if it restarted after responding under the second name', () => {
    const [before, since] = ['one', 'two'].map((bootId) => ({ nodeId: 's1', bootId }));
    const harness = noContact().beat('s2', 0, before).append('a').ack('s2', 1, before);
    harness.ackedBy(1, 'master', 's2').tick(2000).beat('s1', 1, since).ack('s1', 1, since);
    harness.ackedBy(1, 'master', 's1');
  });

  it('loses the acks of the second name once a heartbeat reveals the alias', () => {
    const harness = withHeartbeats()
      .append('a')
      .ack('s2', 1)
      .ackedBy(1, 'master', 's2')
      .tick(1000)
      .skip();
    harness.beat('s2', 0, { nodeId: 's1', bootId: 's1/1' }).did('abort s2').ackedBy(1, 'master');
    assert.equal(harness.await(1, 2), 'seq 1 waits');
    harness.expectPeer('s2', { status: 'Suspected' });
  });
});

describe('Master: heartbeats', () => {
  it('mark a secondary Suspected after 1 miss, Unhealthy after 3, and Healthy after 1 response', () => {
    const harness = singleWithHeartbeats();
    const statuses = [{}, {}, {}, {}, { s1: 0 }].map(
      (beats) => harness.round(harness.now + 1000, beats).health('s1').status,
    );
    assert.deepEqual(statuses, ['Suspected', 'Suspected', 'Unhealthy', 'Unhealthy', 'Healthy']);
    const changes = harness.logEvents.map(({ level, fields: { from, to, cluster } }) =>
      [level, from, to, cluster].join(' '),
    );
    assert.deepEqual(changes, [
      'warn Healthy Suspected degraded',
      'warn Suspected Unhealthy read-only',
      'info Unhealthy Healthy ok',
    ]);
  });

  const mismatch = 'log-mismatch: the node has a different log';
  const invalid: [what: string, response: Parameters<MasterHarness['beat']>, error: string][] = [
    ['a different log', ['s1', 1, { logId: 'M' }], mismatch],
    ['a different, empty log', ['s1', 0, { logId: 'M', epoch: 1 }], mismatch],
    ['no log, but messages', ['s1', 1, { logId: null }], mismatch],
    ['no log, but an epoch', ['s1', 0, { epoch: 1 }], mismatch],
    ['no log and no epoch, but messages', ['s1', 1, { logId: null, epoch: 0 }], mismatch],
    [
      "a length beyond the master's log",
      ['s1', 9],
      'the node reports 9 messages, but the master has only 1',
    ],
  ];
  for (const [what, response, lastError] of invalid) {
    it(`that report ${what} count as misses`, () => {
      const harness = singleWithHeartbeats().append('a').tick(1000);
      harness.beat(...response).expectPeer('s1', { status: 'Suspected', length: 0, lastError });
    });
  }

  it('ignore unsolicited responses and misses', () => {
    const harness = single().append('a').skip().beat('s1', 1).miss('s1').did();
    harness.expectPeer('s1', { status: 'Healthy', length: 0, lastError: null });
  });

  it('missed during a pause of the master are not counted, and are resent immediately', () => {
    const harness = singleWithHeartbeats();
    for (const sentAt of [1000, 10_000]) {
      const noticedAt = sentAt + 1000 + PAUSE_MS + 1;
      harness.tick(sentAt).at(noticedAt).miss('s1').wakesAt(noticedAt);
      // After a response, the next pause is excused again.
      harness.expectPeer('s1', { status: 'Healthy' }).tick(noticedAt).beat('s1', 0);
    }
  });

  it('do not reset the backoff of a secondary that stayed Healthy', () => {
    const harness = single().append('a').fail('s1').tick(1).skip().beat('s1', 0).did();
    harness.expectPeer('s1', { failures: 1, nextAttemptInMs: 24, lastError: 'reset' });
  });

  it('reset the backoff of a secondary that was Suspected', () => {
    const harness = singleWithHeartbeats().append('a').round(1000, {}).tick(2000).fail('s1');
    harness.expectPeer('s1', { status: 'Suspected' }).skip();
    harness.beat('s1', 0).did('open s1#2', 'send s1 1..1');
  });

  /** All secondaries miss three heartbeats in a row. */
  const makeUnhealthy = (harness: MasterHarness) => {
    for (const now of [1000, 2000, 3000]) harness.round(now, {});
    return harness.expectPeer('s1', { status: 'Unhealthy' }).skip();
  };

  it('restart a stream that has had no ack, when a response follows a miss', () => {
    const harness = singleWithHeartbeats().append('a').round(1000, {}).skip();
    harness.round(2000, { s1: 0 }).did('heartbeat s1', 'abort s1', 'open s1#2', 'send s1 1..1');
  });

  it('do not restart a stream that has had an ack or has nothing in flight', () => {
    const acked = () => singleWithHeartbeats().append('a').ack('s1', 1);
    acked().append('b').round(1000, {}).skip().round(2000, { s1: 1 }).did('heartbeat s1');
    makeUnhealthy(acked()).round(4000, { s1: 1 }).did('heartbeat s1');
  });
});

describe('Master: shutdown', () => {
  it('keeps replicating for waiting clients, and ends their waits after the grace period', () => {
    const harness = new MasterHarness().allUp().append('a', { w: 2, as: 'alice' });
    harness.append('b', { w: 3, as: 'bob' }).skip().at(100);
    harness.master.stop(100, 5000);
    harness.master.stop(500, 5000); // A second stop does not extend the grace period.
    harness.ack('s1', 1).did('alice acked', 'send s1 2..2');
    harness.round(100, { s1: 1, s2: 0 }).skip().wakesAt(5100).tick(5099).did();
    harness.tick(5100).did('bob stopping');
    assert.equal(harness.master.waiting, 0);
  });

  /** A master that is stopped while the second of two messages lingers. */
  const stopping = () => {
    const harness = new MasterHarness({ linger: LINGER })
      .allUp()
      .append('a')
      .ack('s1', 1)
      .ack('s2', 1);
    harness.append('b').skip();
    assert.equal(harness.master.isDrained, false);
    harness.master.stop(0, 5000);
    harness.did('send s1 2..2', 'send s2 2..2');
    return harness.round(0, { s1: 1, s2: 1 }).skip().wakesAt(FLUSH_ON_STOP_MS_MAX);
  };

  it('flushes lingering entries for a limited time, and does not wait for failed secondaries', () => {
    assert.equal(stopping().tick(FLUSH_ON_STOP_MS_MAX).master.isDrained, true);
    assert.equal(stopping().ack('s1', 2).fail('s2').master.isDrained, true);
  });

  /** An idle master that is stopped while a heartbeat to each secondary is in flight. */
  const releasing = () => {
    const harness = new MasterHarness({ heartbeatMs: 5000 }).allUp().tick(5000).skip();
    assert.equal(harness.requests.get('s1')?.isStopping, undefined);
    harness.master.stop(5000, 5000);
    return harness.beat('s1', 0).beat('s2', 0).tick(5000).did('heartbeat s1', 'heartbeat s2');
  };

  it('releases its secondaries with an immediate heartbeat, and waits for their responses', () => {
    const harness = releasing();
    assert.equal(harness.requests.get('s1')?.isStopping, true);
    assert.equal(harness.beat('s1', 0).master.isDrained, false);
    assert.equal(harness.beat('s2', 0).master.isDrained, true);
  });

  it('waits for the release only for a limited time, and not for a secondary that is down', () => {
    assert.equal(releasing().tick(5000 + FLUSH_ON_STOP_MS_MAX).master.isDrained, true);
    assert.equal(releasing().beat('s1', 0).miss('s2').master.isDrained, true);
  });
});

describe('Master: health', () => {
  it('reports the age of the oldest wait', () => {
    const harness = new MasterHarness().allUp();
    assert.equal(harness.master.oldestWaitMs(100), 0);
    harness.at(10).append(['a'], { w: 3 }).at(20).append(['b'], { w: 2 });
    assert.equal(harness.master.oldestWaitMs(100), 90);
    harness.ack('s1', 2).ack('s2', 2);
    assert.equal(harness.master.oldestWaitMs(100), 0);
  });

  it('reports the state of each secondary, and never a negative time to the next attempt', () => {
    const harness = new MasterHarness()
      .allUp()
      .append(['a', 'b', 'c'])
      .at(40)
      .ack('s1', 2)
      .fail('s2')
      .at(50);
    const common = { status: 'Healthy', complete: false, held: null } as const;
    const s1: SecondaryHealth = {
      ...{ id: 's1', url: 'http://s1:1', ...common, length: 2, sent: 3, lag: 1 },
      ...{ lastSeenMsAgo: 10, failures: 0, nextAttemptInMs: null, lastError: null },
    };
    const s2: SecondaryHealth = {
      ...{ id: 's2', url: 'http://s2:1', ...common, length: 0, sent: 0, lag: 3 },
      ...{ lastSeenMsAgo: 50, failures: 1, nextAttemptInMs: 15, lastError: 'reset' },
      ...{ failedDeliveries: 1, lastFailure: { error: 'reset', from: 1, to: 3, backoffMs: 25 } },
    };
    assert.deepEqual(harness.master.secondaries(50), [s1, s2]);
    harness.at(1000).expectPeer('s2', { nextAttemptInMs: 0 });
  });

  it('counts no failed delivery when an idle stream breaks', () => {
    const harness = new MasterHarness().allUp().append('a').ack('s1', 1).fail('s1');
    const [{ failures, failedDeliveries, lastFailure } = assert.fail()] =
      harness.master.secondaries(0);
    assert.deepEqual([failures, failedDeliveries, lastFailure], [1, undefined, undefined]);
  });

  it('reports how many duplicates a secondary had dropped at its last heartbeat', () => {
    const harness = withHeartbeats().append('a');
    harness.tick(1000).beat('s1', 1, { duplicates: 2 }).expectPeer('s1', { duplicates: 2 });
  });

  it('reports a secondary that follows another live master, and counts its heartbeat as missed', () => {
    const harness = withHeartbeats().append('a');
    harness.tick(1000).beat('s1', 1, { master: { id: 'other', epoch: 1 } });
    const lastError =
      's1 follows a live master: other; check that SECONDARIES lists no node of another cluster';
    harness.expectPeer('s1', { status: 'Suspected', length: 0, lastError });
  });

  it('reports how many messages a secondary had buffered at its last heartbeat', () => {
    const harness = withHeartbeats().append('a');
    harness.tick(1000).beat('s1', 0, { held: 1 }).expectPeer('s1', { held: 1 });
    harness.tick(2000).beat('s1', 1).expectPeer('s1', { held: null });
    harness.tick(3000).beat('s1', 1, { held: 2 }).expectPeer('s1', { held: 2 });
    harness.tick(4000).miss('s1').expectPeer('s1', { held: null });
  });
});
