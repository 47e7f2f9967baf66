/** What a trim waits for in a log with consumers. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  consumerOf,
  ManualStore,
  repeat,
  settingsOf,
  tableOf,
} from '../../../../../harness/server/consumers/consumer-harness.ts';
import { ballotOf } from '../../../../../harness/server/core/fixtures.ts';
import { MasterHarness, NEVER } from '../../../../../harness/server/core/master-harness.ts';
import { getCoordinator } from '../../../../../src/lib/server/consumers/coordinator.ts';
import { CHECKPOINT_INTERVAL_MS } from '../../../../../src/lib/server/consumers/retention/trim-gate.ts';
import { WORK_MAX } from '../../../../../src/lib/server/consumers/search/metered-log.ts';
import { ConsumerTable } from '../../../../../src/lib/server/consumers/table/table.ts';
import { NO_VERSION } from '../../../../../src/lib/server/core/side-table.ts';

const HOLD = { holdRetention: true };

describe('a trim that a consumer holds', () => {
  it('makes other consumers skip only the messages before the hold', () => {
    const harness = consumerOf(6).put({ ...HOLD, from: 3 }, 'holder');
    assert.equal(harness.trim(6), 3);
    harness.idle(100).has({ skipped: 2 }).delivers(3, 4, 5, 6);
  });

  it("proceeds to the holder's first match in one pass", () => {
    const harness = consumerOf(['', '', 'x', '']).put({ ...HOLD, tags: [['x']] }, 'holder');
    assert.equal(harness.trim(5), 3);
    harness.has({ skipped: 2 });
  });

  it('stops a skip that was in progress when the hold began', () => {
    const length = 2.5 * WORK_MAX;
    const harness = consumerOf(repeat(length, 'x'), { tags: [['x']] });
    const start = harness.trim(length);
    harness
      .put(HOLD, 'holder')
      .idle(100)
      .has({ skipped: start - 1 });
  });

  it('names the holders to a waiting client, furthest behind first', () => {
    const harness = new MasterHarness({ names: [] }).allUp();
    const { master } = harness;
    harness.append([...'abcde']);
    for (const from of [3, 2, 4])
      getCoordinator(master).put(`c${from}`, settingsOf({ ...HOLD, from }), 'ID', 0);
    getCoordinator(master).put('other', settingsOf(), 'ID', 0);
    const ends: (readonly string[])[] = [];
    for (const before of [2, 4]) master.requestTrim(before, 0, 0, (heldBy) => ends.push(heldBy));
    harness.tick(0);
    assert.deepEqual(ends, [[], ['c2', 'c3']]);
  });
});

describe('a checkpoint', () => {
  const finished = (count: number) => {
    const harness = consumerOf(count);
    harness.settle({ ack: harness.pull() });
    harness.coordinator.feed.endVersion();
    return harness;
  };

  it('saves the progress on the master before the trim', () => {
    const harness = finished(3);
    assert.equal(harness.trim(3), 3);
    assert.equal(harness.store.restored?.consumers[0]?.next, 4);
  });

  it('needs a majority although it has the progress in memory, and covers later trims', () => {
    const harness = finished(5);
    harness.majority = harness.coordinator.feed.version;
    assert.equal(harness.trim(2), 1);
    harness.majority += 1;
    assert.deepEqual([harness.trim(2), harness.trim(6)], [2, 6]);
    assert.equal(harness.coordinator.feed.version, harness.majority);
  });

  it('does not cover a consumer that is created later', () => {
    const harness = finished(5);
    assert.equal(harness.trim(2), 2);
    assert.equal(harness.put(HOLD, 'holder').trim(6), 2);
  });

  it('does not block the trim on a full disk', () => {
    const harness = finished(3);
    harness.store.isFull = true;
    assert.equal(harness.trim(4), 4);
  });

  it('is not repeated while a hold allows no trim', () => {
    const harness = consumerOf(3, HOLD);
    assert.deepEqual([harness.trim(3), harness.coordinator.feed.version], [1, 0]);
  });

  it('is made once a second, unless a client waits or the trim frees a sixteenth of the log', () => {
    const harness = consumerOf(164);
    assert.deepEqual([harness.trim(2, false), harness.trim(3, false)], [2, 2]);
    harness.has({ skipped: 1 }).tick(CHECKPOINT_INTERVAL_MS);
    assert.deepEqual([harness.trim(3, false), harness.trim(5, true)], [3, 5]);
    assert.deepEqual([harness.trim(14, false), harness.trim(15, false)], [5, 15]);
  });

  for (const kind of ['delta', 'whole table']) {
    it(`is saved once by a secondary that reaches it with a ${kind}`, () => {
      const harness = consumerOf(5);
      const { feed } = harness.coordinator;
      const store = new ManualStore();
      const copy = new ConsumerTable(store, () => 'L');
      const send = (base: number) => {
        assert.ok(
          copy.apply(feed.updateFrom(kind === 'delta' ? base : NO_VERSION), ballotOf('1W')),
        );
        return store.restored?.count;
      };
      assert.equal(send(NO_VERSION), 0);
      harness.trim(3);
      harness.pull(1);
      assert.equal(send(0), 2);
      harness.pull(1);
      assert.equal(send(2), 2);
      assert.deepEqual(copy.snapshot(), harness.replica.table.snapshot());
    });
  }

  it('is acknowledged by a secondary with a full disk', () => {
    const store = Object.assign(new ManualStore(), { restored: tableOf('1A', 0), isFull: true });
    const table = new ConsumerTable(store, () => 'L');
    assert.ok(table.apply({ ...tableOf('1A', 1), checkpoint: 1 }, ballotOf('1A')));
    assert.ok(table.apply({ base: 1, count: 2, changes: [], checkpoint: 2 }, ballotOf('1A')));
    assert.equal(table.countUnder(ballotOf('1A')), 2);
  });

  it('needs only the disk of a fixed master whose secondaries are down', () => {
    const harness = new MasterHarness({ names: ['s1'] }).allUp();
    const { master } = harness;
    harness.append([...'abc']).ack('s1', 3);
    getCoordinator(master).put('c', settingsOf({ from: 'end' }), 'ID', 0);
    master.flush(0);
    harness.ack('s1', 3, { consumers: 0 });
    master.requestTrim(3, NEVER, 0, () => {});
    assert.equal(harness.tick(0).tick(100).master.log.start, 1);
    while (master.quorum().available > 1) {
      harness.tick(harness.now + 1000);
      master.heartbeatMissed(0, 'refused', true, harness.now);
    }
    assert.equal(harness.tick(harness.now + 100).master.log.start, 3);
  });
});
