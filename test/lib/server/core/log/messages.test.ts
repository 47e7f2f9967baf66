import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice, seeds, textOf } from '../../../../../harness/server/support.ts';
import {
  expandTimes,
  messageText,
  packMessages,
  sameBytes,
  sliceMessages,
} from '../../../../../src/lib/server/core/log/messages.ts';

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

describe('the times of messages', () => {
  it('stay with their messages in any slice', () => {
    const runs = [
      [0, 10],
      [2, 20],
      [3, 30],
    ] as const;
    const packed = { ...packMessages(['a', 'b', 'c', 'd', 'e']), times: runs };
    const times = [10, 10, 20, 30, 30];
    for (let start = 0; start < times.length; start += 1) {
      for (let end = start; end <= times.length; end += 1) {
        assert.deepEqual(expandTimes(sliceMessages(packed, start, end)), times.slice(start, end));
      }
    }
  });
});
