/** Piped input is split into parts at pauses and at a size limit. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { bufferParts, PART_END } from '../../../src/lib/cli/input.ts';

describe('the parts of a pipe', () => {
  it('end at a pause and at the end of the input', async () => {
    let resume = () => {};
    async function* stream(): AsyncGenerator<Uint8Array> {
      yield Buffer.from('a');
      yield Buffer.from('b');
      await new Promise<void>((resolve) => {
        resume = resolve;
      });
      yield Buffer.from('c');
    }
    const seen: [string, boolean][] = [];
    for await (const { chunks, isLast } of bufferParts(stream())) {
      const text = Buffer.concat([...(chunks() as Iterable<Uint8Array>)]).toString();
      seen.push([text, isLast]);
      // The stream stays paused until the first part has been yielded.
      resume();
    }
    assert.deepEqual(seen, [
      ['ab', false],
      ['c', true],
    ]);
  });

  it('end at 16 MiB without a pause', async () => {
    const chunk = new Uint8Array(PART_END.bytes / 4);
    async function* endless(): AsyncGenerator<Uint8Array> {
      for (;;) yield chunk;
    }
    for await (const { chunks } of bufferParts(endless())) {
      assert.equal([...(chunks() as Iterable<Uint8Array>)].length, 4);
      break;
    }
  });
});
