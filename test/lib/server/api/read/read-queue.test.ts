import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { range } from '../../../../../harness/support/range.ts';
import { READS_TURN_MS } from '../../../../../src/lib/server/api/read/limits.ts';
import { hasReadTime, yieldToOthers } from '../../../../../src/lib/server/api/read/read-queue.ts';

describe('the queue of readers', () => {
  it('runs 100 readers in order, and only as many in each turn as fit its time', async (t) => {
    let now = 0;
    t.mock.method(performance, 'now', () => now);
    const finished: number[] = [];
    const read = async (reader: number) => {
      if (!hasReadTime()) await yieldToOthers();
      now += 1;
      finished.push(reader);
    };
    for (const reader of range(1, 100)) read(reader);
    for (let turns = 1; finished.length < 100; turns += 1) {
      assert.equal(finished.length, turns * READS_TURN_MS);
      await nextTurn();
    }
    assert.deepEqual(finished, range(1, 100));
  });
});
