/** The fence between the handlers of a read model and a connection, with a stand-in for the library. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Fence } from '../../../../../src/lib/sdk/postgres/read-model/transactions/fence.ts';

/** @param respond the connection's response to each statement */
async function openFence(respond: (text: string) => unknown = () => {}) {
  const fence = new Fence(async () => assert.fail('no statement is lost'));
  const sent: string[] = [];
  const query = (text: string) =>
    fence.send(text, async () => {
      sent.push(text);
      return respond(text);
    });
  fence.attach({ query });
  await fence.query('checkpoint');
  return { fence, query, sent };
}

describe('a fence', () => {
  it('runs no handler if the library bypasses it', async (t) => {
    const fence = new Fence(async () => {});
    fence.attach({ query: async () => {} });
    await fence.query('checkpoint');
    const handler = t.mock.fn();
    await assert.rejects(fence.runHandler(1, handler), /cannot observe the statements/);
    assert.equal(handler.mock.callCount(), 0);
  });

  it('drains until a statement no longer times out', async () => {
    let timeouts = 3;
    const { fence, query, sent } = await openFence((text) => {
      if (text !== 'checkpoint' && timeouts-- > 0) throw new Error('Query read timeout');
    });
    await assert.rejects(fence.runHandler(1, () => query('slow')));
    fence.close();
    await fence.drain();
    assert.deepEqual(sent.slice(1), ['slow', ...Array(3).fill('SELECT 1 AS one')]);
  });

  it('drains only after a running operation has ended', async () => {
    const operation = Promise.withResolvers<void>();
    const { fence, query } = await openFence((text) => text === 'slow' && operation.promise);
    await assert.rejects(fence.runHandler(1, () => Promise.all([query('slow'), Promise.reject()])));
    fence.close();
    const draining = fence.drain().then(() => 'drained');
    assert.equal(await Promise.race([draining, setImmediate('waiting')]), 'waiting');
    operation.resolve();
    assert.equal(await draining, 'drained');
  });

  it("lets a handler catch Prisma's error for a missing row", async () => {
    const missing = Object.assign(new Error('no record was found'), { code: 'P2025' });
    const { fence, query } = await openFence((text) => text === '' && Promise.reject(missing));
    await assert.doesNotReject(fence.runHandler(1, () => query('').catch(() => {})));
  });

  it("sends none of its owner's statements after it is closed", async () => {
    const { fence, sent } = await openFence();
    fence.close();
    await assert.rejects(fence.query('late'));
    assert.deepEqual(sent, ['checkpoint']);
  });
});
