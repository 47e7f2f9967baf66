/** An address that redirects, as at a proxy that sends http:// to https://. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { clientOf, fakeNode } from '../../../../harness/sdk/client/support.ts';
import { freePort } from '../../../../harness/support/nodes/port.ts';
import type { ReplicatedLogClient, Retry } from '../../../../src/client.ts';
import { describeFailure } from '../../../../src/lib/server/replication/peer-rpc.ts';

const NAMED = /it returned a redirect, .*; use the address that it redirects to/;

const CALLS: Record<string, (log: ReplicatedLogClient) => Promise<unknown>> = {
  health: (log) => log.health(),
  append: (log) => log.append('a'),
  read: (log) => log.read(),
  tail: (log) => log.tail().next(),
  consume: (log) => log.consume('jobs', {}, () => {}),
};

function startRedirect(t: TestContext) {
  return fakeNode(t, (res) => res.writeHead(301, { location: '/elsewhere' }).end());
}

describe('a redirect is named', () => {
  for (const [name, call] of Object.entries(CALLS)) {
    it(`by ${name}, also beside nodes that are down`, async (t) => {
      const redirect = await startRedirect(t);
      const down = { url: `http://127.0.0.1:${await freePort()}` };
      const alsoDown = { url: `http://127.0.0.1:${await freePort()}` };
      for (const nodes of [[redirect], [down, redirect, alsoDown]]) {
        const log = clientOf(nodes, { onRetry: ({ error }: Retry) => assert.fail(error) });
        await assert.rejects(call(log), NAMED);
      }
    });
  }

  it('by a node whose peer returns it', async (t) => {
    const { url } = await startRedirect(t);
    assert.match(String(await fetch(url, { redirect: 'error' }).catch(describeFailure)), NAMED);
  });
});
