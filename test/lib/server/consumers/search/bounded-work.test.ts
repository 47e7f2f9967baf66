/** The block loads and search steps of consumers: in each turn, and in total. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CachingColdLog } from '../../../../../harness/server/consumers/caching-cold-log.ts';
import {
  ConsumerHarness,
  consumerOf,
  repeat,
  seqsOf,
} from '../../../../../harness/server/consumers/consumer-harness.ts';
import { BACKLOG_MAX } from '../../../../../src/lib/protocol/consumers/limits.ts';
import type { ConsumerSettings } from '../../../../../src/lib/protocol/consumers/settings.ts';
import {
  COUNT_ENTRIES,
  COUNT_INTERVAL_MS,
} from '../../../../../src/lib/server/consumers/background-work.ts';
import {
  catchStop,
  LOADS_MAX,
  MeteredLog,
  Paused,
  STEPS_MAX,
} from '../../../../../src/lib/server/consumers/search/metered-log.ts';
import { DamagedError } from '../../../../../src/lib/server/core/log/cold-log.ts';

const BLOCK = 10;
const BLOCKS = 300;
const LENGTH = BLOCK * BLOCKS;
const BY_KEY = { orderBy: 'k:' };
const FILTERED = { tags: [['x']] };
const NO_REPORT = { ack: [], nack: [], extend: [], release: [] };

/** A consumer on a sealed log. Every turn is checked against the limits. */
class ColdHarness extends ConsumerHarness {
  readonly cold: CachingColdLog;

  constructor(tagsAt: (seq: number) => string, settings: Partial<ConsumerSettings>) {
    const cold = new CachingColdLog(BLOCK, BLOCK, 4);
    super(cold);
    this.cold = cold;
    this.append(Array.from({ length: LENGTH }, (_, index) => tagsAt(index + 1)));
    this.append(1).put(settings);
    assert.ok(cold.length >= LENGTH);
    let before = { ...cold.work };
    this.onTurn = () => {
      assert.ok(cold.work.syncLoads - before.syncLoads <= LOADS_MAX);
      assert.ok(cold.work.steps - before.steps <= STEPS_MAX);
      before = { ...cold.work };
    };
  }

  /** The work that `action` causes, beginning with an empty cache. */
  measure(action: () => unknown) {
    const { work } = this.cold;
    const before = { ...work };
    this.cold.clearCache();
    action();
    const syncLoads = work.syncLoads - before.syncLoads;
    const loads = syncLoads + work.prefetches - before.prefetches;
    return { syncLoads, loads, steps: work.steps - before.steps };
  }
}

/** One key, whose first and last message match. */
function twoMatches(between: (seq: number) => string, settings = {}): ColdHarness {
  const tagsAt = (seq: number) => (seq === 1 || seq === LENGTH ? 'k:a,x' : between(seq));
  return new ColdHarness(tagsAt, { ...BY_KEY, ...FILTERED, ...settings }).delivers(1).takeOver();
}

/** Two dead letters in each block, each with its own key. */
function deadLetters(): ColdHarness {
  const tagsAt = (seq: number) => (seq % (BLOCK / 2) === 0 ? `k:${seq},x` : '');
  const harness = new ColdHarness(tagsAt, { ...BY_KEY, ...FILTERED, maxAttempts: 1 });
  harness.settle({ nack: harness.pull().map((id) => ({ id, error: '', retryMs: null })) });
  return harness;
}

/** Applies the first turn of an ack, which must not finish in it. */
function beginAck(harness: ColdHarness, seq: number) {
  const { consumer, replica, now } = harness;
  const settled = consumer.settle({ ...NO_REPORT, ack: [harness.id(seq)] }, now, 0);
  const apply = (log: MeteredLog) => consumer.applyAcks(settled, replica.committed, log);
  assert.throws(() => apply(new MeteredLog(replica.log)), Paused);
  harness.onTurn();
  return () => harness.run(apply);
}

