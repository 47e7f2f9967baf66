/** `consumers reset` counts its loss at the master, also while that is starting. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { INFO } from '../../harness/sdk/client/consume/fake-node.ts';
import { fakeNode, json, rejectWith } from '../../harness/sdk/client/support.ts';
import { runCommand } from '../../harness/support/command.ts';

it('a reset repeats its preview while the master is recovering', async (t) => {
  let previews = 0;
  const node = await fakeNode(t, (res, { url }) => {
    if (!url.includes('/reset-preview')) return json(res, 200, { ...INFO, backlog: 0 });
    previews += 1;
    if (previews === 1) return rejectWith(503, 'recovering')(res);
    json(res, 200, { from: 801, replayed: 0, dropped: 800 });
  });
  const command = runCommand(t, [node], ['consumers', 'reset', 'jobs', '--from', 'end']);
  assert.match(await command.succeeded(), /unfinished messages dropped: 800/);
});
