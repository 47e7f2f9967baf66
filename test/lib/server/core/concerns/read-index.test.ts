import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ReadIndex } from '../../../../../src/lib/server/core/concerns/read-index.ts';

it('the next deadline is that of the earliest pending read, however a read has left', () => {
  const index = new ReadIndex();
  const waits = [20, 10, 30, 40].map((deadline, at) => ({
    checkId: at + 1,
    length: 0,
    deadline,
    onEnd() {},
  }));
  const steps = [
    () => waits.map((wait) => index.add(wait)),
    () => index.cancel(waits[1] as (typeof waits)[number]),
    () => index.settle(1, 0),
    () => index.expire(30),
    () => index.endAll('stopping'),
  ];
  const deadlines = steps.map((step) => {
    step();
    return index.nextDeadline;
  });
  assert.deepEqual(deadlines, [10, 20, 30, 40, Number.POSITIVE_INFINITY]);
});
