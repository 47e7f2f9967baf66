/** Calls in a model of the caches and the clock of Next.js. e2e/nextjs/next.release.ts runs the real one. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, it, type TestContext } from 'node:test';
import { clientOf, collected } from '../../../../../harness/sdk/client/support.ts';
import { change, openWallets } from '../../../../../harness/sdk/entities/support.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';
import type { ReplicatedLogClient } from '../../../../../src/client.ts';

interface Render {
  /** The requests that a cache could serve. */
  readonly incrementalCache?: string[];
  /** Set in a static render, whose `fetch` rejects with it. */
  readonly end?: Error;
}

const realFetch = fetch;
const END = Object.assign(new Error('the prerender is complete'), { digest: 'HANGING_PROMISE' });

function setGlobal(t: TestContext, name: string, value: unknown): void {
  Reflect.set(globalThis, Symbol.for(name), value);
  t.after(() => Reflect.deleteProperty(globalThis, Symbol.for(name)));
}

/** Patches `fetch` as this version does. `traced` gets the method of each request that the global `fetch` sees. */
async function setUp(t: TestContext, version: 15 | 16) {
  const log = clientOf([await startRecovered(t, [])], { signal: t.signal });
  await log.append('a', { tags: ['a'] });
  const renders = new AsyncLocalStorage<Render>();
  const units = new AsyncLocalStorage<{ phase: string }>();
  const traced = new Set<unknown>();
  const patched = async (url: string, init?: RequestInit) => {
    traced.add(init?.method);
    const render = renders.getStore();
    if (render?.end) throw render.end;
    render?.incrementalCache?.push(url);
    return realFetch(url, init);
  };
  globalThis.fetch = patched as typeof fetch;
  t.after(() => {
    globalThis.fetch = realFetch;
  });
  setGlobal(t, 'next-patch', true);
  if (version === 15) Object.assign(fetch, { __nextGetStaticStore: () => renders });
  else {
    setGlobal(t, '@next/work-async-storage@16.5.3', renders);
    setGlobal(t, '@next/work-unit-async-storage@16.5.3', units);
  }
  const run = <Value>(render: Render, work: () => Value, phase = 'render') =>
    renders.run(render, () => units.run({ phase }, work));
  return { log, run, renders, traced };
}

/** Runs one job, and returns what `handle` has returned. */
async function runJob<Value>(log: ReplicatedLogClient, handle: () => Value) {
  const stop = new AbortController();
  let result: Promise<Value> | undefined;
  await log.consume('jobs', { tags: ['a'], signal: stop.signal }, async () => {
    result = Promise.resolve(handle());
    await result.finally(() => stop.abort());
  });
  return result;
}

for (const [version, how] of [
  [15, 'exposes its storage'],
  [16, 'is hidden by a wrapper'],
] as const) {
  it(`concurrent reads end a static render if the fetch of Next.js ${how}`, async (t) => {
    const { log, run } = await setUp(t, version);
    await log.read();
    const outside = log.get(1);
    const reads = run({ end: END }, () => Promise.allSettled([log.get(1), log.read()]));
    assert.deepEqual(await reads, Array(2).fill({ status: 'rejected', reason: END }));
    assert.equal((await outside).seq, 1);
  });

  it(`no cache can serve a request if the fetch of Next.js ${how}`, async (t) => {
    const { log, run, traced } = await setUp(t, version);
    const incrementalCache: string[] = [];
    const callAll = async () => {
      await log.append('b');
      await log.read();
      for await (const _ of log.tail()) break;
      await runJob(log, () => openWallets(log).decide('a', () => change(1)));
    };
    await run({ incrementalCache }, callAll, 'action');
    assert.deepEqual(incrementalCache, []);
    assert(traced.has('GET') && traced.has('POST'));
  });

  it(`a read ends a static render if the fetch of Next.js ${how}`, async (t) => {
    const { log, run } = await setUp(t, version);
    await assert.rejects(
      run({ end: END }, () => log.read()),
      END,
    );
  });

  it(`an append outlives a static render if the fetch of Next.js ${how}`, async (t) => {
    const { log, run } = await setUp(t, version);
    assert.equal((await run({ end: END }, () => log.append('b'))).seq, 2);
  });
}

describe('the handler of a worker', () => {
  it('bypasses the cache of the page that has started it with its own fetch', async (t) => {
    const { log, run } = await setUp(t, 16);
    const incrementalCache: string[] = [];
    await run({ incrementalCache }, () => runJob(log, () => fetch('data:,')));
    assert.deepEqual(incrementalCache, []);
  });

  it('reads after the end of the static render that has started it', async (t) => {
    const { log, run } = await setUp(t, 16);
    const page = await run({ end: END }, () => runJob(log, () => log.read()));
    assert.deepEqual(page?.messages, ['a']);
  });

  it('keeps the context of the route that has started it', async (t) => {
    const { log, run, renders } = await setUp(t, 16);
    const route = {};
    assert.equal(await run(route, () => runJob(log, () => renders.getStore()), 'action'), route);
  });
});

describe('a prerender with cacheComponents sees no clock and no random number', () => {
  const calls: Record<string, (log: ReplicatedLogClient) => Promise<unknown>> = {
    read: (log) => log.read(),
    'read with an age': (log) => log.read({ since: '1h' }),
    readAll: (log) => collected(log.readAll()),
    get: (log) => log.get(1),
    tail: (log) => log.tail({ since: '2026-01-01T00:00:00Z' }).next(),
    decide: (log) => log.decide({ tags: ['a'] }, () => null),
    health: (log) => log.health(),
    consumers: (log) => log.consumers(),
    load: (log) => openWallets(log).load('a'),
    "an entity's decide": (log) => openWallets(log).decide('a', () => null),
  };
  for (const [name, call] of Object.entries(calls)) {
    it(`in ${name}`, async (t) => {
      const { log, run, renders } = await setUp(t, 16);
      const seen: string[] = [];
      const watch = (source: object, method: string) => {
        const original = Reflect.get(source, method).bind(source);
        t.mock.method(source as Record<string, () => unknown>, method, (...args: unknown[]) => {
          if (renders.getStore()) seen.push(method);
          return original(...args);
        });
      };
      watch(Date, 'now');
      watch(Math, 'random');
      watch(crypto, 'getRandomValues');
      await assert.rejects(
        run({ end: END }, () => call(log)),
        END,
      );
      assert.deepEqual(seen, []);
    });
  }
});
