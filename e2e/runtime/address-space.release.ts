/** Nodes and the command under `ulimit -v`. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { copyProject } from '../../harness/deploy/tarball.ts';
import { openNode, PINNED_NODE } from '../../harness/platforms/platforms.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { startCluster, startSecondary } from '../../harness/support/nodes/local.ts';

/** Returns a function that runs the installed command. A TypeScript loader would reach the limit first. */
async function installLimited(t: TestContext, nodeVersion: string) {
  const { env } = await openNode(nodeVersion);
  const cli = join(await copyProject(newDirectory(t)), 'node_modules/.bin/replicated-log');
  const line = ['sh', '-c', 'ulimit -v 4000000 && exec node "$0" "$@"', cli];
  return (args: readonly string[], variables: NodeJS.ProcessEnv = {}) =>
    new CommandRun(t, [...line, ...args], { ...env, ...variables });
}

describe('with 4 GB of address space', { skip: process.platform !== 'linux' }, () => {
  it('a master with secondaries exits with 78 and names the remedy, on Node 20', async (t) => {
    const runLimited = await installLimited(t, '20.19.0');
    const settings = { PORT: '0', SECONDARIES: (await startSecondary(t)).url };
    const { code, errors } = await runLimited(['master'], settings).ended;
    assert.equal(code, 78, errors);
    assert.match(errors, /ulimit -v.*--disable-wasm-trap-handler/);
  });

  it('the command exits with 78, and works with the remedy, on Node 20', async (t) => {
    const runLimited = await installLimited(t, '20.19.0');
    const { master } = await startCluster(t, { count: 1 });
    const args = ['append', '--nodes', master.url, 'Hello'];
    assert.equal((await runLimited(args).ended).code, 78);
    await runLimited(args, { NODE_OPTIONS: '--disable-wasm-trap-handler' }).succeeded();
  });

  it('the command needs no remedy on the Node of the image', async (t) => {
    const runLimited = await installLimited(t, PINNED_NODE);
    const { master } = await startCluster(t, { count: 1 });
    await runLimited(['append', '--nodes', master.url, 'Hello']).succeeded();
  });
});
