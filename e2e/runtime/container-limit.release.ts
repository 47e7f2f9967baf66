/** A master without a disk, whose size limit comes from the memory limit of its container. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { it, type TestContext } from 'node:test';
import { newDirectory } from '../../harness/support/directory.ts';
import { append, health } from '../../harness/support/http/client.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';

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

for (const retention of [
  { RETAIN_BYTES: 20e6, RETAIN_MS: 0 },
  { RETAIN_MESSAGES: 2000, RETAIN_MS: 0 },
])
  it(`a master without a disk trims at ${JSON.stringify(retention)} in a small container`, async (t) => {
    const master = await startInContainer(t, retention);
    for (const _ of range(1, 30)) assert.equal((await append(master, BATCH)).status, 201);
    await waitFor('a trim', async () => (await health(master)).start > 900);
  });

for (const retention of [
  { RETAIN_MS: '7d' },
  { RETAIN_MESSAGES: 1e6, RETAIN_MS: 0 },
  { RETAIN_BYTES: '1GiB', RETAIN_MS: 0 },
])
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
