/** The commands read as the client does. With `--read-concern local` they need no master and no majority. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { serveSecondary } from '../../harness/server/replication/secondary-server.ts';
import { runCommand } from '../../harness/support/command.ts';
import { mustAppend, setFaults } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

const LOCAL = ['--read-concern', 'local'];

async function startLoneSecondary(t: TestContext) {
  const { master, s1 } = await startCluster(t, { count: 1 });
  await mustAppend(master, { message: 'Hello', w: 2 });
  await master.stop();
  return s1;
}

/** Its only message is uncommitted, because the secondary does not acknowledge it. */
async function startMasterWithoutMajority(t: TestContext) {
  const { master, s1 } = await startCluster(t, { count: 1 });
  await setFaults(s1, { delayMs: 600_000 });
  await mustAppend(master, { message: 'Hello', w: 1 });
  await s1.stop('SIGKILL');
  return master;
}

for (const [name, start, exitCode] of [
  ['a secondary without a master', startLoneSecondary, 1],
  ['a master without a majority', startMasterWithoutMajority, 69],
] as const) {
  describe(`at ${name}`, { concurrency: true }, () => {
    it('read fails, and names the flag for a local read', async (t) => {
      const read = runCommand(t, [await start(t)], ['read']);
      await read.ended;
      assert.deepEqual([read.output, read.child.exitCode], ['', exitCode]);
      assert.match(read.errors, /needs the master .* add --read-concern local\n$/);
    });

    it('a local read prints the log of the node', async (t) => {
      assert.equal(
        await runCommand(t, [await start(t)], ['read', ...LOCAL]).succeeded(),
        'Hello\n',
      );
    });

    it('a local tail prints the log of the node', async (t) => {
      const tail = runCommand(t, [await start(t)], ['tail', ...LOCAL]);
      await waitFor('a line', () => tail.output.endsWith('\n') || tail.errors !== '');
      assert.deepEqual([tail.output, tail.errors], ['Hello\n', '']);
    });
  });
}

it('read prints every acknowledged message although a lagging node is first', async (t) => {
  const { master, s1 } = await startCluster(t, { count: 2 });
  await mustAppend(master, { message: 'a', w: 3 });
  await setFaults(s1, { partitionMs: 600_000 });
  await mustAppend(master, { message: 'b', w: 2 });
  assert.equal(await runCommand(t, [s1, master], ['read']).succeeded(), 'a\nb\n');
});

it('tail requests only committed messages', async (t) => {
  const node = await serveSecondary(t);
  node.feed(1, 1, ['a', 'b'], { epochs: [{ epoch: 1, writer: '', firstSeq: 1 }], committed: 1 });
  const tail = runCommand(t, [node], ['tail', '--from', '1']);
  await waitFor('a line', () => tail.output.endsWith('\n'));
  assert.equal(tail.output, 'a\n');
  assert(node.requestedPaths.some((path) => path.includes('readConcern=majority')));
});

it('trim resolves --until at a master without a majority', async (t) => {
  const master = await startMasterWithoutMajority(t);
  const trim = runCommand(t, [master], ['trim', '--until', '0s', '--dry-run', '--json']);
  const { deleted, uncommitted } = JSON.parse(await trim.succeeded());
  assert.deepEqual({ deleted, uncommitted }, { deleted: 1, uncommitted: 1 });
});
