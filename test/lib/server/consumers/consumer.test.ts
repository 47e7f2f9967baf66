/** One consumer on the master: deliveries, order per key, timeouts, dead letters and limits. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  ConsumerHarness,
  consumerOf,
  repeat,
  seqsOf,
} from '../../../../harness/server/consumers/consumer-harness.ts';
import {
  BACKLOG_MAX,
  DEAD_MAX,
  ERROR_LENGTH_MAX,
  IN_FLIGHT_MAX,
  NACK_DELAY_MS_MAX,
  OPEN_GUARANTEED,
  OPEN_MAX,
  RETRY_MAX_MS,
  TABLE_ERRORS_LENGTH_MAX,
  TABLE_OPEN_MAX,
} from '../../../../src/lib/protocol/consumers/limits.ts';
import {
  MeteredLog,
  Paused,
  WORK_MAX,
} from '../../../../src/lib/server/consumers/search/metered-log.ts';

const BY_KEY = { orderBy: 'k:' };

function nackAll(harness: ConsumerHarness, error = ''): void {
  harness.settle({ nack: harness.pull().map((id) => ({ id, error, retryMs: null })) });
}

describe('a consumer', () => {
  it('delivers each committed message once, and no uncommitted message', () => {
    const harness = consumerOf(3).write(['']);
    assert.deepEqual(seqsOf(harness.pull(2)), [1, 2]);
    harness.delivers(3).delivers().has({ backlog: 0, inFlight: 3 });
    harness.replica.commit(4);
    harness.delivers(4).ack(1, 2, 3, 4).tick(60_000).delivers();
    assert.equal(harness.consumer.state.open.size, 0);
  });

  it('delivers only the matches of its filter', () => {
    const harness = consumerOf(['a', 'a,b', '', 'c', 'b'], { tags: [['a', 'b'], ['c']] });
    harness.has({ backlog: 2 }).delivers(2, 4).append(['b', 'a']).delivers();
    assert.equal(harness.consumer.state.next, 8);
    assert.deepEqual(harness.consumer.matches.filter?.alternatives, [['a', 'b'], ['c']]);
  });

  it('begins at a seq, at a future seq, or after the end of the log', () => {
    consumerOf(3, { from: 2 }).delivers(2, 3);
    consumerOf(3, { from: 5 }).delivers().takeOver().append(2).delivers(5);
    consumerOf(3, { from: 'end' }).delivers().append(1).delivers(4);
  });

  it('has at most maxInFlight deliveries, and wakes a pull when one ends', () => {
    const harness = consumerOf(4, { maxInFlight: 2 });
    assert.equal(harness.consumer.isBlocked, false);
    harness.delivers(1, 2);
    assert.equal(harness.consumer.isBlocked, true);
    assert.ok(!harness.wakes(() => harness.settle({ extend: [harness.id(1)] })));
    assert.ok(harness.wakes(() => harness.ack(2)));
    harness.delivers(3);
  });

  it('delivers a released message at once, without counting an attempt', () => {
    const harness = consumerOf(1).delivers(1);
    const first = harness.id(1);
    assert.ok(harness.wakes(() => harness.settle({ release: [first] })));
    assert.equal(harness.delivers(1).id(1).attempt, 1);
    assert.deepEqual(harness.settle({ release: [first] }), [1], 'the first id is stale');
    harness.delivers();
  });
});

describe('a consumer with orderBy', () => {
  it('has one message per key in flight, and any number without a key', () => {
    const harness = consumerOf(['k:a', 'k:a', 'k:b', '', 'x', 'k:a', 'k:b'], BY_KEY);
    harness.delivers(1, 3, 4, 5).has({ backlog: 3, inFlight: 4 });
    harness.ack(3, 4).delivers(7).ack(1).delivers(2).ack(2).delivers(6).ack(6).delivers();
    harness.append(['k:a', 'k:b']).delivers(8);
  });

  it('takes the first tag with the prefix as the key', () => {
    const harness = consumerOf(['k:a', 'k:b,k:a', 'k:a,k:b'], BY_KEY);
    harness.delivers(1, 2).ack(2).delivers().ack(1).delivers(3);
  });

  it('passes over messages of the key that its filter excludes', () => {
    const harness = consumerOf(['k:a,x', 'k:a', 'k:a,x'], { ...BY_KEY, tags: [['x']] });
    harness.delivers(1).has({ backlog: 1 }).ack(1).delivers(3);
  });

  it('blocks only the key of a dead letter, until that is acknowledged', () => {
    const harness = consumerOf(['k:a', 'k:a', 'k:b', 'k:b'], { ...BY_KEY, maxAttempts: 1 });
    harness.delivers(1, 3).nack(1).ack(3).delivers(4);
    const dead = { ...harness.id(1), serial: harness.id(1).serial + 1 };
    assert.deepEqual(harness.settle({ ack: [dead] }), []);
    harness.delivers(2).has({ dead: 0 });
  });

  it('keeps one open message for a stuck key, and passes over the rest in bounded steps', () => {
    const harness = consumerOf([...repeat(2 * WORK_MAX, 'k:a'), 'k:b'], BY_KEY);
    const { log, committed } = harness.replica;
    assert.throws(
      () => harness.consumer.take(committed, 0, 0, new MeteredLog(log), () => true),
      Paused,
    );
    assert.ok(harness.consumer.state.next <= WORK_MAX);
    harness.delivers(2 * WORK_MAX + 1).has({ backlog: 2 * WORK_MAX - 1 });
    assert.equal(harness.consumer.state.open.size, 2);
  });

  it('keeps the order after a failover', () => {
    const harness = consumerOf(['k:a', '', 'k:a', 'k:b'], BY_KEY).delivers(1, 2, 4);
    harness.takeOver().append(['k:b']).delivers().ack(1, 4).delivers(3, 5);
  });
});

describe('the ack timeout', () => {
  it('redelivers a message, and wakes a pull', () => {
    const harness = consumerOf(1, { ackTimeoutMs: 100 }).delivers(1);
    assert.equal(harness.coordinator.nextAt, 100);
    harness.tick(99).delivers();
    assert.ok(harness.wakes(() => harness.tick(100)));
    assert.equal(harness.coordinator.nextAt, Number.POSITIVE_INFINITY);
    assert.equal(harness.delivers(1).id(1).attempt, 2);
  });

  it('restarts with an extension', () => {
    const harness = consumerOf(2, { ackTimeoutMs: 100 }).delivers(1, 2).tick(60);
    assert.deepEqual(harness.settle({ extend: [harness.id(1)] }), []);
    assert.equal(harness.tick(100).coordinator.nextAt, 160);
    harness.delivers(2).tick(160).delivers(1);
  });

  it('restarts at a new master', () => {
    const harness = consumerOf(1, { ackTimeoutMs: 100 }).delivers(1).tick(90).takeOver();
    harness.tick(189).delivers().tick(190).delivers(1);
  });

  it('restarts when the setting changes, but not when another limit does', () => {
    const harness = consumerOf(1).delivers(1).tick(50).put({ ackTimeoutMs: 100 });
    harness.tick(149).put({ ackTimeoutMs: 100, maxAttempts: 9 }).delivers().tick(150).delivers(1);
  });

  it('leaves a late ack valid, but not a late nack, extension or release', () => {
    const harness = consumerOf(1, { ackTimeoutMs: 100 }).delivers(1);
    const id = harness.id(1);
    const late = { nack: [{ id, error: '', retryMs: 0 }], extend: [id], release: [id] };
    assert.deepEqual(harness.tick(100).settle(late), [1, 1, 1]);
    assert.deepEqual(harness.delivers(1).settle(late), [1, 1, 1]);
    assert.deepEqual(harness.delivers().settle({ ack: [id] }), [1]);
    assert.deepEqual(harness.tick(1000).delivers().settle(late), [1, 1, 1]);
  });

  it('counts a late ack before the redelivery, and ignores a repeated ack', () => {
    const harness = consumerOf(1, { ackTimeoutMs: 100 }).delivers(1).tick(100);
    assert.deepEqual(harness.settle({ ack: [harness.id(1)] }), [1]);
    harness.ack(1).delivers();
  });

  it('makes a dead letter after the last attempt, which a late ack discards', () => {
    const harness = consumerOf(1, { ackTimeoutMs: 100, maxAttempts: 1 }).delivers(1).tick(100);
    assert.equal(harness.consumer.state.open.get(1)?.error, 'the ack timeout has passed');
    assert.deepEqual(harness.delivers().settle({ ack: [harness.id(1)] }), [1]);
    harness.has({ dead: 0, backlog: 0 });
  });
});

describe('a retry of a dead letter', () => {
  const ONCE = { maxAttempts: 1, ackTimeoutMs: 100 };
  const findListedId = (harness: ConsumerHarness) => ({
    ...harness.id(1),
    serial: harness.listPending()[0]?.serial as number,
  });
  const later: Record<string, (harness: ConsumerHarness) => unknown> = {
    'is ready': () => {},
    'is in flight': (harness) => harness.delivers(1),
    'is dead again': (harness) => harness.delivers(1).nack(1),
    'has a new master': (harness) => harness.takeOver(),
  };

  for (const settings of [ONCE, { ...ONCE, ...BY_KEY }]) {
    for (const [state, advance] of Object.entries(later)) {
      it(`makes its earlier ids finish nothing while it ${state}: ${Object.keys(settings)}`, () => {
        const harness = consumerOf(['k:a'], settings).delivers(1).nack(1);
        const ack = [harness.id(1), findListedId(harness)];
        advance(harness.retries({}, 1));
        assert.deepEqual(harness.settle({ ack }), [1, 1]);
        assert.equal(harness.listPending().length, 1);
        harness.settle({ ack: [findListedId(harness)] });
        assert.deepEqual(harness.listPending(), []);
      });
    }
  }

  it('revives no id when it alternates with replays of the key', () => {
    const harness = consumerOf(['k:a'], { ...ONCE, ...BY_KEY });
    const ack = [];
    for (let step = 0; step < 30; step += 1) {
      ack.push(findListedId(harness.delivers(1).nack(1)));
      if (step % 3 === 0) harness.replay({ from: 1, key: 'k:a' });
      else harness.retries({}, 1);
      harness.settle({ ack });
    }
    harness.delivers(1);
  });

  it('overrides a discard that waits for its turn, and can time out afterwards', () => {
    const harness = consumerOf(['k:a'], { ...ONCE, ...BY_KEY })
      .delivers(1)
      .nack(1);
    const { consumer } = harness;
    const ack = [findListedId(harness)];
    const discard = consumer.settle({ ack, nack: [], extend: [], release: [] }, 0, harness.time);
    harness.retries({}, 1).run((log) => consumer.applyAcks(discard, 1, log));
    assert.deepEqual(discard.ignored, ack);
    harness.delivers(1).tick(100).has({ dead: 1 });
  });
});

describe('a nack', () => {
  it('delays the message by 1 s, doubling, until it is a dead letter', () => {
    const harness = consumerOf(1).delivers(1);
    for (const delayMs of [1000, 2000, 4000, 8000]) {
      const dueAt = harness.nack(1).now + delayMs;
      assert.ok(!harness.wakes(() => harness.tick(dueAt - 1)));
      assert.ok(harness.wakes(() => harness.tick(dueAt)));
      harness.delivers(1);
    }
    harness.nack(1, 0, 'last').tick(1e9).delivers().has({ dead: 1, backlog: 0, inFlight: 0 });
    assert.equal(harness.takeOver().delivers().consumer.state.open.get(1)?.error, 'last');
  });

  it('delays by at most an hour', () => {
    const harness = consumerOf(1, { maxAttempts: 100 }).delivers(1);
    for (let attempt = 1; attempt < 20; attempt += 1) harness.nack(1, 0).delivers(1);
    harness
      .nack(1)
      .tick(RETRY_MAX_MS - 1)
      .delivers()
      .tick(RETRY_MAX_MS)
      .delivers(1);
  });

  it('can set its own delay', () => {
    const harness = consumerOf(3).delivers(1, 2, 3).nack(1, 500).nack(2, 0).nack(3, 200);
    harness.delivers(2).tick(200).delivers(3).tick(499).delivers().tick(500).delivers(1);
  });

  it('keeps its due time at a new master, whose monotonic clock differs', () => {
    const harness = consumerOf(2).delivers(1, 2).nack(1, 3_600_000).nack(2, 8000).tick(3000);
    harness.replica.table.replace(structuredClone(harness.replica.table.snapshot()));
    harness.wallOffset += 3000 - 50_000;
    harness.now = 50_000;
    harness.takeOver().delivers().tick(54_999).delivers().tick(55_000).delivers(2).ack(2);
    harness.tick(3_646_999).delivers().tick(3_647_000).delivers(1);
  });

  it('is due at once at a new master if its time has passed, and within a day at any skew', () => {
    const harness = consumerOf(1).delivers(1).nack(1, 8000);
    harness.wallOffset += 8000;
    harness.takeOver().delivers(1).nack(1, 8000);
    harness.wallOffset -= 10 * NACK_DELAY_MS_MAX;
    harness.takeOver().delivers().tick(NACK_DELAY_MS_MAX).delivers(1);
  });

  it('is followed by the usual delay if an older version has stored it', () => {
    const harness = consumerOf(1).delivers(1).nack(1, 5).takeOverOldTable();
    harness.tick(999).delivers().tick(1000).delivers(1);
  });
});

describe('a message whose attempt has timed out', () => {
  const pullAll = (harness: ConsumerHarness) => {
    const pulls: string[] = [];
    for (let taken = harness.pull(); taken.length > 0; taken = harness.pull())
      pulls.push(taken.map(({ seq, timedOut }) => `${seq}${timedOut ? '!' : ''}`).join());
    return pulls;
  };

  it('is delivered alone, also after a release, between the other messages', () => {
    const harness = consumerOf(3).delivers(1, 2, 3).nack(1, 0).tick(30_000).append(2);
    assert.deepEqual(pullAll(harness), ['1', '2!', '3!', '4,5']);
    harness.settle({ release: [2, 4, 5].map((seq) => harness.id(seq)) });
    assert.deepEqual(pullAll(harness), ['2!', '4,5']);
  });

  it('is delivered with others again after a nack, and as a retried dead letter', () => {
    const harness = consumerOf(2, { maxAttempts: 3 }).delivers(1, 2).tick(30_000).delivers(1, 2);
    assert.deepEqual(pullAll(harness.nack(1, 0).nack(2, 0)), ['1,2']);
    harness.tick(60_000).retries({}, 2);
    assert.deepEqual(pullAll(harness), ['1,2']);
  });

  it('is delivered alone by a new master', () => {
    assert.deepEqual(pullAll(consumerOf(2).delivers(1, 2).tick(30_000).takeOver()), ['1!', '2!']);
  });
});

describe('an ack after a crash has lost the record of its delivery', () => {
  /** Runs `deliver`, and then starts a master with the table from before. */
  const crashAfter = (harness: ConsumerHarness, deliver: () => unknown) => {
    const saved = structuredClone(harness.replica.table.snapshot());
    deliver();
    harness.replica.table.replace(saved);
    return harness.takeOver();
  };

  it('counts, and is reported as expired', () => {
    for (const settings of [{}, { tags: [['x']] }, { orderBy: 'k:' }]) {
      const harness = consumerOf(['k:1,x', 'k:2,x', 'k:3,x'], settings);
      crashAfter(harness, () => harness.delivers(1, 2, 3));
      assert.deepEqual(harness.settle({ ack: [harness.id(2)] }), [2]);
      harness.delivers(1, 3).has({ backlog: 0, inFlight: 2 });
    }
  });

  it('is reported as expired, and does not count, while an earlier message of its key is open', () => {
    for (const isPassed of [false, true]) {
      const harness = consumerOf(['k:1', 'k:1'], { orderBy: 'k:' });
      crashAfter(harness, () => harness.delivers(1).ack(1).delivers(2));
      if (isPassed) harness.delivers(1);
      assert.deepEqual(harness.settle({ ack: [harness.id(2)] }), [2]);
      if (!isPassed) harness.delivers(1);
      harness.ack(1).delivers(2).ack(1);
    }
  });

  it('is applied even if each turn has work for only one read', () => {
    const harness = consumerOf(['k:1,x', 'k:2,x'], { tags: [['x']], orderBy: 'k:' });
    crashAfter(harness, () => harness.delivers(1, 2));
    let turns = 0;
    harness.turnWork = 1;
    harness.onTurn = () => assert.ok(++turns < 100);
    assert.deepEqual(harness.settle({ ack: [harness.id(2)] }), [2]);
    harness.delivers(1);
  });

  it('opens no uncommitted message', () => {
    const harness = consumerOf(1).delivers(1).write(['']);
    assert.deepEqual(harness.settle({ ack: [{ ...harness.id(1), seq: 2 }] }), [2]);
    harness.delivers();
  });
});

