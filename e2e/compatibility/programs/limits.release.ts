/** Deployments of the releases that come close to a size limit. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { it, type TestContext } from 'node:test';
import { senderTo, startGateway, untilLogged } from '../../../harness/streams/gateway.ts';
import { newDirectory } from '../../../harness/support/directory.ts';
import { append, health } from '../../../harness/support/http/client.ts';
import { freePort } from '../../../harness/support/nodes/port.ts';
import { processes } from '../../../harness/support/nodes/processes.ts';
import { range } from '../../../harness/support/range.ts';
import { waitFor } from '../../../harness/support/wait.ts';

const MIB = 1024 * 1024;

/** Starts a master that finds a memory limit of 128 MiB, from which it derives a log of 16 MiB. */
function startInContainer(t: TestContext, settings: Record<string, string | number>) {
  const files = { '/proc/self/cgroup': '0::/\n', '/sys/fs/cgroup/memory.max': `${128 * MIB}\n` };
  const preload = `${newDirectory(t)}/cgroup.cjs`;
  writeFileSync(
    preload,
    `const fs = require('node:fs');
     const read = fs.readFileSync;
     fs.readFileSync = (path, ...rest) => (${JSON.stringify(files)})[path] ?? read(path, ...rest);
     require('node:module').syncBuiltinESMExports();`,
  );
  return processes.startRecovered(t, [], { ...settings, NODE_OPTIONS: `--require ${preload}` });
}

/** About 1 MB. */
const BATCH = { messages: Array(100).fill('x'.repeat(10_000)), w: 1 };

for (const retention of [{ RETAIN_BYTES: 20e6 }, { RETAIN_MESSAGES: 2000 }])
  it(`a master without a disk trims at ${JSON.stringify(retention)} in a small container`, async (t) => {
    const master = await startInContainer(t, retention);
    for (const _ of range(1, 30)) assert.equal((await append(master, BATCH)).status, 201);
    await waitFor('a trim', async () => (await health(master)).start > 900);
  });

for (const retention of [{ RETAIN_MS: '7d' }, { RETAIN_MESSAGES: 1e6 }, { RETAIN_BYTES: '1GiB' }])
  it(`a master without a disk returns 507 before ${JSON.stringify(retention)} outgrows its container`, async (t) => {
    const master = await startInContainer(t, retention);
    let megabytes = 0;
    while (megabytes < 50 && (await append(master, BATCH)).status === 201) megabytes += 1;
    assert.equal(megabytes, 41);
    assert.equal((await append(master, BATCH)).status, 507);
    const event = await waitFor('the warning', () => master.events('log-full')[0]);
    assert.equal(event.cause, 'retention');
  });

it('a master whose log is full logs the remedy', async (t) => {
  const master = await startInContainer(t, {});
  for (const _ of range(1, 16)) await append(master, BATCH);
  assert.equal((await append(master, BATCH)).status, 507);
  const event = await waitFor('the warning', () => master.events('log-full')[0]);
  assert.match(`${event.advice}`, /raise the memory limit.*RETAIN_BYTES/);
});

it('streams of 30 MiB stay writable within a MAX_LOG_BYTES of 64 MiB, through a compaction', async (t) => {
  const master = await processes.startRecovered(t, [], { MAX_LOG_BYTES: 64 * MIB });
  const gateway = await startGateway(t, [master]);
  const send = senderTo(gateway);
  const write = (method: string, path: string, body?: string) =>
    waitFor('a response other than 503', async () => {
      const { summary } = await send(method, path, body);
      return summary !== '503 overloaded' && summary;
    });
  const text = 'x'.repeat(MIB);
  for (const number of range(1, 30)) assert.equal(await write('PUT', `/${number}`, text), '201');
  for (const _ of range(1, 12)) {
    assert.equal(await write('PUT', '/draft', text.slice(0, MIB / 4)), '201');
    assert.equal(await write('DELETE', '/draft'), '204');
  }
  await untilLogged(gateway, 'streams-compacted');
  assert.equal(await write('POST', '/1', 'more'), '204');
  assert.equal(await write('PUT', '/large', text + text), '507 streams-full');
});

it('a gateway warns at its start if the streams leave no room for writes and a snapshot', async (t) => {
  const settings = { PORT: await freePort(), DATA_DIR: newDirectory(t) };
  const unlimited = await processes.startRecovered(t, [], settings);
  const first = await startGateway(t, [unlimited]);
  for (const number of range(1, 7)) await senderTo(first)('PUT', `/${number}`, 'x'.repeat(MIB));
  first.run.child.kill('SIGTERM');
  await first.run.succeeded();
  await unlimited.stop();
  const master = await processes.startRecovered(t, [], { ...settings, MAX_LOG_BYTES: 16 * MIB });
  const gateway = await startGateway(t, [master]);
  await untilLogged(gateway, 'streams-log-full');
  const send = senderTo(gateway);
  assert.equal((await send('POST', '/1', 'more')).summary, '507 streams-full');
  assert.equal((await send('DELETE', '/7')).summary, '204');
  assert.equal((await send('POST', '/1', 'more')).summary, '204');
});
