import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice, seeds } from '../../../../harness/server/support.ts';
import {
  BUFFER_FREE_BYTES,
  ByteBudget,
  ByteBuffer,
  TooManyBytes,
} from '../../../../src/lib/protocol/encoding/byte-buffer.ts';

describe('ByteBuffer', () => {
  it('returns the concatenation of its chunks, for 200 random splits', () => {
    for (const seed of seeds(200)) {
      const dice = new Dice(seed);
      const budget = new ByteBudget(1_000_000);
      const buffer = new ByteBuffer(100_000, budget);
      for (let round = 0; round < 3; round += 1) {
        const chunks = dice.list(dice.integer(0, 12), () => {
          const chunk = Buffer.alloc(dice.integer(0, dice.chance(0.2) ? 9000 : 5));
          return chunk.fill(dice.integer(0, 255));
        });
        for (const chunk of chunks) buffer.push(chunk);
        assert.equal(buffer.length, Buffer.concat(chunks).length);
        assert.deepEqual(Buffer.from(buffer.takeAll()), Buffer.concat(chunks));
      }
      assert.equal(budget.used, 0);
    }
  });

  it('does not modify the chunks that it was given', () => {
    const buffer = new ByteBuffer(10);
    const chunk = Buffer.from('abcdef');
    buffer.push(chunk.subarray(0, 2));
    buffer.push(Buffer.from('XY'));
    assert.equal(chunk.toString(), 'abcdef');
    assert.equal(Buffer.from(buffer.takeAll()).toString(), 'abXY');
  });

  it('accepts exactly bytesMax bytes, and throws above that', () => {
    const buffer = new ByteBuffer(5);
    buffer.push(Buffer.from('abc'));
    buffer.push(Buffer.from('de'));
    assert.throws(() => buffer.push(Buffer.from('f')), TooManyBytes);
    assert.equal(buffer.length, 5);
  });

  it('charges a shared budget for all but the first bytes, and throws 503 when it is exhausted', () => {
    const budget = new ByteBudget(10_000);
    const large = new ByteBuffer(1_000_000, budget);
    large.push(new Uint8Array(BUFFER_FREE_BYTES + 9000));
    assert.equal(budget.used, 9000);
    const other = new ByteBuffer(1_000_000, budget);
    other.push(new Uint8Array(BUFFER_FREE_BYTES));
    assert.throws(() => other.push(new Uint8Array(1)), { problem: 'overloaded', status: 503 });
    assert.equal(budget.used, 9000);
    other.clear();
    large.clear();
    assert.equal(budget.used, 0);
    other.push(new Uint8Array(BUFFER_FREE_BYTES + 10_000));
    assert.equal(budget.used, 10_000);
  });

  it('reuses a buffer only after reuse(), and for one owner at a time', () => {
    const budget = new ByteBudget(1_000_000);
    const fill = (buffer: ByteBuffer, letter: string) => {
      for (const half of [1, 2]) buffer.push(Buffer.alloc(half * 50_000, letter));
      return buffer.takeAll();
    };
    const [one, other] = [new ByteBuffer(200_000, budget), new ByteBuffer(200_000, budget)];
    const first = fill(one, 'a');
    const second = fill(one, 'b');
    assert.notEqual(second.buffer, first.buffer);
    assert(first.every((byte) => byte === 0x61));
    one.reuse();
    const third = fill(other, 'c');
    assert.equal(third.buffer, second.buffer);
    assert.equal(third.length, 150_000);
    assert.notEqual(fill(one, 'd').buffer, third.buffer);
    assert.equal(budget.used, 0);
  });

  it("never reuses the caller's chunk", () => {
    const budget = new ByteBudget(1_000_000);
    const buffer = new ByteBuffer(1_000_000, budget);
    buffer.push(Buffer.alloc(100_000, 'a'));
    const chunk = buffer.takeAll();
    buffer.reuse();
    buffer.push(Buffer.alloc(60_000, 'b'));
    buffer.push(Buffer.alloc(10_000, 'b'));
    assert.notEqual(buffer.takeAll().buffer, chunk.buffer);
    assert(chunk.every((byte) => byte === 0x61));
  });
});
