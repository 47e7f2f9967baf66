/** The consumer table on a secondary, and the updates that the master makes for it. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  ConsumerHarness,
  consumerOf,
  ManualStore,
  tableOf,
} from '../../../../../harness/server/consumers/consumer-harness.ts';
import { ballotOf } from '../../../../../harness/server/core/fixtures.ts';
import {
  ConsumerTable,
  type TableDelta,
} from '../../../../../src/lib/server/consumers/table/table.ts';
import { compareVersions, NO_VERSION } from '../../../../../src/lib/server/core/side-table.ts';

const FIRST = ballotOf('1A');

function deltaOf(base: number, count: number, next: number, name = 'c'): TableDelta {
  const change = { name, next, skipped: 0, reported: 0, open: [], errors: [], finished: [] };
  return { base, count, changes: [change] };
}

/** A table at version 3 of master 1A. */
function stored() {
  const store = new ManualStore();
  const table = new ConsumerTable(store, () => 'L');
  table.apply(tableOf('1A', 3), FIRST);
  const position = () => [table.head?.count, table.consumers.get('c')?.next];
  return { store, table, position };
}

describe('the consumer table', () => {
  it('orders versions by ballot, then by count', () => {
    const sorted = [tableOf('1A', 2), tableOf('1A', 9), tableOf('1B', 1), tableOf('2A', 0)];
    assert.deepEqual([...sorted].reverse().sort(compareVersions), sorted);
  });

  it('applies a delta that continues or overlaps it', () => {
    const { table, position } = stored();
    table.apply(deltaOf(3, 4, 10), FIRST);
    assert.deepEqual(position(), [4, 10]);
    table.apply(deltaOf(3, 6, 20), FIRST);
    assert.deepEqual(position(), [6, 20]);
    table.apply(deltaOf(6, 7, 30, 'unknown'), FIRST);
    assert.deepEqual(position(), [7, 20]);
  });

  it('ignores an outdated update, a delta after a gap, and a delta of another master', () => {
    const { table, position } = stored();
    for (const update of [tableOf('1A', 2, 9), deltaOf(2, 3, 9), deltaOf(4, 5, 9)])
      assert.equal(table.apply(update, FIRST), true);
    assert.equal(table.apply(deltaOf(3, 4, 9), ballotOf('2B')), true);
    assert.deepEqual(position(), [3, 1]);
  });

  it('saves definitions at once, and progress in the background', () => {
    const { store, table } = stored();
    table.apply(tableOf('1A', 4, 5), FIRST);
    table.apply(deltaOf(4, 5, 6), FIRST);
    assert.deepEqual(store.restored, tableOf('1A', 3));
    assert.deepEqual(store.flush().restored, tableOf('1A', 5, 6));
    table.apply(tableOf('1A', 6, 6, 'second'), FIRST);
    assert.deepEqual(new ConsumerTable(store, () => 'L').snapshot(), tableOf('1A', 6, 6, 'second'));
  });

  it('saves a new ballot at once, so that no table of a ballot in between wins after a crash', () => {
    const { store, table } = stored();
    table.apply(tableOf('3A', 0), ballotOf('3A'));
    assert.deepEqual(store.restored, tableOf('3A', 0));
  });

  it('needs the whole table after a restart with older progress than its version', () => {
    const restored = tableOf('1A', 3);
    const store = { restored, hasOlderProgress: true, save: () => true, saveSoon: () => {} };
    const table = new ConsumerTable(store, () => 'L');
    table.apply(deltaOf(3, 4, 9), FIRST);
    assert.deepEqual([table.snapshot(), table.countUnder(FIRST)], [restored, undefined]);
    table.apply(tableOf('1A', 3, 7), FIRST);
    assert.deepEqual([table.snapshot(), table.countUnder(FIRST)], [tableOf('1A', 3, 7), 3]);
  });

  it('rejects only new definitions while the disk is full', () => {
    const { store, table, position } = stored();
    store.isFull = true;
    assert.equal(table.apply(tableOf('1A', 4, 9, 'second'), FIRST), false);
    assert.deepEqual(position(), [3, 1]);
    assert.equal(table.apply(tableOf('2B', 0, 5), ballotOf('2B')), true);
    store.isFull = false;
    assert.deepEqual(store.flush().restored, tableOf('2B', 0, 5));
  });

  it('counts as absent in another log', () => {
    const table = new ConsumerTable(stored().store, () => 'OTHER');
    assert.deepEqual([table.head, table.consumers.size], [null, 0]);
    assert.equal(table.countUnder(FIRST), undefined);
  });
});

describe('the updates of the consumer table', () => {
  it('begin with the first consumer', () => {
    const harness = new ConsumerHarness();
    assert.equal(harness.coordinator.feed.version, NO_VERSION);
    assert.equal(harness.put().coordinator.feed.version, 0);
  });

  it('put all changes since the last update into one version', () => {
    const harness = consumerOf(3, { maxAttempts: 1 }).delivers(1, 2, 3).ack(1).nack(2);
    const open = [2, 3, 1, 2, 3, 1, 1, 1];
    const progress = { next: 4, skipped: 0, reported: 0, errors: [[2, 'failed']], finished: [1] };
    const changes = [{ name: 'c', open, acked: 1, ...progress }];
    assert.deepEqual(harness.coordinator.feed.updateFrom(0), { base: 0, count: 1, changes });
    assert.equal(harness.delivers().coordinator.feed.version, 1, 'an empty pull changes nothing');
  });

  it('are the whole table for a new node, for one that is far behind, and after a definition', () => {
    const harness = consumerOf(40);
    const { feed } = harness.coordinator;
    const isWhole = (base: number) => 'consumers' in feed.updateFrom(base);
    for (let version = 1; version <= 40; version += 1) {
      harness.pull(1);
      feed.endVersion();
    }
    assert.deepEqual([NO_VERSION, 7, 8, 39].map(isWhole), [true, true, false, false]);
    harness.put({}, 'other').delivers().ack(1);
    assert.deepEqual([40, 41].map(isWhole), [true, false]);
  });
});
