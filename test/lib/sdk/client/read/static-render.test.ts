/** Calls in a model of a static render of Next.js. e2e/nextjs/next.release.ts runs the real one. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, it, type TestContext } from 'node:test';
import { clientOf, collected } from '../../../../../harness/sdk/client/support.ts';
import { change, openWallets } from '../../../../../harness/sdk/entities/support.ts';
import { startProxy } from '../../../../../harness/support/http/http-proxy.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';
import type { ReplicatedLogClient } from '../../../../../src/client.ts';

const realFetch = fetch;

const CALLS: Record<string, (log: ReplicatedLogClient) => Promise<unknown>> = {
  read: (log) => log.read({ readConcern: 'linearizable' }),
  readAll: (log) => collected(log.readAll()),
  readCurrent: (log) => collected(log.readCurrent({ tags: ['a'] })),
  get: (log) => log.get(1, { w: 1 }),
  tail: (log) => log.tail().next(),
  tailBatches: (log) => log.tailBatches().next(),
  decide: (log) => log.decide({ tags: ['a'] }, () => null),
  health: (log) => log.health(),
  members: (log) => log.members(),
  consumers: (log) => log.consumers(),
  createConsumer: (log) => log.createConsumer('jobs'),
  deadLetters: (log) => log.deadLetters('jobs'),
  trim: (log) => log.trim(1),
  load: (log) => openWallets(log).load('a'),
};

/** Every `fetch` within `render` rejects with an error that has these fields. Any retry fails its call. */
async function setUp(
  t: TestContext,
  urlCount: number,
  fields: object = { digest: 'DYNAMIC_SERVER_USAGE' },
) {
  const master = await startRecovered(t, []);
  const nodes = [master, await startProxy(t, (path) => master.url + path)].slice(0, urlCount);
  const error = Object.assign(new Error('the route /cache is not static'), fields);
  const storage = new AsyncLocalStorage<boolean>();
  t.mock.method(globalThis, 'fetch', (url: string, init: RequestInit) =>
    storage.getStore() ? Promise.reject(error) : realFetch(url, init),
  );
  const connect = () =>
    clientOf(nodes, { signal: t.signal, onRetry: () => assert.fail('a call retries') });
  const render = <Value>(page: () => Value) => storage.run(true, page);
  const assertEnds = (page: () => Promise<unknown>) =>
    assert.rejects(render(page), (thrown) => thrown === error);
  return { connect, render, assertEnds };
}

for (const urlCount of [1, 2]) {
  describe(`a static render with ${urlCount} URLs`, () => {
    for (const [name, call] of Object.entries(CALLS)) {
      it(`gets its own error from ${name}, beside another request's append`, async (t) => {
        const { connect, assertEnds } = await setUp(t, urlCount);
        const log = connect();
        await Promise.all([assertEnds(() => call(log)), log.append('a')]);
        await assertEnds(() => call(log));
      });
    }

    it('fails no command that shares the cycle of its load', async (t) => {
      const { connect, assertEnds } = await setUp(t, urlCount);
      const wallets = openWallets(connect());
      await Promise.all([
        assertEnds(() => wallets.load('a')),
        wallets.decide('a', () => change(1)),
      ]);
      assert.equal((await wallets.load('a')).version, 1);
    });

    it('blocks no append that is queued behind its own', async (t) => {
      const { connect, render } = await setUp(t, urlCount);
      const log = connect();
      await Promise.all([render(() => log.append('a')), log.append('b'), log.append('c')]);
      assert.deepEqual((await log.read()).messages, ['a', 'b', 'c']);
    });

    it('does not stop a worker that it has started', async (t) => {
      const { connect, render } = await setUp(t, urlCount);
      await connect().append('a');
      const stop = new AbortController();
      await render(() => connect().consume('jobs', { signal: stop.signal }, () => stop.abort()));
      assert(stop.signal.aborted);
    });
  });
}

for (const fields of [
  { code: 'NEXT_STATIC_GEN_BAILOUT' },
  { $$typeof: Symbol.for('react.postpone') },
]) {
  it(`an error with the ${Object.keys(fields)} of a render's end is not retried`, async (t) => {
    const { connect, assertEnds } = await setUp(t, 1, fields);
    await assertEnds(() => connect().consumers());
  });
}
