/** Failures beyond the course, in which `examples/minimal/` goes wrong and the product does not. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { type Implementation, startCluster } from '../../harness/course/cluster.ts';
import { DEADLINE_MS } from '../../harness/support/wait.ts';
import { MINIMAL, PRODUCT } from './implementations.ts';

const OPTIONS = { concurrency: 2, timeout: 10 * DEADLINE_MS };

describe('after a restart of the master', OPTIONS, () => {
  /** Appends one message before the restart and one after it. Both get 201 with `w=3`. */
  async function listAfterRestart(t: TestContext, implementation: Implementation) {
    const cluster = await startCluster(t, implementation);
    await cluster.append('old', 3);
    await cluster.kill('master');
    await cluster.start('master');
    await cluster.untilHealth('ok', ['Healthy', 'Healthy']);
    await cluster.append('new', 3);
    return Promise.all(['master', 's1', 's2'].map((id) => cluster.list(id)));
  }

  it('the minimal example loses acknowledged messages, and its nodes diverge', async (t) => {
    assert.deepEqual(await listAfterRestart(t, MINIMAL), [['new'], ['old'], ['old']]);
  });

  it('the product has every acknowledged message on every node', async (t) => {
    assert.deepEqual(await listAfterRestart(t, PRODUCT), Array(3).fill(['old', 'new']));
  });
});

describe('if a client retries an append with its idempotency key', OPTIONS, () => {
  async function listAfterRetry(t: TestContext, implementation: Implementation) {
    const cluster = await startCluster(t, implementation, { secondaries: [] });
    const send = () => cluster.post('pay', 1, { 'idempotency-key': 'order-17' });
    await send();
    await send();
    return cluster.list('master');
  }

  it('the minimal example stores the message twice', async (t) => {
    assert.deepEqual(await listAfterRetry(t, MINIMAL), ['pay', 'pay']);
  });

  it('the product stores the message once', async (t) => {
    assert.deepEqual(await listAfterRetry(t, PRODUCT), ['pay']);
  });
});
