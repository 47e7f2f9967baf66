import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { Health } from '../../../../../src/lib/sdk/client/admin/health.ts';
import { CancelScope } from '../../../../../src/lib/sdk/client/cancel-scope.ts';
import { NoAnswerError } from '../../../../../src/lib/sdk/client/errors.ts';
import {
  PROBE_INTERVAL_MS,
  ReadRouter,
} from '../../../../../src/lib/sdk/client/read/read-router.ts';
import { type Transport, toClientError } from '../../../../../src/lib/sdk/client/transport.ts';

/** A router of the nodes a, b and c, of which c is the master. A node without a length hangs. */
function setUp(t: TestContext, hasExplicitTimeout = false) {
  const world = { now: 0, lengths: {} as Record<string, number>, probed: [] as string[] };
  t.mock.method(performance, 'now', () => world.now);
  const open = async (outer: CancelScope, url: string) => {
    world.probed.push(url);
    if (!(url in world.lengths)) await outer.within(new Promise(() => {}));
    const headers = new Headers({ 'log-length': `${world.lengths[url]}`, 'log-epoch': '1' });
    return { response: { headers }, scope: new CancelScope([]) };
  };
  const transport = { hasExplicitTimeout, open } as unknown as Transport;
  const health = async (_: unknown, url: string) =>
    ({ role: url === 'c' ? 'master' : 'secondary' }) as Health;
  const abort = new AbortController();
  t.after(() => abort.abort());
  const router = new ReadRouter(['a', 'b', 'c'], transport, abort.signal, health);
  const firstNode = async (mayBeStale = true) =>
    (await router.plan(new CancelScope([]), mayBeStale)).urls[0];
  return { world, router, firstNode };
}

const pending = (url: string) => ({ url, isPending: true });
const refused = (url: string) => ({ url, isPending: false, error: new NoAnswerError('refused') });

describe('ReadRouter', () => {
  it('does not return to a node that has failed', (t) => {
    const { router } = setUp(t);
    router.noteResponse('b', [refused('a')]);
    assert.deepEqual([router.order(), router.isOnDetour], [['b', 'c', 'a'], false]);
  });

  it('returns to the first node that was only slow', async (t) => {
    const { world, router } = setUp(t);
    router.noteResponse('c', [refused('a'), pending('b')]);
    world.lengths.b = 0;
    world.now += PROBE_INTERVAL_MS;
    await router.probe();
    assert.equal(router.current, 'b');
  });

  it('treats the deadline of a request as slowness', async (t) => {
    const { router } = setUp(t);
    const scope = new CancelScope([]);
    scope.expireIn(1);
    router.leave('a', toClientError('a', await scope.sleep(60_000).catch((error) => error)));
    assert.deepEqual([router.current, router.isOnDetour], ['b', true]);
  });

  it('probes a node that hangs once per interval, and reads do not wait for the response', async (t) => {
    const { world, router, firstNode } = setUp(t);
    router.noteResponse('b', [pending('a')]);
    for (; world.now < 3 * PROBE_INTERVAL_MS; world.now += 100)
      assert.equal(await firstNode(), 'b');
    assert.deepEqual(world.probed, ['a', 'a']);
  });

  it('starts the first read after an idle period at the recovered node', async (t) => {
    const { world, router, firstNode } = setUp(t);
    router.noteResponse('b', [pending('a')]);
    world.lengths.a = 0;
    world.now += 60_000;
    assert.equal(await firstNode(), 'a');
  });

  it('returns only when the node has all that reads have seen meanwhile', async (t) => {
    const { world, router } = setUp(t);
    router.noteResponse('b', [pending('a')]);
    router.noteLength(5);
    const nodes = [];
    for (world.lengths.a = 4; world.lengths.a <= 5; world.lengths.a += 1) {
      world.now += PROBE_INTERVAL_MS;
      await router.probe();
      nodes.push(router.current);
    }
    assert.deepEqual(nodes, ['b', 'a']);
  });

  it('returns after an append at the preferred node, whatever earlier reads then report', (t) => {
    const { router } = setUp(t);
    router.noteResponse('b', [pending('a')]);
    router.noteAppend('c');
    assert.equal(router.current, 'b');
    router.noteAppend('a');
    router.noteResponse('b', []);
    assert.equal(router.current, 'a');
  });

  it('with an explicit timeoutMs, lets a read that may be stale follow a hedge only to the master', async (t) => {
    const { router, firstNode } = setUp(t, true);
    router.noteResponse('b', [pending('a')]);
    assert.deepEqual([await firstNode(false), await firstNode()], ['b', 'a']);
    router.noteResponse('c', [pending('a')]);
    assert.equal(await firstNode(), 'c');
  });
});