describe('an ack with orderBy', () => {
  it('loads no block in which the key has no match', () => {
    const harness = twoMatches(() => 'k:a');
    assert.equal(harness.measure(() => harness.ack(1)).loads, 2);
    harness.delivers(LENGTH);
  });

  it('loads each candidate block once, in the background', () => {
    const harness = twoMatches((seq) => (seq % 2 === 0 ? 'k:a' : 'k:b,k:a,x'), { maxInFlight: 1 });
    harness
      .put({ ...BY_KEY, ...FILTERED })
      .delivers(3)
      .takeOver();
    const { syncLoads, loads } = harness.measure(() => harness.ack(1));
    assert.deepEqual([syncLoads, loads], [0, BLOCKS]);
  });

  it('keeps its message open until the successor is found, so a failover loses nothing', () => {
    const harness = twoMatches(() => 'k:a');
    beginAck(harness, 1);
    harness.delivers().takeOver().delivers().has({ inFlight: 1, backlog: 1 });
    harness.ack(1).delivers(LENGTH);
  });

  it('is not overtaken by the ack timeout or a nack while it searches', () => {
    const harness = twoMatches(() => 'k:a', { ackTimeoutMs: 100 });
    const finish = beginAck(harness, 1);
    assert.deepEqual(
      harness
        .tick(500)
        .delivers()
        .settle({ release: [harness.id(1)] }),
      [1],
    );
    assert.ok(harness.wakes(finish));
    harness.delivers(LENGTH);
  });

  it('has no effect after a failed read, so the message times out as usual', () => {
    const harness = twoMatches(() => 'k:a', { ackTimeoutMs: 100 });
    const finish = beginAck(harness, 1);
    harness.cold.clearCache();
    harness.cold.isOutOfFiles = true;
    assert.throws(finish, DamagedError);
    harness.cold.isOutOfFiles = false;
    harness.tick(100).delivers(1).ack(1).delivers(LENGTH);
  });

  it('also finishes a successor that the same request acknowledges', () => {
    const harness = consumerOf(repeat(3, 'k:a'), BY_KEY).delivers(1);
    harness.settle({ ack: [{ ...harness.id(1), seq: 2 }, harness.id(1)] });
    harness.delivers(3);
  });
});

describe('scattered open messages', () => {
  it('are loaded in the background by the first pull of a new master, each block once', () => {
    const harness = deadLetters().append(['k:5,x', 'k:new,x']);
    assert.equal(harness.measure(() => harness.takeOver()).loads, 0);
    const { syncLoads, loads } = harness.measure(() => harness.delivers(LENGTH + 3));
    assert.equal(syncLoads, 0);
    assert.ok(loads <= BLOCKS + 2, `${loads} loads`);
  });

  it('are delivered again in block order, and before those that become ready later', () => {
    const harness = deadLetters();
    const seqs = [...harness.consumer.state.open.keys()];
    const shuffled = seqs.map((_, index) => seqs[(index * 77) % seqs.length] as number);
    harness.consumer.retry(shuffled, 0);
    harness.cold.clearCache();
    harness.settle({ release: harness.pull(1) });
    const { syncLoads, loads } = harness.measure(() => harness.delivers(...seqs.slice(1), 5));
    assert.equal(syncLoads, 0);
    assert.ok(loads <= BLOCKS + 1, `${loads} loads`);
  });
});

describe('retention', () => {
  const keyed = (seq: number) => `k:${seq % 20},x`;

  for (const settings of [FILTERED, BY_KEY]) {
    it(`skips the messages of ${JSON.stringify(settings)} in block order`, () => {
      const harness = new ColdHarness(keyed, settings);
      if (settings === BY_KEY) harness.pull();
      const { loads } = harness.measure(() => {
        assert.ok(harness.trim(LENGTH) < LENGTH);
        assert.equal(harness.idle(2000).trim(LENGTH), LENGTH);
      });
      assert.ok(loads < 2 * BLOCKS, `${loads} loads`);
      harness.has({ skipped: LENGTH - 1, backlog: 1 });
    });
  }

  it('shares one limit among all consumers, and stops for a deleted one', () => {
    const harness = new ColdHarness(keyed, FILTERED);
    for (const name of ['d', 'e']) harness.put(FILTERED, name);
    harness.trim(LENGTH);
    const deleted = harness.named('d');
    harness.coordinator.delete(deleted);
    const { next } = deleted.state;
    assert.equal(harness.idle(2000).trim(LENGTH), LENGTH);
    assert.equal(deleted.state.next, next);
  });

  it('skips nothing because of a transient read error', () => {
    const harness = new ColdHarness((seq) => (seq % 2 === 0 ? 'x' : ''), FILTERED);
    harness.cold.isOutOfFiles = true;
    assert.equal(harness.trim(21), 1);
    assert.throws(() => harness.counts(), DamagedError);
    harness.cold.isOutOfFiles = false;
    harness.trim(21);
    assert.equal(harness.idle(2000).trim(21), 21);
    harness.has({ skipped: 10 });
  });
});

