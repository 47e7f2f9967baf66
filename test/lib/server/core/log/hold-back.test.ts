import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice, seeds } from '../../../../../harness/server/support.ts';
import {
  BUFFERED_BYTES_MAX,
  BUFFERED_MESSAGES_MAX,
  type BufferedMessage,
  HoldBack,
} from '../../../../../src/lib/server/core/log/hold-back.ts';

describe('HoldBack', () => {
  it('stores a copy, unaffected by later changes to the input bytes', () => {
    const holdBack = new HoldBack();
    const text = Uint8Array.of(1, 2, 3);
    holdBack.put([[2, { text, key: 'k', time: 5 }]]);
    text.fill(0);
    assert.deepEqual(holdBack.get(2), { text: Uint8Array.of(1, 2, 3), key: 'k', time: 5 });
  });

  it('matches a Map, in 300 random histories', () => {
    for (const seed of seeds(300)) {
      const dice = new Dice(seed);
      const holdBack = new HoldBack();
      const model = new Map<number, BufferedMessage>();
      for (let step = 0; step < 60; step += 1) {
        const act = dice.pick(['put', 'put', 'put', 'take', 'take', 'clear'] as const);
        const seq = dice.integer(1, 12);
        if (act === 'put') {
          const text = new Uint8Array(dice.integer(1, BUFFERED_BYTES_MAX / 1000));
          const message = { text, key: dice.text(3), time: seq };
          holdBack.put([[seq, message]]);
          if (!model.has(seq)) model.set(seq, message);
        } else if (act === 'take') {
          assert.deepEqual(holdBack.take(seq), model.get(seq));
          model.delete(seq);
        } else if (dice.chance(0.2)) {
          holdBack.clear();
          model.clear();
        }
        assert.equal(holdBack.size, model.size);
        assert.deepEqual(holdBack.get(seq), model.get(seq));
        const free = [...model.values()].reduce(
          (sum, { text }) => sum - text.length,
          BUFFERED_BYTES_MAX,
        );
        const hasRoom = [
          holdBack.hasRoom(8 + BUFFERED_MESSAGES_MAX, free, 8),
          holdBack.hasRoom(9 + BUFFERED_MESSAGES_MAX, free, 8),
          holdBack.hasRoom(9, free + 1, 8),
        ];
        assert.deepEqual(hasRoom, [true, false, false]);
      }
    }
  });
});
