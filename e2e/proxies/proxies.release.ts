/** The configurations in `deploy/`, and what the manual states about proxies. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { startWorker } from '../../harness/sdk/client/consume/support.ts';
import { clientOf, collected, RecordedTail } from '../../harness/sdk/client/support.ts';
import { senderTo, startGateway } from '../../harness/streams/gateway.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { post, untilHealth } from '../../harness/support/http/client.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import {
  DEFAULT_HAPROXY,
  DEFAULT_NGINX,
  type ProxySetup,
  readSnippet,
  SUPPLIED,
  skip,
  startRealProxy,
  waitForChecks,
} from './proxies.ts';

const TEN_MB = range(1, 20).map(() => 'x'.repeat(500_000));
const portOf = ({ url }: { url: string }) => Number(new URL(url).port);

/** Appends, a worker and a tail continue through a fault, and each job gets one result. */
async function workThrough(t: TestContext, proxy: { url: string }, fault: () => Promise<unknown>) {
  const log = clientOf([proxy], { onRetry() {} });
  const stop = new AbortController();
  const options = { tags: ['job'], ackTimeoutMs: 1000, onExpired() {}, signal: stop.signal };
  const worker = log.consume('jobs', options, ({ message }) => ({ message, tags: ['done'] }));
  const tail = new RecordedTail(t, log, { tags: ['done'] });
  const jobs = range(100, 160).map(String);
  let faulting: Promise<unknown> | undefined;
  try {
    for (const job of jobs) {
      if (job === '130') faulting = fault();
      await log.append(job, { tags: ['job'], w: 'majority' });
    }
    await Promise.race([tail.until(jobs.length), worker]);
  } finally {
    await faulting;
    stop.abort();
    await worker;
  }
  assert.deepEqual(tail.entries.map(({ message }) => message).sort(), jobs);
}

for (const setup of SUPPLIED) {
  describe(setup.name, { skip }, () => {
    it('takes appends of 10 MB and linearizable reads, from its start on', async (t) => {
      const { master, secondaries } = await processes.startCluster(t);
      const proxy = await startRealProxy(t, setup, [master, ...secondaries]);
      for (const _ of range(1, 9)) {
        const response = await fetch(`${proxy.url}/messages?readConcern=linearizable`);
        assert.equal(response.status, 200, await response.text());
      }
      assert.equal((await clientOf([proxy]).append(TEN_MB)).count, TEN_MB.length);
    });

    it('serves reads while a fixed master is down, and all calls after its restart', async (t) => {
      const cluster = await processes.newDiskCluster(t).launch(3);
      const master = await cluster.waitUntilHealthy();
      const proxy = await startRealProxy(t, setup, cluster.nodes);
      await waitForChecks(proxy, 2);
      await workThrough(t, proxy, async () => {
        await master.kill();
        const reading = clientOf([proxy]).read({ limit: 1, readConcern: 'local' });
        assert.deepEqual((await reading.finally(() => master.start())).messages, ['100']);
      });
    });

    it('forwards the reason why a master without a quorum is read-only', async (t) => {
      const { master, secondaries } = await processes.startCluster(t);
      await Promise.all(secondaries.map((node) => node.stop()));
      await untilHealth(master, { status: 'read-only' });
      const proxy = await startRealProxy(t, setup, [master, ...secondaries]);
      await waitForChecks(proxy, 3);
      const { body } = await post(`${proxy.url}/messages`, { message: 'a' });
      assert.equal(body.type, '/problems/read-only');
    });

    it('follows a failover of an elected master', async (t) => {
      const [, master, ...others] = await processes.startElected(t);
      const config = setup.config.replaceAll('# server', 'server');
      const proxy = await startRealProxy(t, { ...setup, config }, [master, ...others]);
      await workThrough(t, proxy, () => master.kill());
    });
  });
}

