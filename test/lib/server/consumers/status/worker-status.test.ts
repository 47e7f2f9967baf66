/** `readyLagMs`, `lastPullAgoMs`, `retrying` and `rateLimited`. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  ConsumerHarness,
  consumerOf,
  repeat,
} from '../../../../../harness/server/consumers/consumer-harness.ts';
import {
  consuming,
  type RequestHarness,
} from '../../../../../harness/server/consumers/request-harness.ts';
import { SimColdLog } from '../../../../../harness/simulator/world/sim-cold-log.ts';
import { getCoordinator } from '../../../../../src/lib/server/consumers/coordinator.ts';
import { SLACK_MS } from '../../../../../src/lib/server/consumers/delivery/rate-limits.ts';
import { SEARCH_TURNS_MAX } from '../../../../../src/lib/server/consumers/status/ready-lag.ts';

const ORDERED = { orderBy: 'k:' };
const PER_KEY = { ...ORDERED, maxPerKeyPerMinute: 60 };
const NO_LAG = { readyLagMs: 0 };

describe('readyLagMs', () => {
  it('counts from the append of the oldest match that no worker has pulled', () => {
    const harness = consumerOf(['x'], { tags: [['job']] })
      .tick(100)
      .reports(NO_LAG);
    harness.append(['job']).tick(300).append(['job']).tick(1000).reports({ readyLagMs: 900 });
  });

  it('is 0 for messages that are in flight, dead, snoozed or waiting for a retry', () => {
    const harness = consumerOf(4).delivers(1, 2, 3, 4).snooze(2, 9000).nack(3, 9000);
    harness.settle({ nack: [{ id: harness.id(4), error: 'x', retryMs: null, isPermanent: true }] });
    harness.tick(5000).reports(NO_LAG);
  });

  it('counts from the end of delayMs', () => {
    const harness = consumerOf(1, { delayMs: 5000 }).delivers().tick(4000).reports(NO_LAG);
    harness.tick(5700).reports({ readyLagMs: 700 });
  });

  it('is 0 for a ready message that a raised delayMs holds back', () => {
    const harness = consumerOf(1).delivers(1).nack(1, 0).put({ delayMs: 5000 });
    harness.tick(4000).reports(NO_LAG);
  });

  it('counts from the end of a retry delay, also after a pull has found the message due', () => {
    const harness = consumerOf(2).delivers(1, 2).nack(1, 1000).nack(2, 1200).tick(1500);
    harness.reports({ readyLagMs: 500 }).pull(1);
    harness.reports({ readyLagMs: 300 });
  });

  it('keeps counting if an operator retries an overdue message', () => {
    const harness = consumerOf(1).delivers(1).nack(1, 1000).tick(1500);
    harness.consumer.expedite([1], harness.now, harness.time);
    harness.reports({ readyLagMs: 500 });
  });

  it('counts from an ack timeout', () => {
    const harness = consumerOf(1, { ackTimeoutMs: 1000 }).delivers(1).idle(1000);
    harness.tick(1400).reports({ readyLagMs: 400 });
  });

  it('ignores the messages behind a failing key, and finds those of other keys', () => {
    const harness = consumerOf(['k:a'], { ...ORDERED, maxAttempts: 1 })
      .delivers(1)
      .nack(1);
    harness.append(repeat(3, 'k:a')).tick(1000).reports(NO_LAG).append(['k:a', 'k:b']);
    harness.tick(1250).reports({ readyLagMs: 250 }).has({ backlog: 5 }).delivers(6);
  });

  for (const max of [1, 2]) {
    it(`counts from the ack of the previous message of the key, after a pull with max ${max}`, () => {
      const harness = consumerOf(['k:a', 'k:a'], ORDERED);
      harness.pull(max);
      harness.tick(9000).ack(1).tick(9100).reports({ readyLagMs: 100 });
    });
  }

  for (const tags of [null, [['k:a'], ['k:b']]]) {
    it(`finds an older message behind one whose key has just been freed, ${tags ? 'with' : 'without'} a filter`, () => {
      const harness = consumerOf(['k:a', 'k:a', 'k:b'], { ...ORDERED, tags });
      harness.pull(1);
      harness.tick(9000).ack(1).reports({ readyLagMs: 9000 });
      assert.deepEqual(harness.listPending(), []);
    });
  }

  /** Key a is freed at 9000 ms. Seq 2 and `blocked` more of its messages precede one of key b, each in its own block. */
  function freeKeyBeforeOlderMatch(blocked: number, cold = new SimColdLog(1, 1)) {
    const harness = new ConsumerHarness(cold).put({ ...ORDERED, tags: [['k:a'], ['k:b']] });
    for (const tag of [...repeat(2 + blocked, 'k:a'), 'k:b', ...repeat(6, 'x')])
      harness.append([tag]);
    harness.pull(1);
    return harness.tick(9000).ack(1).tick(9100);
  }

  it('finds an older match in a later block than one whose key has just been freed', () => {
    freeKeyBeforeOlderMatch(4).reports({ readyLagMs: 9100 });
  });

  it('is a lower bound if the search for an older match runs out of turns, and the next request continues', () => {
    const harness = freeKeyBeforeOlderMatch(SEARCH_TURNS_MAX * 3);
    // At most three search steps per turn.
    harness.turnWork = 300;
    harness.reports({ readyLagMs: 100 }).reports({ readyLagMs: 9100 });
  });

  it('counts from the ack of the previous message of the key, if a later match is damaged', () => {
    const cold = new SimColdLog(1, 1);
    const harness = freeKeyBeforeOlderMatch(4, cold);
    cold.corrupt(7);
    harness.reports({ readyLagMs: 100 });
  });

  it('counts from the append if the workers are still busy with earlier messages', () => {
    const harness = consumerOf(['k:a', 'k:b', 'k:a'], PER_KEY);
    harness.pull(1);
    harness.tick(100).ack(1).tick(990).pull(1);
    harness.reports({ readyLagMs: 990 });
  });

  it('grows while more keys take turns than there are handlers', () => {
    for (const settings of [ORDERED, { ...ORDERED, maxPerKeyPerMinute: 6000 }]) {
      const backlog = ['k:a', 'k:b', 'k:c'].flatMap((key) => repeat(50, key));
      const harness = consumerOf(backlog, settings);
      for (let second = 1; second <= 90; second += 1) {
        const running = harness.pull(1);
        harness.tick(second * 1000).settle({ ack: running });
      }
      const { readyLagMs } = harness.readWorkerStatus();
      assert.ok(readyLagMs >= 88_000 && readyLagMs <= 90_000, `${readyLagMs} ms`);
    }
  });

  it('survives a failover while keys take turns, until the workers are out of work', () => {
    const harness = consumerOf([...repeat(50, 'k:a'), ...repeat(50, 'k:b')], ORDERED);
    for (let count = 0; count < 10; count += 1) harness.settle({ ack: harness.pull(1) });
    harness.tick(5000).takeOver().tick(5100).reports({ readyLagMs: 5100 });
    harness.settle({ ack: harness.pull(2) });
    harness.tick(5300).reports({ readyLagMs: 200 });
  });

  it('counts from the append for a message that is opened before its turn', () => {
    const harness = consumerOf(['k:a', 'k:a', 'k:b', 'k:c'], ORDERED);
    harness.settle({ ack: harness.pull(1) });
    harness.tick(9000).pull(2);
    assert.equal(harness.listPending('state=ready').length, 1);
    harness.reports({ readyLagMs: 9000 });
  });

  it('stays low while each key with a backlog has a handler', () => {
    const harness = consumerOf([...repeat(100, 'k:a'), ...repeat(100, 'k:b')], ORDERED);
    for (let second = 1; second <= 90; second += 1) {
      const running = harness.pull(2);
      harness.tick(second * 1000).settle({ ack: running });
    }
    harness.tick(90_100).reports({ readyLagMs: 100 });
  });

  it('stays low while the workers are always busy, but keep up', () => {
    const harness = consumerOf(['k:a', 'k:b', 'k:a'], ORDERED);
    for (let second = 1; second <= 90; second += 1) {
      const running = harness.pull(1);
      harness.tick(second * 1000).append([second % 2 === 0 ? 'k:a' : 'k:b']);
      harness.settle({ ack: running });
    }
    const { readyLagMs } = harness.readWorkerStatus();
    assert.ok(readyLagMs <= 3000, `${readyLagMs} ms`);
  });

  it("counts from the end of a wait for the key's rate, whether or not a pull has seen the message", () => {
    for (const isPulled of [true, false]) {
      const harness = consumerOf(['k:a'], PER_KEY).delivers(1).ack(1).append(['k:a']);
      if (isPulled) harness.delivers();
      harness.tick(1400).reports({ readyLagMs: 400 + SLACK_MS, rateLimited: false });
    }
  });

  it("is 0 during a wait for the key's rate", () => {
    const harness = consumerOf(['k:a', 'k:a'], PER_KEY).delivers(1).ack(1);
    harness.tick(500).reports(NO_LAG).tick(900).reports(NO_LAG);
  });

  it('includes a wait for maxPerMinute', () => {
    consumerOf(2, { maxPerMinute: 1 }).delivers(1).tick(800).reports({ readyLagMs: 800 });
  });

  it('is 0 during a pause, which keeps its position, and counts from the resume', () => {
    const harness = consumerOf(['k:a'], ORDERED).delivers(1).nack(1, 0).append(['k:a', 'k:b']);
    harness.setPaused(true).tick(5000).reports(NO_LAG);
    assert.equal(harness.consumer.state.next, 2);
    harness.setPaused(false).tick(5200).reports({ readyLagMs: 200 });
  });

  it('counts from the creation of the consumer, and from a replay', () => {
    const harness = new ConsumerHarness().append(1).tick(5000).put().tick(5100);
    harness.reports({ readyLagMs: 100 }).delivers(1).ack(1).tick(9000).replay({ from: 1 });
    harness.tick(9200).reports({ readyLagMs: 200 });
  });

  it('survives a failover', () => {
    consumerOf(1).tick(5000).takeOver().reports({ readyLagMs: 5000 });
  });

  it('is 0 for an entry without a time, or from a clock that was ahead', () => {
    for (const offset of [0, 2_000_000]) {
      const harness = new ConsumerHarness();
      harness.wallOffset = offset;
      harness.append(1).put().wallOffset = 1_000_000;
      harness.tick(500).reports(NO_LAG);
    }
  });

  it(`searches for ${SEARCH_TURNS_MAX} turns, and the next request continues`, () => {
    const harness = consumerOf(['k:a'], ORDERED).delivers(1);
    harness.append([...repeat(SEARCH_TURNS_MAX * 5, 'k:a'), 'k:b']).tick(700).turnWork = 10;
    harness.reports(NO_LAG).reports({ readyLagMs: 700 });
  });

  it('counts from the ack of the previous message of the key, if the next has no time or is damaged', () => {
    for (const fault of ['no time', 'damage']) {
      const cold = new SimColdLog(2, 2);
      const harness = new ConsumerHarness(cold).put(ORDERED);
      if (fault === 'no time') harness.wallOffset = 0;
      for (let count = 0; count < 7; count += 1) harness.append(['k:a']);
      harness.delivers(1).tick(9000).ack(1);
      if (fault === 'damage') cold.corrupt(2);
      harness.tick(9100).reports({ readyLagMs: 100 });
    }
  });

  it('is 0 if the next match is damaged', () => {
    const cold = new SimColdLog(2, 2);
    const harness = new ConsumerHarness(cold).put();
    for (let count = 0; count < 7; count += 1) harness.append(1);
    cold.corrupt(1);
    harness.tick(500).reports(NO_LAG);
  });
});