describe('the backlog', () => {
  const onePerBlock = (seq: number) => (seq % BLOCK === 5 ? `k:${seq % 3},x` : '');

  it('is counted once, and then known after acks and trims, on other nodes and after a failover', () => {
    const harness = new ColdHarness(onePerBlock, { ...FILTERED, ...BY_KEY, maxInFlight: 4 });
    assert.equal(harness.measure(() => harness.has({ backlog: BLOCKS })).syncLoads, 0);
    const isKnown = (backlog: number) => {
      const { loads, steps } = harness.measure(() => {
        assert.equal(harness.countsOfCopy().backlog, backlog);
        harness.has({ backlog });
      });
      assert.ok(loads <= 4 && steps <= 6, `${loads} loads and ${steps} steps`);
    };
    isKnown(BLOCKS);
    harness.settle({ ack: harness.pull(2) });
    isKnown(BLOCKS - 2);
    assert.equal(seqsOf(harness.pull()).length, 3);
    isKnown(BLOCKS - 5);
    harness.trim(101);
    assert.equal(harness.idle(100).trim(101), 101);
    harness.takeOver();
    isKnown(BLOCKS - 10);
  });

  it('is counted in the background for a table without counts, and saved', () => {
    const harness = new ColdHarness(onePerBlock, { ...FILTERED, ...BY_KEY });
    harness.pull();
    harness
      .append(repeat(5, 'x'))
      .takeOverOldTable()
      .idle(2 * COUNT_INTERVAL_MS);
    const [stored] = harness.store.flush().restored?.consumers ?? [];
    assert.deepEqual([stored?.ahead, stored?.waiting], [5, BLOCKS - 3]);
  });

  it('follows appends within a second, or at once after many, and then sets no timer', () => {
    const harness = consumerOf(0, FILTERED).idle(0);
    const { state } = harness.consumer;
    assert.equal(harness.append(['x']).idle(COUNT_INTERVAL_MS - 1).consumer.state.ahead, 0);
    harness.tick(COUNT_INTERVAL_MS);
    assert.equal(state.ahead, 1);
    harness.append(repeat(COUNT_ENTRIES, 'x')).idle(1);
    assert.equal(state.ahead, COUNT_ENTRIES + 1);
    assert.equal(harness.idle(2 * COUNT_INTERVAL_MS).coordinator.nextAt, Number.POSITIVE_INFINITY);
  });

  it('is counted again after an accepted loss', () => {
    const harness = consumerOf(repeat(4, 'x'), FILTERED).has({ backlog: 4 });
    harness.replica.truncate(2);
    harness.takeOver().append(['', '', 'x']).has({ backlog: 3 });
    const ordered = consumerOf(repeat(4, 'k:a'), BY_KEY).delivers(1);
    ordered.replica.truncate(2);
    ordered.takeOver().has({ backlog: 1 });
  });

  it('stops counting waiting messages at its limit', () => {
    const harness = consumerOf(repeat(BACKLOG_MAX + 30_000, 'k:a'), BY_KEY).delivers(1);
    harness.takeOverOldTable().has({ backlog: BACKLOG_MAX });
    assert.equal(harness.consumer.state.waiting, null);
  });
});

it('catchStop does not hide a defect', () => {
  assert.throws(() => catchStop(() => assert.fail('defect')), /defect/);
});

it('a count of the waiting messages loads each block once, however many keys it has', () => {
  const harness = new ColdHarness((seq) => `k:${seq % BLOCK}`, BY_KEY);
  harness.pullAll();
  const { loads } = harness.measure(() =>
    harness.replay({ from: LENGTH }).has({ backlog: LENGTH + 1 }),
  );
  assert.ok(loads < 1.1 * BLOCKS, String(loads));
});
