/** Each call of `append` keeps its own arguments and callbacks, whatever shares a request with it. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, it } from 'node:test';
import {
  accept,
  clientOf,
  fakeNode,
  inTurn,
  json,
  problem,
  RECEIPT,
  rejectWith,
} from '../../../harness/sdk/client/support.ts';
import { messages, setFaults } from '../../../harness/support/http/client.ts';
import { startCluster } from '../../../harness/support/nodes/local.ts';
import { range } from '../../../harness/support/range.ts';
import { waitFor } from '../../../harness/support/wait.ts';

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
  it('rejects only its own append when it throws', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const client = clientOf([master]);
    const onSent = () => {
      throw new Error('mine');
    };
    const appends = [client.append('a'), client.append('b', { onSent }), client.append('c')];
    const outcomes = await Promise.allSettled(appends);
    assert.deepEqual(
      outcomes.map((outcome) =>
        outcome.status === 'fulfilled' ? outcome.value.seq : outcome.reason.message,
      ),
      [1, 'mine', 3],
    );
  });

  it('runs in the async context of its own call', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const client = clientOf([master]);
    const context = new AsyncLocalStorage<string>();
    const seen = new Set<string>();
    const append = (text: string) =>
      client.append(text, { onSent: () => seen.add(`${text} in ${context.getStore()}`) });
    await Promise.all(['a', 'b'].map((text) => context.run(text, append, text)));
    assert.deepEqual([...seen], ['a in a', 'b in b']);
  });

  it('is called before an aborted append is stored by the request of a later one', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const { fetch } = globalThis;
    let isDown = true;
    t.mock.method(globalThis, 'fetch', async (url: string, init: RequestInit) => {
      if (isDown) throw new TypeError('fetch failed', { cause: { code: 'ECONNREFUSED' } });
      return fetch(url, init);
    });
    let isRetrying = false;
    let wasSent = false;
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

describe('a failing append', () => {
  it('does not block later appends if its options cannot be encoded', async (t) => {
    const { client } = await fakeNode(t, accept);
    await assert.rejects(
      client.append('a', { expectedLength: 1n as unknown as number }),
      TypeError,
    );
    assert.equal((await client.append('b')).seq, 1);
  });

  it('is rejected by onRetry in its own async context, while a later call keeps retrying', async (t) => {
    const context = new AsyncLocalStorage<string>();
    const recovering = rejectWith(503, 'recovering');
    const contexts: unknown[] = [];
    let later: Promise<unknown> | undefined;
    const onRetry = () => {
      if (contexts.push(context.getStore()) === 2) throw new Error('enough');
      later = context.run('later', () => client.append('b'));
    };
    const { client } = await fakeNode(t, inTurn(recovering, recovering, accept), { onRetry });
    await assert.rejects(
      context.run('first', () => client.append('a')),
      /enough/,
    );
    await later;
    assert.deepEqual(contexts, ['first', 'first']);
  });

  it('is not reported as rejected if its probe has stored it', async (t) => {
    let rejectOriginal = () => {};
    const { client, seen } = await fakeNode(t, (res, _, index) => {
      if (index === 0) rejectOriginal = () => json(res, 412, problem(412, 'length-differs'));
      else json(res, index === 1 ? 202 : 200, RECEIPT);
      if (index === 1) rejectOriginal();
    });
    const conditional = client.append('a', { expectedLength: 0 });
    await waitFor('the first request', () => seen.length === 1);
    await client.append('b');
    assert.equal((await conditional).status, 'acknowledged');
  });
});

describe('isDuplicate', () => {
  it('is true after a retry, even if an earlier response has shown the append as new', async (t) => {
    const { client } = await fakeNode(
      t,
      inTurn(
        (res) => json(res, 202, RECEIPT),
        (res) => res.destroy(),
        (res) => json(res, 200, { ...RECEIPT, duplicate: true }),
      ),
    );
    assert.equal((await client.append('a')).isDuplicate, true);
  });
});

describe('drain()', () => {
  it('resolves when at most max appends are unsettled', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1 });
    const client = clientOf([master]);
    await client.drain();
    await setFaults(s1, { errorRate: 1 });
    const drained: number[] = [];
    for (const w of [2, 1, 1]) client.append('a', { w });
    const drains = [0, 2, 1].map((max) => client.drain(max).then(() => drained.push(max)));
    await drains[2];
    assert.deepEqual(drained, [2, 1]);
    await setFaults(s1, { errorRate: 0 });
    await drains[0];
    await assert.rejects(client.drain(-1), RangeError);
  });

  it('bounds the appends of a loop that does not await them', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const client = clientOf([master]);
    let unsettled = 0;
    let peak = 0;
    const texts = range(1, 5000).map(String);
    for (const text of texts) {
      await client.drain(100);
      unsettled += 1;
      client.append(text).then(() => {
        unsettled -= 1;
      });
      // The handlers of settled appends run first.
      await Promise.resolve();
      peak = Math.max(peak, unsettled);
    }
    await client.drain();
    assert(peak <= 101, `${peak} were unsettled`);
    assert.deepEqual(await messages(master), texts);
  });
});
