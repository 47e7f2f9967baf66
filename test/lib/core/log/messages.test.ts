import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  messageText,
  packMessages,
  sameBytes,
  sliceMessages,
} from '../../../../src/lib/core/log/messages.ts';
import { Dice, seeds, textOf } from '../../support.ts';

describe('packMessages and sliceMessages', () => {
  it('match encoding each message separately, for any slice', () => {
    for (const seed of seeds(600)) {
      const dice = new Dice(seed);
      const messages = dice.list(dice.integer(0, 20), () => dice.text(8));
      const packed = packMessages(messages);
      const start = dice.integer(0, messages.length);
      const end = dice.pick([undefined, dice.integer(start, messages.length)]);
      for (const [part, expected] of [
        [packed, messages],
        [sliceMessages(packed, start, end), messages.slice(start, end)],
      ] as const) {
        const alone = expected.map((message) => `${JSON.stringify(message)},`);
        assert.equal(textOf(part.bytes), alone.join(''));
        assert.equal(part.bytes.buffer, packed.bytes.buffer, 'a slice shares the buffer');
        const read = expected.map((_, index) => JSON.parse(textOf(messageText(part, index))));
        assert.deepEqual([read, part.ends.length], [expected, expected.length]);
      }
    }
  });
});

describe('sameBytes', () => {
  it('compares length and content', () => {
    const same = (a: number[], b: number[]) => sameBytes(Uint8Array.from(a), Uint8Array.from(b));
    assert.deepEqual([same([], []), same([1, 2], [1, 2])], [true, true]);
    assert.deepEqual([same([1, 2], [1, 3]), same([1, 2], [1, 2, 3])], [false, false]);
  });
});
