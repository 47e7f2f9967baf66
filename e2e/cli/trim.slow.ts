/** `replicated-log trim`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runCommand } from '../../harness/support/command.ts';
import { messages, mustAppend } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

it('trims by seq or by time, exits with 64 without either, and is logged at info', async (t) => {
  const { master } = await startCluster(t, { count: 1, master: { LOG_LEVEL: 'info' } });
  await mustAppend(master, { messages: ['a', 'b', 'c'] });
  const trim = (...args: string[]) => runCommand(t, [master], ['trim', ...args]);
  assert.equal((await trim().ended).code, 64);
  assert.equal(await trim('--before', '2').succeeded(), 'the log begins at seq 2\n');
  assert.equal(await trim('--until', '1d', '--json').succeeded(), '{"start":2}\n');
  assert.deepEqual(await messages(master), ['b', 'c']);
  assert.equal(await trim('--until', '2999-01-01', '--json').succeeded(), '{"start":4}\n');
  await waitFor('both trims to be logged', () => master.events('trim-requested').length === 2);
  const logged = master
    .events('trim-requested')
    .map(({ level, from, before }) => [level, from, before]);
  assert.deepEqual(logged, [
    ['info', 1, 2],
    ['info', 2, 4],
  ]);
});
