/** Nodes and the command under `ulimit -v`. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { CommandRun } from '../../support/command.ts';
import { startCluster, startSecondary } from '../../support/nodes/local.ts';
import { programOf } from '../../support/runtime.ts';

function runLimited(t: TestContext, args: readonly string[], variables: NodeJS.ProcessEnv = {}) {
  const { command, env } = programOf('cli');
  const line = ['sh', '-c', 'ulimit -v 4000000 && exec "$0" "$@"', ...command, ...args];
  return new CommandRun(t, line, { ...env, ...variables });
}

describe('with 4 GB of address space', { skip: process.platform !== 'linux' }, () => {
  it('a master with secondaries exits with 78 and names the remedy', async (t) => {
    const settings = { PORT: '0', SECONDARIES: (await startSecondary(t)).url };
    const { code, errors } = await runLimited(t, ['master'], settings).ended;
    assert.equal(code, 78, errors);
    assert.match(errors, /ulimit -v.*--disable-wasm-trap-handler/);
  });

  it('the command exits with 78, and works with the remedy', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const args = ['append', '--nodes', master.url, 'Hello'];
    assert.equal((await runLimited(t, args).ended).code, 78);
    await runLimited(t, args, { NODE_OPTIONS: '--disable-wasm-trap-handler' }).succeeded();
  });
});