describe('dead letters', () => {
  it('are retried by seq or all at once, with new attempts and new ids', () => {
    const harness = consumerOf(4, { maxAttempts: 1 }).delivers(1, 2, 3, 4).nack(1).nack(2).nack(3);
    const { consumer } = harness;
    const old = harness.id(2);
    assert.ok(harness.wakes(() => assert.equal(consumer.retry([2, 2, 4, 9], 0), 1)));
    assert.equal(harness.delivers(2).id(2).attempt, 1);
    assert.deepEqual(harness.settle({ extend: [old] }), [2]);
    harness.retries({}, 2);
    assert.equal(consumer.state.open.get(1)?.error, '');
    harness.delivers(1, 3);
  });

  it('stop the consumer at their limit, until one is retried', () => {
    const harness = consumerOf(DEAD_MAX + 1, { maxAttempts: 1, maxInFlight: DEAD_MAX });
    nackAll(harness);
    assert.equal(harness.takeOver().consumer.isStopped, true);
    harness.delivers().has({ dead: DEAD_MAX, backlog: 1 }).consumer.retry([7], 0);
    harness.delivers(7, DEAD_MAX + 1);
  });

  it('keep the start of a long error, as valid Unicode', () => {
    const start = 'x'.repeat(ERROR_LENGTH_MAX - 1);
    const harness = consumerOf(1, { maxAttempts: 1 }).delivers(1).nack(1, null, `${start}😀`);
    assert.equal(harness.consumer.state.open.get(1)?.error, `${start}\ufffd`);
  });

  it('share a limit on error text, which a retry or a deletion frees', () => {
    const kept = TABLE_ERRORS_LENGTH_MAX / ERROR_LENGTH_MAX;
    const settings = { maxAttempts: 1, maxInFlight: IN_FLIGHT_MAX };
    const harness = consumerOf(kept + 1, settings);
    const error = 'x'.repeat(ERROR_LENGTH_MAX);
    const errorAt = (seq: number) => harness.consumer.state.open.get(seq)?.error ?? '';
    nackAll(harness, error);
    assert.equal(errorAt(kept), error);
    assert.match(errorAt(kept + 1), /^\(not kept/);
    harness.takeOver().consumer.retry([1, kept + 1], 0);
    nackAll(harness, error);
    assert.equal(errorAt(1), error);
    assert.match(errorAt(kept + 1), /^\(not kept/);
    harness.coordinator.delete(harness.consumer);
    nackAll(harness.put(settings), error);
    assert.equal(errorAt(kept), error);
  });
});

describe('open messages', () => {
  it('are limited for one consumer', () => {
    const harness = consumerOf(OPEN_MAX + 1, { maxInFlight: IN_FLIGHT_MAX });
    for (let open = 0; open < OPEN_MAX; open += IN_FLIGHT_MAX) nackAll(harness);
    assert.equal(harness.delivers().consumer.isBlocked, true);
    harness.settle({ ack: [harness.id(1)] });
    harness.delivers(OPEN_MAX + 1);
  });

  it('are limited for all consumers, except for a guaranteed share', () => {
    const harness = consumerOf(OPEN_GUARANTEED + 2, { maxInFlight: IN_FLIGHT_MAX });
    harness.coordinator.addOpen(TABLE_OPEN_MAX);
    assert.equal(harness.pull().length, OPEN_GUARANTEED);
    harness.coordinator.addOpen(-OPEN_GUARANTEED - 1);
    harness.delivers(OPEN_GUARANTEED + 1);
  });
});

describe('the counts of a consumer', () => {
  it('include the time of the oldest unfinished message', () => {
    for (const tags of [null, [['x']]]) {
      const harness = new ConsumerHarness().put({ tags }).has({ oldestTime: 0 });
      harness.tick(10).append(['x']).tick(20).append(['x']).has({ oldestTime: 1_000_010 });
      harness.pull(1);
      harness.has({ oldestTime: 1_000_010 }).ack(1).has({ oldestTime: 1_000_020 });
      harness.delivers(2).ack(2).has({ oldestTime: 0 });
    }
  });

  it('cap the backlog', () => {
    const harness = consumerOf(['k:a', 'k:a'], BY_KEY).delivers(1);
    harness.append(repeat(BACKLOG_MAX + 5000, 'x')).has({ backlog: BACKLOG_MAX });
    harness.coordinator.delete(harness.consumer);
    harness.put({ tags: [['x']] }).has({ backlog: BACKLOG_MAX });
  });

  it('work on a node whose log is behind the table, or trimmed beyond it', () => {
    const settings = { ...BY_KEY, tags: [['k:a'], ['k:b']] };
    const master = consumerOf(['k:a', 'k:a', 'k:b'], settings).delivers(1, 3);
    const { state } = master.takeOverOldTable().consumer;
    const trimmed = new ConsumerHarness().append(['k:a', 'k:a', 'k:b', '']);
    trimmed.trim(5);
    const expected = { backlog: 0, inFlight: 2, dead: 0, skipped: 0, oldestTime: 0 };
    for (const node of [new ConsumerHarness(), trimmed])
      assert.deepEqual(node.countsOfCopy(state), expected);
  });
});
