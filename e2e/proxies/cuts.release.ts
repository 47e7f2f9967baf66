/** Through real proxies, a call whose response is cut returns a whole result or an error. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it, type TestContext } from 'node:test';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { isRetryable } from '../../src/lib/sdk/client/errors.ts';
import { CUTS, Cutter } from './cutter.ts';
import { fillLog, LOADING_STREAMS, OPERATIONS, type Operation } from './operations.ts';
import {
  DEFAULT_HAPROXY,
  DEFAULT_NGINX,
  type ProxySetup,
  SUPPLIED,
  skip,
  startRealProxy,
} from './proxies.ts';

async function startBehind(t: TestContext, setup: ProxySetup) {
  const { master, secondaries } = await processes.startCluster(t);
  const cutter = new Cutter();
  const relays = await Promise.all([master, ...secondaries].map((node) => cutter.relay(t, node)));
  const proxy = await startRealProxy(t, setup, relays);
  return { cutter, proxy, direct: clientOf([master]) };
}

async function runWithCuts(
  t: TestContext,
  { cutter, proxy, direct }: Awaited<ReturnType<typeof startBehind>>,
  operation: Operation,
): Promise<void> {
  const run = (t: TestContext) =>
    operation.run({ t, proxy, direct, log: clientOf([proxy]), name: randomUUID() });
  await t.test('without a cut', run);
  for (const [where, cut] of Object.entries(CUTS)) {
    await t.test(`cut ${where}`, async (t) => {
      const before = cutter.count;
      cutter.arm(operation.request, cut);
      await run(t).catch((error) => {
        if (!(operation.mayFail && isRetryable(error))) throw error;
      });
      assert.equal(cutter.count, before + 1, 'the response was not cut');
    });
  }
}

for (const setup of [DEFAULT_NGINX, DEFAULT_HAPROXY, ...SUPPLIED]) {
  describe(`behind ${setup.name}`, { skip }, () => {
    it('no call returns a partial result', async (t) => {
      const cluster = await startBehind(t, setup);
      await fillLog(cluster.direct);
      for (const [name, operation] of Object.entries(OPERATIONS))
        await t.test(name, (t) => runWithCuts(t, cluster, operation));
    });

    it('a streams gateway loads whole streams', async (t) => {
      await runWithCuts(t, await startBehind(t, setup), LOADING_STREAMS);
    });
  });
}
