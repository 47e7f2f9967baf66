/** How a full log, a full disk and the room left appear to clients, operators and the supplied probes. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { serve } from '../../harness/server/replication/serve.ts';
import { CommandRun, runCommand } from '../../harness/support/command.ts';
import { append, type HasUrl, health, put, request } from '../../harness/support/http/client.ts';
import { startElected, startRecovered } from '../../harness/support/nodes/local.ts';
import { SMALL_DISK } from '../../harness/support/nodes/node-process.ts';
import { kill, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { type ProblemError, ReplicatedLogClient } from '../../src/client.ts';

const ROOT = join(import.meta.dirname, '../../');
const readSource = (path: string) => readFileSync(ROOT + path, 'utf8');
/** It counts as 100 bytes. */
const MESSAGE = 'x'.repeat(93);

/** Appends until the first rejection, and returns its body. */
async function fill(node: HasUrl, message = MESSAGE) {
  for (let count = 0; count < 100; count += 1) {
    const { status, body } = await append(node, { message });
    if (status !== 201) return body;
  }
  assert.fail('all appends were accepted');
}

async function scrape({ url }: HasUrl, ...names: string[]) {
  const lines: string[] = (await request(`${url}/metrics`)).body.split('\n');
  return names.map((name) => {
    const line = lines.find((text) => text.startsWith(`replicated_log_${name} `));
    return line && Number(line.split(' ')[1]);
  });
}

/** Retries, because a busy node may exceed the command's timeouts. */
function runHealth(t: TestContext, node: HasUrl, expected: RegExp) {
  return waitFor(`health to print ${expected}`, async () => {
    const ended = await runCommand(t, [node], ['health']).ended;
    return expected.test(ended.output) && ended;
  });
}

