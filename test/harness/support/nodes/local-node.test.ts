import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startMembers } from '../../../../harness/support/nodes/local.ts';
import { DEADLINE_MS } from '../../../../harness/support/wait.ts';

it('a second stop ends the leadership transfer of the first', {
  timeout: DEADLINE_MS,
}, async (t) => {
  const members = await startMembers(t);
  const { process: master } = await members.waitUntilHealthy();
  await Promise.all([master.stop(), master.stop()]);
  assert.equal(master.isRunning, false);
});
