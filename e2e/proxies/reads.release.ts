/** Reads that share a request, through real proxies. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import {
  FILLED_LENGTH,
  fillForReads,
  readConcurrently,
  readSingly,
} from '../../harness/support/read-kinds.ts';
import { NEVER_MS } from '../../harness/support/time.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { Cutter } from './cutter.ts';
import {
  DEFAULT_HAPROXY,
  DEFAULT_NGINX,
  type ProxySetup,
  SUPPLIED,
  skip,
  startRealProxy,
  waitForChecks,
} from './proxies.ts';

const ONLY_GET: readonly ProxySetup[] = [
  {
    name: 'nginx that allows only GET',
    program: 'nginx',
    config: DEFAULT_NGINX.config.replace('proxy_pass', 'limit_except GET { deny all; } proxy_pass'),
  },
  {
    name: 'HAProxy that allows only GET',
    program: 'haproxy',
    config: `${DEFAULT_HAPROXY.config}  http-request deny unless METH_GET\n`,
  },
];

/** As behind a second nginx, which does not get the header. */
const BUFFERING_NGINX: ProxySetup = {
  name: 'nginx that buffers responses',
  program: 'nginx',
  config: DEFAULT_NGINX.config.replace(
    'proxy_pass',
    'proxy_ignore_headers X-Accel-Buffering; proxy_pass',
  ),
};

/** A relay counts requests, but accepts connections for a node that is down. */
async function startBehind(t: TestContext, setup: ProxySetup, { isRelayed = false } = {}) {
  const { master, secondaries } = await processes.startCluster(t);
  const nodes = [master, ...secondaries];
  const direct = clientOf([master]);
  await fillForReads(direct);
  for (const node of secondaries) {
    const readStart = async () => (await clientOf([node]).read({ readConcern: 'local' })).start;
    await waitFor('the trim', async () => (await readStart()) === 3);
  }
  const cutter = new Cutter();
  const relays = isRelayed ? await Promise.all(nodes.map((node) => cutter.relay(t, node))) : nodes;
  const proxy = await startRealProxy(t, setup, relays);
  if (SUPPLIED.includes(setup)) await waitForChecks(proxy, 2);
  /** A stalled read fails its test, instead of timing out and being retried. */
  const connect = () =>
    clientOf([proxy], { timeoutMs: NEVER_MS, signal: AbortSignal.timeout(DEADLINE_MS) });
  return { master, direct, cutter, proxy, connect };
}

for (const setup of [DEFAULT_NGINX, DEFAULT_HAPROXY, ...SUPPLIED, ...ONLY_GET, BUFFERING_NGINX]) {
  describe(`reads behind ${setup.name}`, { skip }, () => {
    it('agree with single reads', async (t) => {
      const { cutter, connect, direct } = await startBehind(t, setup, { isRelayed: true });
      const expected = await readSingly(connect);

      await t.test('when they are concurrent', async () => {
        const log = connect();
        for (const _ of range(1, 6)) assert.deepEqual(await readConcurrently(log), expected);
        assert.equal(cutter.sharedReads > 0, !ONLY_GET.includes(setup));
      });

      await t.test('when they are steady', async () => {
        const log = connect();
        for (const _ of range(1, 4)) {
          for (const _ of range(1, 100)) assert.deepEqual(await log.get(3), expected['an entry']);
          assert.deepEqual(await readConcurrently(log), expected);
        }
      });

      await t.test('while another read waits', async () => {
        const log = connect();
        await log.get(3);
        const next = FILLED_LENGTH + 1;
        const waiting = log.read({ from: next, minSeq: next, waitMs: 2 * DEADLINE_MS });
        const entries = Promise.all([log.get(3), log.get(3)]);
        const appended = entries.then(() => direct.append('late'));
        assert.deepEqual((await Promise.all([waiting, appended]))[0].messages, ['late']);
        assert.deepEqual(await entries, [expected['an entry'], expected['an entry']]);
      });
    });
  });
}

for (const setup of SUPPLIED) {
  describe(`concurrent local reads behind ${setup.name}`, { skip }, () => {
    async function startReading(t: TestContext) {
      const { master, proxy, connect } = await startBehind(t, setup);
      const log = connect();
      const read = async (from: number) =>
        (await log.read({ from, limit: 1, readConcern: 'local' })).messages;
      const readAll = () => Promise.all(range(3, 9).map(read));
      const expected = await readAll();
      return { master, proxy, check: async () => assert.deepEqual(await readAll(), expected) };
    }

    it('are served while a fixed master is down', async (t) => {
      const { master, proxy, check } = await startReading(t);
      await master.stop('SIGKILL');
      await waitForChecks(proxy, 3);
      await check();
    });

    // Without active checks, nginx also sends a `GET` to a hung node.
    if (setup.program === 'haproxy')
      it('are served while a fixed master hangs', async (t) => {
        const { master, proxy, check } = await startReading(t);
        process.kill(master.pid, 'SIGSTOP');
        try {
          await waitFor('the check', () => proxy.run.errors.includes('log_nodes/node1 is DOWN'));
          await waitForChecks(proxy, 3);
          await check();
        } finally {
          process.kill(master.pid, 'SIGCONT');
        }
      });
  });
}