describe('retrying', () => {
  it('counts the failed messages until their next attempt, also when that is overdue', () => {
    const harness = consumerOf(3).delivers(1, 2, 3).nack(1, 1000).nack(2, 0);
    harness.reports({ retrying: 2 }).tick(2000).reports({ retrying: 2 }).delivers(2, 1);
    harness.reports({ retrying: 0 });
  });

  it('does not count dead, snoozed or released messages', () => {
    const harness = consumerOf(3, { maxAttempts: 2 }).delivers(1, 2, 3).nack(1, 0).nack(2, 0);
    harness
      .delivers(1, 2)
      .nack(1)
      .snooze(2, 1000)
      .settle({ release: [harness.id(3)] });
    harness.reports({ retrying: 0 });
  });
});

describe('rateLimited', () => {
  it('is set while pulls wait for maxPerMinute, but not if the workers are slower than that', () => {
    const harness = consumerOf(3, { maxPerMinute: 60 });
    harness.pull(1);
    harness.reports({ rateLimited: false }).delivers().reports({ rateLimited: true });
    harness.tick(3000).reports({ rateLimited: false });
  });

  it("is set while a message waits for its key's rate, and then wakes a pull for its timer", () => {
    const harness = consumerOf(['k:a'], PER_KEY).delivers(1).ack(1).reports({ rateLimited: false });
    harness.append(['k:a']).tick(500);
    assert.ok(harness.wakes(() => harness.reports({ ...NO_LAG, rateLimited: true })));
  });
});

describe('lastPullAgoMs', () => {
  const measure = ({ master }: RequestHarness, now: number) =>
    getCoordinator(master).get('c')?.activity.measureIdleMs(now);

  it('counts from the start of the consumer at this master', () => {
    const harness = consumerOf(0).tick(700).reports({ lastPullAgoMs: 700 });
    harness.takeOver().tick(900).reports({ lastPullAgoMs: 200 });
  });

  for (const end of ['confirm', 'undo'] as const) {
    it(`is 0 while a long poll waits, and counts from its ${end}`, () => {
      const harness = consuming(0);
      const start = harness.now;
      const pull = harness.begin({}, { deadline: start + 9000 });
      pull.step();
      assert.equal(measure(harness, start + 5000), 0);
      pull.core[end](start + 6000, () => {});
      assert.equal(measure(harness, start + 6300), 300);
    });
  }
});
