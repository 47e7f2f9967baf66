/** The command under `ulimit -v`. The HTTP parser of `fetch` is WebAssembly, which reserves address space. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CommandRun } from '../../harness/support/command.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { isBun, programOf } from '../../harness/support/runtime.ts';

const skip = process.platform !== 'linux' || isBun;

it('the command appends with 4 GB of address space', { skip }, async (t) => {
  const { master } = await startCluster(t, { count: 1 });
  const { command, env } = programOf('cli');
  const limited = ['sh', '-c', 'ulimit -v 4000000 && exec "$@"', 'sh', ...command];
  const run = new CommandRun(t, [...limited, 'append', '--nodes', master.url, 'Hello'], env);
  assert.match(await run.succeeded(), /^seq 1 on /);
});
