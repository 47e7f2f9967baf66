import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice, seeds } from '../../../../harness/server/support.ts';
import { FRAME_CHUNK_BYTES } from '../../../../src/lib/server/replication/limits.ts';
import { FrameBody } from '../../../../src/lib/server/replication/stream-body.ts';

/** Creates a body, and counts its `onTaken` calls. */
function open() {
  const calls = { taken: 0 };
  const body = new FrameBody(() => {
    calls.taken += 1;
  });
  return { body, calls, reader: body.stream.getReader() };
}

describe('FrameBody', () => {
  it('hands a chunk straight to a pending read, without reporting progress', async () => {
    const { body, calls, reader } = open();
    const first = reader.read();
    await Promise.resolve();
    body.push(Buffer.from('frame'));
    assert.equal(Buffer.from((await first).value as Uint8Array).toString(), 'frame');
    assert.equal(calls.taken, 0);
  });

  it('releases queued bytes only on demand, in chunks that are views', async () => {
    const { body, calls, reader } = open();
    const bytes = new Uint8Array(3 * FRAME_CHUNK_BYTES - 1);
    body.push(bytes);
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(calls.taken, 0);
    const sizes: number[] = [];
    for (let read = 1; read <= 3; read += 1) {
      const { value } = await reader.read();
      assert.equal(value?.buffer, bytes.buffer);
      sizes.push(value?.length as number);
      assert.equal(calls.taken, read);
    }
    assert.deepEqual(sizes, [FRAME_CHUNK_BYTES, FRAME_CHUNK_BYTES, FRAME_CHUNK_BYTES - 1]);
  });

  it('delivers all bytes in order, for random interleavings of writes and reads', async () => {
    for (const seed of seeds(50)) {
      const dice = new Dice(seed);
      const { body, reader } = open();
      const sent: Buffer[] = [];
      const read: Buffer[] = [];
      let unread = 0;
      for (let step = 0; step < 40 || unread > 0; step += 1) {
        if (step < 40 && dice.chance(0.5)) {
          const bytes = Buffer.alloc(dice.integer(1, 2 * FRAME_CHUNK_BYTES), step);
          sent.push(bytes);
          body.push(bytes);
          unread += bytes.length;
        } else if (unread > 0) {
          const { value } = await reader.read();
          read.push(Buffer.from(value as Uint8Array));
          unread -= (value as Uint8Array).length;
        }
      }
      body.close();
      assert.equal((await reader.read()).done, true);
      assert(Buffer.concat(read).equals(Buffer.concat(sent)), `seed ${seed}`);
    }
  });

  it('accepts writes after the reader has cancelled, without reporting progress', async () => {
    const { body, calls, reader } = open();
    const waiting = reader.read();
    await reader.cancel();
    await waiting;
    body.push(Buffer.from('frame'));
    body.push(Buffer.from('frame'));
    assert.equal(calls.taken, 0);
  });
});
