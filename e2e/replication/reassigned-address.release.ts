/**
 * An address is reassigned to another node while a peer connects to it, as when restarted
 * containers swap addresses. The peer must not keep using that connection to the wrong node.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { FaultyProxy } from '../../harness/chaos/clusters/proxy.ts';
import { append, health } from '../../harness/support/http/client.ts';
import { type Member, processes } from '../../harness/support/nodes/processes.ts';
import { urlAt } from '../../harness/support/nodes/transport.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';

/** How long an append may wait for all nodes before it returns 202. */
const BOUND = { prefer: 'wait=20' };

/** A proxy to this port, closed after the test. */
async function address(t: TestContext, port: number): Promise<FaultyProxy> {
  const proxy = await new FaultyProxy(port).listen();
  t.after(() => proxy.close());
  return proxy;
}

/** The master's health entry for one secondary. */
async function secondary(master: { readonly url: string }, id: string) {
  const { secondaries } = await health(master);
  return secondaries.find((item: { id: string }) => item.id === id);
}

describe('an address that is reassigned to another node and back', () => {
  for (const to of ['another member', 'the master itself']) {
    it(`via ${to}: the master finds the member again`, async (t) => {
      const addresses = new Map<number, FaultyProxy>();
      const peerUrl = async (port: number) => {
        const proxy = await address(t, port);
        addresses.set(port, proxy);
        return urlAt(proxy.port);
      };
      const members = await processes.startMembers(t, 3, {}, { peerUrl });
      const master = await members.waitUntilHealthy();
      const [lost, other] = members.others(master) as [Member, Member];
      const taker = to === 'another member' ? other : master;
      const link = addresses.get(lost.port) as FaultyProxy;
      await lost.kill();
      link.retarget(taker.port);
      await waitFor('the wrong node to respond', async () => {
        const { lastError } = await secondary(master, lost.id);
        return /^(a node named . responds at the address of|it is the same node as)/.test(
          lastError,
        );
      });
      await lost.start();
      link.retarget(lost.port);
      assert.equal(await members.waitUntilHealthy(), master);
      assert.equal((await append(master, { message: 'all', w: 3 }, BOUND)).status, 201);
    });
  }

  it('via another member: a client finds the master', async (t) => {
    const members = await processes.startMembers(t);
    const master = await members.waitUntilHealthy();
    const links = await Promise.all(members.nodes.map(({ port }) => address(t, port)));
    const link = links[members.nodes.indexOf(master)] as FaultyProxy;
    link.retarget((members.others(master)[0] as Member).port);
    const nodes = [...links.filter((item) => item !== link), link].map(
      ({ port }) => `http://127.0.0.1:${port}`,
    );
    const client = new ReplicatedLogClient({ nodes, signal: AbortSignal.timeout(DEADLINE_MS) });
    const appending = client.append('found');
    await waitFor('the client to connect', () => link.connections > 0);
    link.retarget(master.port);
    assert.equal((await appending).seq, 1);
  });
});
