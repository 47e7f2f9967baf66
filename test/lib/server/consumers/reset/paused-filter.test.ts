import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  ConsumerHarness,
  consumerOf,
  repeat,
} from '../../../../../harness/server/consumers/consumer-harness.ts';
import {
  BACKLOG_MAX,
  TABLE_PAUSED_TAGS_LENGTH_MAX,
} from '../../../../../src/lib/protocol/consumers/limits.ts';
import type { SortedFilter } from '../../../../../src/lib/protocol/consumers/settings.ts';
import { TagFilter } from '../../../../../src/lib/protocol/tags/tags.ts';
import { beginFilterPreview } from '../../../../../src/lib/server/consumers/reset/preview.ts';
import {
  decodeTable,
  encodeTable,
  PLAIN_JSON,
} from '../../../../../src/lib/server/wire/table-bytes.ts';

const A = [['a']];
const EITHER = [['a'], ['b']];
const WRONG = [['a', 'b']];
const ORDERED = { tags: A, orderBy: 'k:' };
const HELD = { tags: A, holdRetention: true };

/** Sets a filter in a pause, and lets the master count. */
function mistype(harness: ConsumerHarness, tags: SortedFilter | null = WRONG): ConsumerHarness {
  return harness.setPaused(true).setFilter(tags).idle(5000);
}

function correct(harness: ConsumerHarness, tags: SortedFilter | null = EITHER): ConsumerHarness {
  return harness.idle(5000).setFilter(tags).setPaused(false);
}

describe('a filter that is corrected during a pause', () => {
  it('keeps the backlog', () => {
    const harness = mistype(consumerOf(['a', '', 'a'], { tags: A })).has({ backlog: 0 });
    correct(harness).has({ backlog: 2 }).delivers(1, 3);
  });

  it('gets the messages that were appended during the pause', () => {
    const harness = consumerOf(0, { tags: A }).setPaused(true).append(['b']).idle(5000);
    correct(mistype(harness).append(['a', 'b'])).delivers(1, 2, 3);
  });

  it('keeps snoozed, retrying and dead messages', () => {
    const harness = consumerOf(repeat(3, 'a'), { tags: A }).delivers(1, 2, 3);
    harness.snooze(1, 60_000).nack(2, 60_000);
    harness.settle({ nack: [{ id: harness.id(3), error: 'e', retryMs: 0, isPermanent: true }] });
    const before = harness.listPending();
    assert.deepEqual(correct(mistype(harness)).listPending(), before);
  });

  for (const [title, tags] of [
    ['a filter', A],
    ['no filter', null],
  ] as const) {
    it(`keeps the messages behind one that is acknowledged meanwhile, after ${title}`, () => {
      const harness = consumerOf(repeat(3, 'a,k:1'), { ...ORDERED, tags }).delivers(1);
      correct(mistype(harness).restart().ack(1)).has({ backlog: 2 }).delivers(2).ack(2).delivers(3);
    });
  }

  it('keeps the order of a key whose messages match either filter', () => {
    const harness = consumerOf(['a,k:1', 'a,k:1', 'a,b,k:1'], ORDERED).delivers(1);
    correct(mistype(harness).ack(1)).delivers(2).ack(2).delivers(3).ack(3).has({ backlog: 0 });
  });

  it('frees a key that has no further match of either filter', () => {
    const harness = consumerOf(['a,k:1', 'k:1', 'a,k:2'], ORDERED).delivers(1, 3);
    correct(mistype(harness).ack(1)).has({ backlog: 0 }).delivers();
  });

  it('keeps the backlog before a late ack whose delivery a crash has lost', () => {
    const harness = consumerOf(['a', 'a'], { tags: A }).delivers(1, 2).restart();
    assert.deepEqual(mistype(harness).settle({ ack: [harness.id(2)] }), [2]);
    correct(harness).delivers(1, 2);
  });

  it('keeps the backlog after several mistakes and a restart', () => {
    const harness = mistype(consumerOf(['a', 'a'], HELD)).setFilter([['c']]);
    harness.store.flush();
    assert.equal(harness.restart().idle(5000).trim(3), 1);
    correct(harness).delivers(1, 2);
  });

  it('keeps the held messages of a new type if the old filter returns by mistake', () => {
    const harness = mistype(consumerOf(0, HELD), EITHER).append(['b']).setFilter(A);
    assert.equal(harness.trim(2), 1);
    correct(harness).delivers(1);
  });

  it('keeps the retained messages of a key whose first ones retention skips', () => {
    const tags = ['a,k:1', 'a,b,k:1', 'a,k:1', 'a,b,k:1'];
    const harness = mistype(consumerOf(tags, ORDERED).delivers(1));
    assert.equal(harness.trim(3), 3);
    correct(harness).has({ skipped: 2 }).delivers(3).ack(3).delivers(4);
  });

  for (const [tags, skipped] of [
    [[['b']], 2],
    [null, 3],
  ] as const) {
    it(`has counted the trimmed matches of both filters as skipped, with ${tags}`, () => {
      const harness = mistype(consumerOf(['a', 'b', '', 'a'], { tags: A }), tags);
      assert.equal(harness.trim(4), 4);
      correct(harness).has({ skipped }).delivers(4);
    });
  }
});

