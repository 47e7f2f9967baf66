import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Dice, seeds } from '../../../../harness/server/support.ts';
import { range } from '../../../../harness/support/range.ts';
import type { OpenMessage } from '../../../../src/lib/server/consumers/table/state.ts';
import { DueQueue } from '../../../../src/lib/server/core/due-queue.ts';

it('a due queue returns its messages by due time and then by seq, as a sorted list does', () => {
  for (const seed of seeds(50)) {
    const dice = new Dice(seed);
    const messages = range(1, 40).map((seq) => ({ seq }) as OpenMessage);
    const queue = new DueQueue<OpenMessage>(({ seq }) => seq);
    const model = new Map<OpenMessage, number>();
    for (let step = 0; step < 400; step += 1) {
      const message = dice.pick(messages);
      const time = dice.integer(1, 20);
      const [first] = [...model].sort(([a, aAt], [b, bAt]) => aAt - bAt || a.seq - b.seq);
      assert.equal(queue.nextDueAt, first?.[1] ?? Number.POSITIVE_INFINITY);
      if (dice.chance(0.6)) {
        queue.set(message, time);
        model.set(message, time);
      } else if (dice.chance(0.5)) {
        queue.delete(message);
        model.delete(message);
      } else {
        const due = first !== undefined && first[1] <= time ? first[0] : undefined;
        assert.equal(queue.takeDue(time), due, `seed ${seed}`);
        if (due !== undefined) model.delete(due);
      }
    }
    assert.equal(queue.size, model.size);
    assert.deepEqual(new Set(queue.list()), new Set(model.keys()));
  }
});
