import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CachingColdLog } from '../../../../../harness/server/consumers/caching-cold-log.ts';
import {
  ConsumerHarness,
  consumerOf,
} from '../../../../../harness/server/consumers/consumer-harness.ts';
import {
  ERROR_LENGTH_MAX,
  IN_FLIGHT_MAX,
  TABLE_ERRORS_LENGTH_MAX,
} from '../../../../../src/lib/protocol/consumers/limits.ts';

/** The seqs 1 to 5 are snoozed, retrying, dead, in flight and ready. Two messages wait for the dead letter. */
function createBusy(): ConsumerHarness {
  const harness = new ConsumerHarness(new CachingColdLog(4, 2, 1));
  for (const tags of ['k:a,x', 'k:b', 'k:c,x', 'k:d', 'k:e,k:c', 'k:c', 'k:c,x'])
    harness.append([tags]);
  harness.turnWork = 1;
  harness.put({ orderBy: 'k:', maxAttempts: 2 }).delivers(1, 2, 3, 4, 5);
  harness.snooze(1, 9000).nack(2, 5000, 'busy').nack(3, 0).delivers(3).nack(3, 0, 'gone');
  harness.settle({ release: [harness.id(5)] });
  return harness;
}

describe('the list of pending messages', () => {
  it('has the state, the due time and the error of each', () => {
    const harness = createBusy();
    assert.deepEqual(
      harness
        .takeOver()
        .listPending()
        .map(({ serial: _, ...fields }) => fields),
      [
        { seq: 1, state: 'snoozed', attempt: 0, dueAt: harness.time + 9000 },
        { seq: 2, state: 'retrying', attempt: 1, dueAt: harness.time + 5000, error: 'busy' },
        { seq: 3, state: 'dead', attempt: 2, error: 'gone' },
        { seq: 4, state: 'in-flight', attempt: 1 },
        { seq: 5, state: 'ready', attempt: 0 },
      ],
    );
    assert.equal(harness.tick(9000).listPending('state=ready').length, 3);
    assert.equal(harness.takeOverOldTable().listPending('state=retrying').length, 2);
  });

  const selections = {
    'from=2&limit=2': [2, 3],
    'state=dead': [3],
    'state=blocked': [],
    'tags=x': [1, 3],
    'tags=x&tags=k:b&limit=2': [1, 2],
    'key=k:c': [3, 6, 7],
    'key=k:c&limit=2': [3, 6],
    'key=k:c&from=7': [7],
    'key=k:c&tags=x': [3, 7],
    'key=k:c&state=dead': [3],
    'key=k:c&state=blocked': [6, 7],
    'key=k:z': [],
  };
  for (const [query, seqs] of Object.entries(selections)) {
    it(`selects ${query}`, () => {
      assert.deepEqual(
        createBusy()
          .listPending(query)
          .map(({ seq }) => seq),
        seqs,
      );
    });
  }

  it('has ids that discard delayed and dead messages without expiring', () => {
    const harness = createBusy();
    const ack = harness
      .listPending('limit=3')
      .map(({ seq, serial = 0 }) => ({ ...harness.id(seq), serial }));
    assert.deepEqual(harness.settle({ ack }), []);
    harness.tick(9000).delivers(5, 6);
  });
});

describe('a retry', () => {
  it('takes the messages that meet all its conditions', () => {
    createBusy()
      .retries({ tags: ['k:b'] }, 0)
      .retries({ tags: ['x'] }, 1)
      .delivers(5, 3);
    createBusy()
      .retries({ tags: ['x'], seqs: [1, 2], delayed: true }, 1)
      .delivers(5, 1);
  });

  it('makes delayed messages due, with their count of attempts', () => {
    const harness = createBusy();
    assert.ok(harness.wakes(() => harness.retries({ delayed: true }, 3)));
    assert.equal(harness.consumer.state.open.get(1)?.snoozedUntil, harness.time);
    harness.pullAll();
    assert.deepEqual(
      [1, 2, 3].map((seq) => harness.id(seq).attempt),
      [1, 2, 1],
    );
  });
});

it('the error of a dead letter displaces that of a retrying message, also at the next master', () => {
  const kept = TABLE_ERRORS_LENGTH_MAX / ERROR_LENGTH_MAX;
  const error = 'x'.repeat(ERROR_LENGTH_MAX);
  const harness = consumerOf(kept + 1, { maxInFlight: IN_FLIGHT_MAX });
  harness.settle({ nack: harness.pull().map((id) => ({ id, error, retryMs: null })) });
  harness.takeOver().append(1);
  harness.settle({
    nack: harness.pull().map((id) => ({ id, error, retryMs: null, isPermanent: true })),
  });
  const without = harness.listPending().filter((pending) => pending.error !== error);
  assert.deepEqual(
    without.map(({ seq }) => seq),
    [1, kept + 1],
  );
});
