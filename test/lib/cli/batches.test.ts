/** Input lines are grouped into bounded batches. A part with an invalid line yields no messages. */
import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { describe, it } from 'node:test';
import {
  BATCH_LENGTH,
  BATCH_MESSAGES,
  readInputLines,
  splitIntoBatches,
} from '../../../src/lib/cli/batches.ts';
import { EXIT } from '../../../src/lib/cli/errors.ts';
import type { Part } from '../../../src/lib/cli/input.ts';

const bytes = (text: string) => Buffer.from(text);

/** Collects the batches of these parts until the input ends or throws. */
async function batchesIn(parts: readonly string[] | readonly Buffer[], isDeterministic = false) {
  async function* input(): AsyncGenerator<Part> {
    for (const [index, text] of parts.entries()) {
      const chunk = typeof text === 'string' ? bytes(text) : text;
      yield { chunks: () => [chunk], isLast: index === parts.length - 1 };
    }
  }
  const batches: string[][] = [];
  try {
    for await (const batch of splitIntoBatches(readInputLines(input(), isDeterministic)))
      batches.push(batch);
    return { batches, error: null };
  } catch (error) {
    return { batches, error: error as Error & { exitCode: number } };
  }
}

describe('input lines', () => {
  it('are flushed after each part, unless batching is deterministic', async () => {
    const parts = ['a\nb', 'c\nd\n'];
    assert.deepEqual((await batchesIn(parts)).batches, [['a'], ['bc', 'd']]);
    assert.deepEqual((await batchesIn(parts, true)).batches, [['a', 'bc', 'd']]);
  });

  it('are dropped for the whole part if any of its lines is invalid, even the last', async () => {
    const latin1 = (text: string) => Buffer.from(text, 'latin1');
    const { batches, error } = await batchesIn([bytes('a\nb\n'), latin1('c\n\xff\nd\n')]);
    assert.deepEqual(batches, [['a', 'b']]);
    assert.match(error?.message ?? '', /^line 4 is not valid UTF-8/);
    assert.equal(error?.exitCode, EXIT.badInput);
    const many = `${'line\n'.repeat(2 * BATCH_MESSAGES)}without end\xff`;
    assert.deepEqual((await batchesIn([latin1(many)])).batches, []);
  });
});

describe('a batch', () => {
  it('is limited by message count and by total length', async () => {
    const countsOf = async (messages: string[]) =>
      (await Readable.from(splitIntoBatches([messages])).toArray()).map(({ length }) => length);
    const many = Array.from({ length: 2 * BATCH_MESSAGES + 1 }, String);
    assert.deepEqual(await countsOf(many), [BATCH_MESSAGES, BATCH_MESSAGES, 1]);
    const half = 'x'.repeat(BATCH_LENGTH / 2);
    assert.deepEqual(await countsOf(['a', half, half, half + half + half, 'b']), [2, 1, 1, 1]);
  });
});
