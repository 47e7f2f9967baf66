import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type ConsumerHarness,
  consumerOf,
} from '../../../../../harness/server/consumers/consumer-harness.ts';
import { range } from '../../../../../harness/support/range.ts';
import {
  deriveIdempotencyKey,
  parseSeqOfKey,
} from '../../../../../src/lib/server/consumers/delivery/idempotency-keys.ts';
import {
  isInReplayedRange,
  REPLAYED_RANGES_MAX,
} from '../../../../../src/lib/server/consumers/reset/replayed-ranges.ts';

const BY_KEY = { orderBy: 'k:' };

/** The seqs whose deliveries would be marked, by a master that has restarted. */
function listReplayed(harness: ConsumerHarness): number[] {
  const {
    consumer,
    replica: { log },
  } = harness.restart();
  return range(1, log.length).filter((seq) => isInReplayedRange(consumer.state, log, seq));
}

describe('of four delivered messages and a new one, a consumer marks as replayed', () => {
  const cases: [string, (harness: ConsumerHarness) => ConsumerHarness, number[]][] = [
    ['none without a replay', (h) => h, []],
    ['those that a replay moves back over', (h) => h.replay({ from: 3 }), [3, 4]],
    ['those that a reset moves back over', (h) => h.reset({ from: 3 }), [3, 4]],
    ['none after a reset forward', (h) => h.reset({ from: 6 }), []],
    [
      'those of an unfinished replay too',
      (h) => h.replay({ from: 3 }).reset({ from: 2 }),
      [2, 3, 4],
    ],
    ['none after a replay with newKeys', (h) => h.replay({ from: 1, newKeys: true }), []],
    [
      'none after a reset with newKeys',
      (h) => h.replay({ from: 1 }).reset({ from: 1 }, { hasNewKeys: true }),
      [],
    ],
    [
      'those before the target of newKeys',
      (h) => h.replay({ from: 1 }).replay({ from: 3, newKeys: true }),
      [1, 2],
    ],
  ];
  for (const [name, change, seqs] of cases) {
    it(name, () => {
      assert.deepEqual(listReplayed(change(consumerOf(4).delivers(1, 2, 3, 4).append(1))), seqs);
    });
  }
});

describe('the replayed ranges', () => {
  it('of one order key end at its open message, and omit other keys', () => {
    const harness = consumerOf(['k:a', 'k:b', 'k:a', 'k:a'], BY_KEY)
      .delivers(1, 2)
      .ack(1)
      .delivers(3);
    assert.deepEqual(listReplayed(harness.replay({ from: 1, key: 'k:a' })), [1, 3]);
  });

  it('do not store the order key, and omit a message without one', () => {
    const harness = consumerOf(['k:secret', 'other', 'k:secret'], BY_KEY)
      .delivers(1, 2)
      .ack(1)
      .delivers(3);
    assert.deepEqual(listReplayed(harness.replay({ from: 1, key: 'k:secret' })), [1, 3]);
    assert.doesNotMatch(JSON.stringify(harness.consumer.state.reset), /secret/);
  });

  it('are dropped once they are finished', () => {
    const harness = consumerOf(1).delivers(1).replay({ from: 1 }).delivers(1).ack(1);
    harness.append(1).delivers(2).replay({ from: 2 });
    assert.deepEqual(harness.consumer.state.reset?.replayed, [{ from: 2, before: 3 }]);
  });

  it('are merged at their limit, and lose no message', () => {
    const seqs = range(1, REPLAYED_RANGES_MAX + 2);
    const harness = consumerOf(
      seqs.map((seq) => `k:${seq}`),
      BY_KEY,
    ).delivers(...seqs);
    for (const from of seqs) harness.replay({ from, key: `k:${from}` });
    assert.equal(harness.consumer.state.reset?.replayed?.length, REPLAYED_RANGES_MAX);
    assert.deepEqual(listReplayed(harness), seqs);
  });
});

it("parseSeqOfKey returns the seq of a delivery's key, and null for another key", () => {
  const { consumer, replica } = consumerOf(40);
  const key = deriveIdempotencyKey(consumer.state, replica.log.epochs, 40);
  const keys = [key, 'short', '0f8fad5b-d9cb-469f-a165-70867728950e'];
  assert.deepEqual(keys.map(parseSeqOfKey), [40, null, null]);
});