describe('a full log', () => {
  it('is visible with its cause, also after a restart, until a trim makes room', async (t) => {
    const cluster = processes.newDiskCluster(t, { MAX_LOG_BYTES: 2048, RETAIN_MS: '30d' });
    let node = await cluster.startRecovered();
    const state = () =>
      scrape(node, 'size_bytes', 'size_limit_bytes', 'full', 'status{status="ok"}');
    const { blocks, bsize } = statfsSync(cluster.directory('master'));
    const [size, free, isFull] = await scrape(
      node,
      'disk_size_bytes',
      'disk_free_bytes',
      'disk_full',
    );
    assert.equal(isFull, 0);
    assert(Number(free) > 0 && Number(free) < Number(size) && Number(size) <= blocks * bsize);

    assert.equal((await fill(node)).cause, 'retention');
    assert.deepEqual(await state(), [2000, 2048, 1, 0]);
    await kill(node);
    node = await cluster.startRecovered();
    const { status, logFull } = await health(node);
    assert.deepEqual([status, logFull.cause], ['degraded', 'retention']);
    const { code, output } = await runHealth(t, node, /^degraded: no appends: the log is full/m);
    assert.equal(code, 69);
    assert.match(output, /^warning: the log is 97% full$/m);
    assert.match(
      output,
      /^log: 2 KiB of 2 KiB, 48 B left; retention: 30d\ndisk: master has .+ free$/m,
    );

    await new ReplicatedLogClient({ nodes: [node.url] }).trim(11);
    assert.deepEqual(await state(), [1000, 2048, 0, 1]);
    assert.equal((await runHealth(t, node, /^ok: appends are possible/m)).code, 0);
  });

  it('names its holders in forwarded and bulk appends, and in `health` at any member', async (t) => {
    const [, master, other] = await startElected(t, {
      MAX_LOG_BYTES: 1050,
      RETAIN_MESSAGES: 2,
      RETAIN_MS: 0,
    });
    const log = new ReplicatedLogClient({ nodes: [other.url] });
    await log.createConsumer('mail', { holdRetention: true });
    const single = await fill(other);
    const rejected = () =>
      log.append(MESSAGE).then(
        () => assert.fail(),
        (error: ProblemError) => error.fields,
      );
    const bulk = await Promise.all(Array.from({ length: 20 }, rejected));
    for (const { cause, heldBy } of [single, ...bulk, (await health(master)).logFull])
      assert.deepEqual([cause, heldBy], ['hold', ['mail']]);
    assert.match(single.detail, /dead, retrying and snoozed/);
    await runHealth(t, master, /^warning: consumer mail .* holds the log/m);
    const { code } = await runHealth(t, other, /no appends: the log is full \(heldBy: mail\)/);
    assert.equal(code, 69);
  });

  it('fails no supplied probe, and blocks no update', async (t) => {
    const node = await startRecovered(t, [], { MAX_LOG_BYTES: 250 });
    await fill(node);
    assert.equal((await health(node)).status, 'degraded');
    const deployed = readdirSync(`${ROOT}deploy`, { recursive: true, encoding: 'utf8' });
    const files = deployed
      .filter((name) => /\.(ya?ml|cfg)$/.test(name))
      .map((name) => `deploy/${name}`);
    const sources = [...files, 'Dockerfile', 'docker-compose.yml', 'docker-compose.failover.yml']
      .map(readSource)
      .join('\n');
    assert.doesNotMatch(sources, /Probe:[\s{]*exec|^\s*test:.*health/m);
    const probes = sources.matchAll(/(?:httpGet: \{ path: |httpchk GET |port, path: ')([\w/?=]+)/g);
    const paths = [...new Set([...probes].map(([, path]) => path))].sort();
    assert.deepEqual(paths, ['/livez', '/readyz', '/readyz?role=master']);
    for (const path of paths) assert.equal((await request(node.url + path)).status, 200, path);

    const env = { ...process.env, REPLICATED_LOG_NODES: node.url };
    for (const args of [
      [`${ROOT}tools/cluster/caught-up.mjs`],
      [`${ROOT}tools/cluster/ready.mjs`, `master=${new URL(node.url).port}=${node.url}`],
    ]) {
      const { child } = new CommandRun(t, [process.execPath, ...args], env);
      await waitFor(`${args[0]} to succeed`, () => child.exitCode === 0);
    }
  });
});

describe('the room of a node', () => {
  it('is reported as used up on a full disk, which stays ready', {
    skip: process.platform === 'win32',
  }, async (t) => {
    const node = await processes.newDiskCluster(t).startRecovered({}, SMALL_DISK);
    await fill(node, 'x'.repeat(20_000));
    await waitFor(
      'the metrics to show it',
      async () =>
        `${await scrape(node, 'disk_full', 'status{status="degraded"}', 'full')}` === '1,1,0',
    );
    assert.equal((await request(`${node.url}/readyz`)).status, 200);
    assert.equal((await runHealth(t, node, /no appends: the disk/)).code, 69);
  });

  it('has no samples for a limit or a disk that it lacks', async (t) => {
    const node = await startRecovered(t, []);
    assert.deepEqual(await scrape(node, 'size_bytes', 'size_limit_bytes', 'disk_free_bytes'), [
      0,
      undefined,
      undefined,
    ]);
  });
});

describe('`health` with retention', () => {
  it('warns about a message that will be dropped, and exits with 0', async (t) => {
    const node = await startRecovered(t, [], { RETAIN_MS: '1ms' });
    const log = new ReplicatedLogClient({ nodes: [node.url] });
    // Its hold keeps the expired messages of `mail`.
    await log.createConsumer('audit', { holdRetention: true });
    await log.createConsumer('mail');
    await log.append([...'abcdefg']);
    await log.createConsumer('new', { from: 'end' });
    const { code, output } = await runHealth(t, node, /^warning: consumer mail .* dropped/m);
    assert.deepEqual([code, output.includes('consumer new')], [0, false]);
  });

  it('reports that consumers are not checked without the token', async (t) => {
    const tokens = { API_TOKEN: 'the-token-of-clients', CLUSTER_TOKEN: 'the-token-of-members' };
    const node = await startRecovered(t, [], { RETAIN_MESSAGES: 10, RETAIN_MS: 0, ...tokens });
    assert.equal((await runHealth(t, node, /consumers are not checked: set READ_TOKEN/)).code, 0);
  });

  for (const [name, responds, expected] of [
    ['has stepped down', true, /not checked: .* is not the master/],
    ['does not list them in time', false, /not checked: no response/],
  ] as const)
    it(`reports that consumers are not checked if the master ${name}`, async (t) => {
      const node = await startRecovered(t, [], { RETAIN_MESSAGES: 10, RETAIN_MS: 0 });
      const mail = await put(`${node.url}/consumers/mail`, {});
      const consumers = [{ ...mail.body, retentionUsed: undefined }];
      const body = await health(node);
      const url = await serve(t, (req, res) => {
        res.setHeader('Content-Type', 'application/json');
        if (req.url === '/health') res.end(JSON.stringify(body));
        else if (responds) res.end(JSON.stringify({ consumers }));
      });
      assert.equal((await runHealth(t, { url }, expected)).code, 0);
    });
});
