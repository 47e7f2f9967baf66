/** The client cannot reach the master, but the other members can. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { FaultyProxy } from '../../../harness/chaos/clusters/proxy.ts';
import {
  accept,
  clientOf,
  fakeNode,
  type Handler,
  json,
  rejectWith,
} from '../../../harness/sdk/client/support.ts';
import { messages } from '../../../harness/support/http/client.ts';
import { startMembers } from '../../../harness/support/nodes/local.ts';
import { freePort } from '../../../harness/support/nodes/port.ts';
import { NEVER_MS } from '../../../harness/support/time.ts';
import { DEADLINE_MS, waitFor } from '../../../harness/support/wait.ts';
import type { Retry } from '../../../src/client.ts';

/** No request times out during a test, so only a change of the route can complete a call. */
const NO_TIMEOUT = { timeoutMs: NEVER_MS };

const FAULTS: Record<string, (link: FaultyProxy) => unknown> = {
  'refuses connections': (link) => link.close(),
  'drops packets': (link) => link.inject('half-open'),
};

/** Three members, and a client that reaches the master through `link`. */
async function startWithLink(t: TestContext) {
  const members = await startMembers(t);
  const master = await members.waitUntilHealthy();
  const link = await new FaultyProxy(master.port).listen();
  t.after(() => link.close());
  const direct = `http://127.0.0.1:${link.port}`;
  const nodes = [{ url: direct }, ...members.others(master)];
  const newClient = () =>
    clientOf(nodes, { ...NO_TIMEOUT, signal: AbortSignal.timeout(DEADLINE_MS) });
  return { members, master, link, direct, newClient };
}

describe('a client whose link to the master', () => {
  for (const [fault, inject] of Object.entries(FAULTS)) {
    it(`${fault} writes through a member, and returns to the master afterwards`, async (t) => {
      const { members, master, link, direct, newClient } = await startWithLink(t);
      const [connected, fresh] = [newClient(), newClient()];
      await connected.append('a');
      await inject(link);
      await fresh.append('b');
      await Promise.all(['c', 'd', 'e'].map((text) => connected.append(text)));
      assert.deepEqual((await messages(master)).sort(), ['a', 'b', 'c', 'd', 'e']);
      assert.equal((await fresh.get(2, { w: 'all' })).acked.length, 3);
      assert.equal(await fresh.trim(2), 2);

      link.heal();
      await link.listen();
      const { mock } = t.mock.method(globalThis, 'fetch');
      await waitFor('a request to the master', async () => {
        await connected.get(2, { w: 1 });
        return mock.calls.some(({ arguments: [url] }) => url === `${direct}/messages/2?w=1`);
      });
      // This client has made no call since the fault, so its cached route still leads to a member.
      const successor = await fresh.handOver();
      assert.equal(successor.master, (await members.master()).id);
    });
  }
});

const MEMBERS = ['a', 'b', 'c'].map((id) => ({ id, url: `http://${id}.invalid:8080` }));
const MASTER = { ...MEMBERS[1], epoch: 1 };
const HEALTH = { status: 'ok', master: MASTER, members: MEMBERS, epoch: 1, length: 0 };

/** A member that follows b, and responds to every request but `/health` with `respond`. */
function follower(t: TestContext, nodeId: string, respond: Handler) {
  return fakeNode(t, (res, seen, index) => {
    if (seen.url === '/health') json(res, 200, { ...HEALTH, nodeId, role: 'secondary' });
    else respond(res, seen, index);
  });
}

const forwarding: Handler = (res, { method }) =>
  method === 'POST' ? accept(res) : rejectWith(404, 'not-found')(res);

describe('a client that cannot reach the master', () => {
  const unableToForward = {
    'do not forward': rejectWith(421, 'not-master', { master: MASTER }),
    'cannot reach it either': rejectWith(503, 'no-master'),
  };
  for (const [why, respond] of Object.entries(unableToForward)) {
    it(`sends no append to members that ${why}, and retries quickly`, async (t) => {
      const followers = [await follower(t, 'a', respond), await follower(t, 'c', respond)];
      const down = { url: `http://127.0.0.1:${await freePort()}` };
      const retries: Retry[] = [];
      const onRetry = (retry: Retry) => {
        if (retries.push(retry) === 3) throw retry.error;
      };
      const backoff = { backoffBaseMs: DEADLINE_MS, backoffMaxMs: DEADLINE_MS };
      const client = clientOf([...followers, down], { ...backoff, onRetry });
      const onSent = t.mock.fn();
      await assert.rejects(client.append('a', { onSent }), /follow b, which is unreachable/);
      assert.equal(onSent.mock.callCount(), 0);
      assert(retries.every(({ pauseMs }) => pauseMs <= 250));
    });

    it(`appends through the only member that forwards, if the others ${why}`, async (t) => {
      const nodes = [await follower(t, 'a', respond), await follower(t, 'c', forwarding)];
      const down = { url: `http://127.0.0.1:${await freePort()}` };
      await clientOf([...nodes, down]).append('a', { signal: AbortSignal.timeout(DEADLINE_MS) });
      const posts = nodes.map(({ seen }) => seen.filter(({ method }) => method === 'POST').length);
      assert.deepEqual(posts, [0, 1]);
    });
  }

  it('leaves a forwarding member that hangs for another member', async (t) => {
    let hung: string | undefined;
    const member = (nodeId: string) =>
      fakeNode(t, (res, seen, index) => {
        if (seen.method === 'POST') hung ??= nodeId;
        if (hung === nodeId) return;
        if (seen.url === '/health') json(res, 200, { ...HEALTH, nodeId, role: 'secondary' });
        else forwarding(res, seen, index);
      });
    const down = { url: `http://127.0.0.1:${await freePort()}` };
    const client = clientOf([await member('a'), down, await member('c')], NO_TIMEOUT);
    await client.append('a', { signal: AbortSignal.timeout(DEADLINE_MS) });
  });

  it('sends no handover or member change to a forwarding member', async (t) => {
    const followers = [await follower(t, 'a', forwarding), await follower(t, 'c', forwarding)];
    const down = { url: `http://127.0.0.1:${await freePort()}` };
    const onRetry = ({ error }: Retry) => {
      throw error;
    };
    const client = clientOf([...followers, down], { onRetry });
    await client.append('a');
    await assert.rejects(client.handOver(), /unreachable/);
    await assert.rejects(client.addMember('d'), /unreachable/);
    await assert.rejects(client.removeMember('c'), /unreachable/);
    const paths = followers.flatMap(({ seen }) => seen.map(({ url }) => url));
    assert.doesNotMatch(paths.join(), /handover|members/);
  });
});

it('a pending append stays at a master that responds to health checks', async (t) => {
  let release = () => {};
  const master = await fakeNode(t, (res, { url }) => {
    if (url === '/health') json(res, 200, { ...HEALTH, nodeId: 'b', role: 'master' });
    else release = () => accept(res);
  });
  const other = await follower(t, 'a', forwarding);
  const client = clientOf([master, other]);
  const appending = client.append('a');
  const checks = () => master.seen.filter(({ url }) => url === '/health').length;
  await waitFor('two checks after the search', () => checks() >= 3);
  release();
  await appending;
  assert(other.seen.every(({ method }) => method === 'GET'));
});
