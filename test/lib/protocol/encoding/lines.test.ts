import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice, seeds, textOf } from '../../../../harness/server/support.ts';
import { ByteBudget } from '../../../../src/lib/protocol/encoding/byte-buffer.ts';
import { LineSplitter, LineTooLong } from '../../../../src/lib/protocol/encoding/lines.ts';

/** The lines of these chunks. Text after the last newline is marked with '...'. */
function split(chunks: readonly (string | Buffer)[], bytesMax = 1000): string[] {
  const budget = new ByteBudget(1000);
  const splitter = new LineSplitter(bytesMax, budget);
  const bytes = chunks.map((chunk) => Buffer.from(chunk as string));
  const lines = bytes.flatMap((chunk) => [...splitter.push(chunk)].map(textOf));
  const rest = splitter.remainder();
  assert.equal(budget.used, 0);
  return rest === null ? lines : [...lines, `${textOf(rest)}...`];
}

describe('LineSplitter', () => {
  const table: [chunks: string[], lines: string[]][] = [
    [[], []],
    [['a\nb\n'], ['a', 'b']],
    [['a\nb'], ['a', 'b...']],
    [
      ['a', 'b\nc', '', '\n'],
      ['ab', 'c'],
    ],
    [['a\r\nb\r\n'], ['a\r', 'b\r']],
    [['\n \t\r\n\na\n\n'], ['a']],
    [['a\n \t'], ['a']],
  ];
  for (const [chunks, lines] of table) {
    it(`splits ${JSON.stringify(chunks)} into ${JSON.stringify(lines)}`, () => {
      assert.deepEqual(split(chunks), lines);
    });
  }

  it('accepts a line of exactly bytesMax bytes, and throws for a longer one', () => {
    assert.deepEqual(split(['abc\ndef\n'], 3), ['abc', 'def']);
    assert.throws(() => split(['ab', 'cd\n'], 3), LineTooLong);
    assert.throws(() => split(['a\nbcde'], 3), { message: 'a line exceeds the limit of 3 bytes' });
  });

  it('yields the earlier lines of a chunk before it throws for an oversized line', () => {
    const splitter = new LineSplitter(3);
    const lines = splitter.push(Buffer.from('a\nbcde\n'));
    assert.equal(textOf(lines.next().value as Uint8Array), 'a');
    assert.throws(() => lines.next(), LineTooLong);
  });

  it('yields the same lines for 300 random texts, wherever the chunks are split', () => {
    for (const seed of seeds(300)) {
      const dice = new Dice(seed);
      const text = dice.list(20, () => dice.text(4)).join(dice.pick(['\n', '\n\n', '']));
      const bytes = Buffer.from(text);
      const chunks: Buffer[] = [];
      for (let at = 0; at < bytes.length; at += chunks.at(-1)?.length ?? 0) {
        chunks.push(bytes.subarray(at, at + dice.integer(1, 7)));
      }
      const lines = split(chunks).map((line) => line.replace(/\.{3}$/, ''));
      const expected = text.split('\n').filter((line) => line.trim() !== '');
      assert.deepEqual(lines, expected);
    }
  });
});
