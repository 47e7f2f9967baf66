/** Each call of `append` keeps its own arguments and callbacks, whatever shares a request with it. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { messages } from '../support/client.ts';
import { startCluster } from '../support/local.ts';
import { waitFor } from '../support/wait.ts';
import { accept, clientOf, fakeNode } from './support.ts';

describe('append() copies its arguments', () => {
  it('uses the write concern of the call when the options object is reused', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const client = clientOf([master]);
    const options = { w: 2 };
    const appends = [client.append('a', options), client.append('b', { w: 2 })];
    options.w = 1;
    appends.push(client.append('c', options));
    const receipts = await Promise.all(appends);
    assert.deepEqual(
      receipts.map(({ w }) => w),
      [2, 2, 1],
    );
  });

  it('uses the signal and onSent of the call when the options object is reused', async (t) => {
    const { client } = await fakeNode(t, accept);
    const sent = new Set<string>();
    const options = { onSent: () => sent.add('first'), signal: t.signal };
    const append = client.append('a', options);
    Object.assign(options, { onSent: () => sent.add('second'), signal: AbortSignal.abort() });
    await append;
    assert.deepEqual([...sent], ['first']);
  });

  it('appends the messages of the call when the array is reused', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const client = clientOf([master]);
    for (const options of [{}, { expectedLength: 2 }]) {
      const batch = ['a', 'b'];
      const append = client.append(batch, options);
      batch.fill('changed');
      await append;
    }
    assert.deepEqual(await messages(master), ['a', 'b', 'a', 'b']);
  });
});

describe('onSent', () => {
  it('is called before an aborted append is stored by the request of a later one', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const { fetch } = globalThis;
    let isDown = true;
    t.mock.method(globalThis, 'fetch', async (url: string, init: RequestInit) => {
      if (isDown) throw new TypeError('fetch failed', { cause: { code: 'ECONNREFUSED' } });
      return fetch(url, init);
    });
    let [isRetrying, wasSent] = [false, false];
    const onRetry = () => {
      isRetrying = true;
    };
    const onSent = () => {
      wasSent = true;
    };
    const client = clientOf([master], { onRetry, backoffBaseMs: 2000, backoffMaxMs: 2000 });
    const abort = new AbortController();
    const first = client.append('a', { signal: abort.signal, onSent }).catch(() => {});
    await waitFor('a retry', () => isRetrying);
    assert.equal(wasSent, false);
    isDown = false;
    await client.append('b');
    abort.abort();
    await first;
    assert.deepEqual([wasSent, await messages(master)], [true, ['a', 'b']]);
  });
});
