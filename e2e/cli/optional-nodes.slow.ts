/** `REPLICATED_LOG_OPTIONAL_NODES`, with which a pod's commands reach members that were added later. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CommandRun } from '../../harness/support/command.ts';
import { type Member, startMembers } from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { programOf } from '../../harness/support/runtime.ts';

it('uses an optional node that is the master, and omits one that does not exist from health', async (t) => {
  const members = await startMembers(t);
  const master = await members.waitUntilHealthy();
  const listed = members.others(master) as [Member, Member];
  const { command, env } = programOf('cli');
  const variables = {
    ...env,
    REPLICATED_LOG_NODES: listed.map(({ url }) => url).join(),
    REPLICATED_LOG_OPTIONAL_NODES: [`${listed[0].url}/`, master.url, await freePort()].join(),
  };
  const run = async (...args: string[]) =>
    JSON.parse(await new CommandRun(t, [...command, ...args, '--json'], variables).succeeded());

  const { nodes } = await run('health');
  assert.deepEqual(
    nodes.map(({ node }: { node: string }) => node),
    [...listed, master].map(({ id }) => id),
  );
  assert.equal((await run('handover', listed[0].id)).master, listed[0].id);
});
