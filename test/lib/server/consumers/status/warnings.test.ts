import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type ConsumerHarness,
  consumerOf,
} from '../../../../../harness/server/consumers/consumer-harness.ts';
import {
  DEAD_MAX,
  OPEN_GUARANTEED,
  OPEN_MAX,
  TABLE_OPEN_MAX,
} from '../../../../../src/lib/protocol/consumers/limits.ts';
import {
  explainStop,
  WARNING_INTERVAL_MS,
} from '../../../../../src/lib/server/consumers/status/warnings.ts';

const listWarnings = ({ events }: ConsumerHarness) =>
  events.filter(({ level }) => level === 'warn');

describe('a stop', () => {
  it('is explained for each limit', () => {
    assert.match(explainStop(DEAD_MAX, DEAD_MAX, 0) ?? '', /10000 dead letters/);
    assert.match(explainStop(0, OPEN_MAX, 0) ?? '', /30000 messages/);
    assert.match(explainStop(0, OPEN_GUARANTEED, TABLE_OPEN_MAX) ?? '', /all consumers together/);
    assert.equal(explainStop(0, OPEN_GUARANTEED - 1, TABLE_OPEN_MAX), undefined);
    assert.equal(explainStop(DEAD_MAX - 1, OPEN_MAX - 1, TABLE_OPEN_MAX - 1), undefined);
  });

  it('is logged when it begins, at most once a minute', () => {
    const harness = consumerOf(OPEN_MAX + 1).snoozeAll();
    assert.equal(harness.replica.table.openCount, OPEN_MAX);
    const countAt = (now: number) => {
      harness.coordinator.checkStop(harness.consumer, now);
      return listWarnings(harness).length;
    };
    assert.equal(countAt(0), 1);
    harness.settle({ ack: [harness.id(1)] });
    assert.equal(countAt(1), 1);
    harness.snoozeAll();
    assert.deepEqual([2, WARNING_INTERVAL_MS, 9 * WARNING_INTERVAL_MS].map(countAt), [1, 2, 2]);
  });
});

it('a snooze is logged if retention will remove its message first', () => {
  for (const holdRetention of [false, true]) {
    const harness = consumerOf(3, { holdRetention });
    harness.retainMs = 10_000;
    harness.replica.ages.record(3, 0);
    harness.takeOver().tick(6000).delivers(1, 2, 3).snooze(1, 3000).snooze(2, 5000).snooze(3, 5000);
    const warned = listWarnings(harness).map(({ event, fields }) => [event, fields.seq]);
    assert.deepEqual(warned, holdRetention ? [] : [['snooze-exceeds-retention', 2]]);
  }
});