describe('jobs with pauses, for longer than a stream lasts', { skip, concurrency: true }, () => {
  for (const setup of [DEFAULT_NGINX, DEFAULT_HAPROXY, ...SUPPLIED]) {
    it(`need no retry behind ${setup.name}`, async (t) => {
      const { master, secondaries } = await processes.startCluster(t);
      const proxy = await startRealProxy(t, setup, [master, ...secondaries]);
      const retries: unknown[] = [];
      const log = clientOf([proxy], { onRetry: (retry: unknown) => retries.push(retry) });
      const worker = startWorker(t, log, {}, () => {});
      const seqs = range(1, 70);
      for (const seq of seqs) {
        await sleep(120);
        const receipt = await log.append('job');
        assert.deepEqual([receipt.seq, receipt.isDuplicate], [seq, false]);
      }
      await worker.until(seqs.length);
      await worker.stop();
      assert.deepEqual(
        worker.entries.map(({ seq, attempt }) => [seq, attempt]),
        seqs.map((seq) => [seq, 1]),
      );
      assert.deepEqual(retries, []);
    });
  }
});

describe(DEFAULT_NGINX.name, { skip }, () => {
  it('returns 413 above 1 MiB', async (t) => {
    const proxy = await startRealProxy(t, DEFAULT_NGINX, [await processes.startRecovered(t, [])]);
    await assert.rejects(clientOf([proxy]).append(TEN_MB.slice(0, 3)), { status: 413 });
  });

  it('does not hide a crash during a filtered read', async (t) => {
    const master = await processes.startRecovered(t, []);
    for (const _ of range(1, 5)) await clientOf([master]).append(TEN_MB, { tags: ['a'] });
    const proxy = await startRealProxy(t, DEFAULT_NGINX, [master]);
    const entries = clientOf([proxy]).readAll({ tags: ['a'] });
    await entries.next();
    await master.stop('SIGKILL');
    await collected(entries).then(
      (rest) => assert.equal(1 + rest.length, 5 * TEN_MB.length),
      (error) => assert.equal(error.status, 502),
    );
  });

  it("serves a streams gateway, with the manual's settings", async (t) => {
    const gateway = await startGateway(t, [await processes.startRecovered(t, [])]);
    const settings = 'client_max_body_size 10m; proxy_set_header Host $http_host;';
    const config = DEFAULT_NGINX.config.replace('proxy_pass', `${settings} proxy_pass`);
    const proxy = await startRealProxy(t, { ...DEFAULT_NGINX, config }, [
      { port: portOf(gateway) },
    ]);
    const send = senderTo(proxy);
    const { headers } = await send('PUT', '/notes', 'x'.repeat(2e6));
    assert.equal(headers.get('location'), `${proxy.url}/notes`);
    assert.equal((await send('GET', '/notes')).text.length, 2e6);
  });
});

const BETWEEN_NODES: readonly ProxySetup[] = [
  {
    name: 'nginx',
    program: 'nginx',
    config: `include /etc/nginx/modules-enabled/*.conf;\nevents {}\n${readSnippet('nginx')}`,
  },
  { name: 'HAProxy', program: 'haproxy', config: readSnippet('haproxy') },
];

for (const setup of BETWEEN_NODES) {
  it(`${setup.name} between nodes replicates appends of 10 MB without a retry`, {
    skip,
  }, async (t) => {
    const proxy = await startRealProxy(t, setup, [await processes.startSecondary(t)]);
    const master = await processes.startRecovered(t, [portOf(proxy)]);
    const log = clientOf([master]);
    for (const _ of range(1, 8)) assert.equal((await log.append(TEN_MB)).acked.length, 2);
    assert.deepEqual(master.events('replication-failed'), []);
  });
}

it("Vite's dev server forwards appends and tails", async (t) => {
  const master = await processes.startRecovered(t, []);
  const root = newDirectory(t);
  const port = await freePort();
  writeFileSync(join(root, 'vite.config.mjs'), readSnippet('js').replace('8080', `${master.port}`));
  const vite = ['node_modules/vite/bin/vite.js', root, '--host', '127.0.0.1', '--port', `${port}`];
  const run = new CommandRun(t, [process.execPath, ...vite], { CI: 'true' });
  await waitFor('Vite to listen', () => run.output.includes(`${port}`));
  const log = clientOf([{ url: `http://127.0.0.1:${port}/log` }]);
  const tail = new RecordedTail(t, log);
  await log.append('a');
  assert.deepEqual((await tail.until(1)).seqs, [1]);
});
