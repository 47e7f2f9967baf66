/** At which node a gateway reads the log after a failure. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { senderTo, startGateway } from '../../harness/streams/gateway.ts';
import { type HasUrl, setFaults } from '../../harness/support/http/client.ts';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import { startElected } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** Three members behind proxies. The first in `proxies` lags, and the second is the master's. */
async function startLaggingFirst(t: TestContext) {
  const [, master, lagging, other] = await startElected(t);
  await setFaults(lagging, { delayMs: 700 });
  const start = (node: HasUrl) => startProxy(t, node);
  const proxies = [await start(lagging), await start(master), await start(other)] as const;
  return { master, proxies };
}

type Proxy = Awaited<ReturnType<typeof startProxy>>;

const countTails = ({ requests }: Proxy) =>
  requests.filter(({ headers }) => headers.accept === 'text/event-stream').length;
const countReads = ({ requests }: Proxy) =>
  requests.filter(({ url }) => url?.includes('linearizable')).length;

describe('a gateway with a lagging secondary first in --nodes', { concurrency: 2 }, () => {
  it('confirms its reads at the master', async (t) => {
    const { proxies } = await startLaggingFirst(t);
    const send = senderTo(await startGateway(t, proxies));
    const before = countReads(proxies[1]);
    await send('PUT', '/a', 'text');
    assert.equal((await send('GET', '/a')).text, 'text');
    assert(countReads(proxies[1]) > before);
  });

  for (const writer of ['itself', 'another gateway']) {
    it(`returns to the master after a lost connection, while ${writer} writes`, async (t) => {
      const { master, proxies } = await startLaggingFirst(t);
      const [lagging, ofMaster] = proxies;
      const gateway = await startGateway(t, proxies);
      const send = senderTo(writer === 'itself' ? gateway : await startGateway(t, [master]));
      await waitFor('the tail at the master', () => countTails(ofMaster) > 0);
      ofMaster.server.closeAllConnections();
      await waitFor('the tail at the secondary', () => countTails(lagging) > 0);
      const before = countTails(ofMaster);
      await send('PUT', '/a');
      await waitFor('the tail to return', async () => {
        await send('POST', '/a', 'x');
        return countTails(ofMaster) > before;
      });
    });
  }
});
