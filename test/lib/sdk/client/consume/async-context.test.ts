/** The stores of `AsyncLocalStorage` that a handler sees. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, it, type TestContext } from 'node:test';
import { deliver, scriptedNode } from '../../../../../harness/sdk/client/consume/fake-node.ts';
import { startWorker } from '../../../../../harness/sdk/client/consume/support.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import type { ConsumeOptions, Handler } from '../../../../../src/client.ts';

const tenant = new AsyncLocalStorage<string>();

/** Calls `consume` as the tenant `caller`, and returns the tenant with which each of three handlers starts. */
async function listTenants(t: TestContext, handler: Handler, options: ConsumeOptions = {}) {
  const node = await scriptedNode(t, { fetches: [deliver([1, 2]), deliver([3])] });
  const tenants: unknown[] = [];
  const record: Handler = (entry) => {
    tenants.push(tenant.getStore());
    return handler(entry);
  };
  const worker = tenant.run('caller', () => startWorker(t, node.client, options, record));
  await worker.until(3);
  return tenants;
}

describe('each handler starts with the context of the call of consume', () => {
  const expected = ['caller', 'caller', 'caller'];

  for (const concurrency of [1, 4]) {
    it(`after enterWith in another handler, with a concurrency of ${concurrency}`, async (t) => {
      const tenants = await listTenants(t, () => tenant.enterWith('ann'), { concurrency });
      assert.deepEqual(tenants, expected);
    });
  }

  it('after enterWith in onError', async (t) => {
    const onError = () => tenant.enterWith('ann');
    assert.deepEqual(await listTenants(t, () => assert.fail(), { onError }), expected);
  });
});

describe('the context that a handler has entered applies', () => {
  it('to onError', async (t) => {
    const seen: unknown[] = [];
    const fail: Handler = ({ seq }) => {
      tenant.enterWith(`tenant ${seq}`);
      throw new Error('no luck');
    };
    await listTenants(t, fail, { onError: () => void seen.push(tenant.getStore()) });
    await waitFor('three errors', () => seen.length === 3);
    assert.deepEqual(seen, ['tenant 1', 'tenant 2', 'tenant 3']);
  });

  it('to the append of its result', async (t) => {
    const { client } = await scriptedNode(t, { fetches: [deliver([1])] });
    const seen: unknown[] = [];
    t.mock.method(client, 'append', async () => void seen.push(tenant.getStore()));
    startWorker(t, client, {}, () => {
      tenant.enterWith('ann');
      return { message: 'done', tags: [] };
    });
    await waitFor('the append', () => seen.length === 1);
    assert.deepEqual(seen, ['ann']);
  });
});
