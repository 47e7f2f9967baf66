/** The commands read a node's own log by default, unlike the client, so they need no master and no majority. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { runCommand } from '../../harness/support/command.ts';
import { mustAppend, setFaults } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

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

for (const [name, start] of [
  ['a secondary without a master', startLoneSecondary],
  ['a master without a majority', startMasterWithoutMajority],
] as const) {
  describe(`at ${name}`, () => {
    it('read prints the log of the node', async (t) => {
      assert.equal(await runCommand(t, [await start(t)], ['read']).succeeded(), 'Hello\n');
    });

    it('tail prints the log of the node', async (t) => {
      const tail = runCommand(t, [await start(t)], ['tail']);
      await waitFor('a line', () => tail.output.endsWith('\n') || tail.errors !== '');
      assert.deepEqual([tail.output, tail.errors], ['Hello\n', '']);
    });
  });
}

it('trim resolves --until at a master without a majority', async (t) => {
  const master = await startMasterWithoutMajority(t);
  const trim = runCommand(t, [master], ['trim', '--until', '0s', '--dry-run', '--json']);
  const { deleted, uncommitted } = JSON.parse(await trim.succeeded());
  assert.deepEqual({ deleted, uncommitted }, { deleted: 1, uncommitted: 1 });
});