describe('a paused consumer', () => {
  it('with a new filter holds every message from its position until the resume', () => {
    const harness = mistype(consumerOf(0, HELD)).append(['b', '']);
    assert.equal(harness.trim(3), 1);
    assert.equal(harness.setPaused(false).trim(3), 3);
  });

  it('with an unchanged filter holds only its matches', () => {
    const harness = consumerOf(0, HELD).setPaused(true).append(['b', '', 'a']);
    assert.equal(harness.trim(4), 3);
  });

  it('counts its lag from its first match', () => {
    const harness = consumerOf(0, { tags: A }).setPaused(true).append(20_000).tick(500);
    const expected = { backlog: 1, oldestTime: harness.append(['a']).time };
    harness.has(expected).has(expected);
    assert.deepEqual(harness.countsOfCopy(), harness.counts());
  });

  it('stores the filter of its pause, even if that is null', () => {
    const table = mistype(consumerOf(0)).replica.table.snapshot();
    const decoded = decodeTable(Buffer.concat(encodeTable(table, PLAIN_JSON)), PLAIN_JSON);
    assert.equal(decoded?.consumers[0]?.tagsAtPause, null);
  });

  it('keeps no earlier filter if the new one is rejected', () => {
    const harness = consumerOf(['b'], HELD).setPaused(true);
    harness.store.isFull = true;
    assert.equal(harness.coordinator.setFilter(harness.consumer, WRONG, 0)?.problem, 'disk-full');
    assert.equal(harness.trim(2), 2);
  });

  it('rejects a new filter if the earlier filters of all consumers are too long', () => {
    const harness = new ConsumerHarness();
    const tags = Array.from({ length: 32 }, (_, i) =>
      Array.from({ length: 16 }, (_, j) => `${i}-${j}`.padEnd(255, 'x')),
    );
    const problems = Array.from({ length: 8 }, (_, index) => {
      const consumer = harness.put({ tags }, `c${index}`).named(`c${index}`);
      harness.coordinator.setPaused(consumer, true, 0);
      return harness.coordinator.setFilter(consumer, A, 0)?.problem;
    });
    const fitting = Math.floor(TABLE_PAUSED_TAGS_LENGTH_MAX / String(tags).length);
    assert.equal(problems.indexOf('bad-consumer-request'), fitting);
  });
});

describe('the preview of a filter', () => {
  function preview(harness: ConsumerHarness, tags: SortedFilter | null, isLate = false) {
    const { consumer, replica } = harness;
    const filter = tags && new TagFilter(tags);
    const { before, after, dropped, partial } = harness.run(
      beginFilterPreview(consumer.state, filter, replica.committed, () => isLate),
    );
    return [before, after, dropped, partial];
  }

  for (const [current, tags, expected] of [
    [A, WRONG, [3, 1, 2]],
    [A, [['b']], [3, 2, 2]],
    [A, null, [3, 5, 0]],
    [null, A, [5, 3, 2]],
  ] as const) {
    it(`counts the backlog for a change from ${current} to ${tags}`, () => {
      const harness = consumerOf(['a', 'a', 'a,b', 'b', ''], { tags: current });
      assert.deepEqual(preview(harness, tags), [...expected, false]);
    });
  }

  it('keeps open messages, and drops those behind them that do not match', () => {
    const harness = consumerOf(['a,k:1', 'a,k:1', 'a,b,k:1', 'b,k:1'], ORDERED).delivers(1);
    harness.turnWork = 1;
    assert.deepEqual(preview(harness, [['b']]), [3, 3, 1, false]);
  });

  it('is partial at the limit of the count', () => {
    const harness = consumerOf(BACKLOG_MAX + 1);
    assert.deepEqual(preview(harness, A), [BACKLOG_MAX, 0, BACKLOG_MAX, true]);
  });

  it('is partial when its time is up', () => {
    assert.deepEqual(preview(consumerOf(['a']), A, true), [1, 0, 0, true]);
  });
});
