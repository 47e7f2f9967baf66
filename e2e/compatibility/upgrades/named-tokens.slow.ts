/** What the manual says of a rollback after named tokens were used, and of clients of the baseline. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { BASELINE, missingHistory } from '../../../harness/releases/history.ts';
import { importLibraries } from '../../../harness/releases/libraries.ts';
import { mustAppend, request } from '../../../harness/support/http/client.ts';
import { PROCESSES } from '../../../harness/support/nodes/node-process.ts';
import { OldRelease } from '../../../harness/support/nodes/old-release.ts';
import { processes } from '../../../harness/support/nodes/processes.ts';
import { range } from '../../../harness/support/range.ts';
import { bearer, SHARED_TOKENS, TestTokensFile } from '../../../harness/support/tokens-file.ts';

const headers = bearer(SHARED_TOKENS.APPEND_TOKEN);

it('a rollback shows each writer as a tag, and the next upgrade as by again', {
  skip: missingHistory,
}, async (t) => {
  const { client } = await importLibraries(BASELINE);
  const baseline = await OldRelease.of(t, BASELINE);
  const { environment } = new TestTokensFile(t, { shop: { role: 'append' } });
  const [members] = await processes.startElected(t, environment);
  const tags = range(1, 15).map((n) => `t${n}`);
  const oldClient = new client.ReplicatedLogClient({ nodes: members.urls, token: 'shop' });
  await oldClient.append('named', { tags, w: 'all' });
  assert.deepEqual((await oldClient.get(1)).tags, tags);

  for (const [runtime, expected, namedStatus] of [
    [baseline, [[...tags, '~by:shop'], undefined], 401],
    [PROCESSES, [tags, 'shop'], 200],
  ] as const) {
    for (const member of members.nodes) {
      await member.stop();
      await member.start({}, runtime);
      await mustAppend(await members.waitUntilHealthy(), { message: 'm', w: 'all' }, headers);
    }
    for (const { url } of members.nodes) {
      const { body } = await request(`${url}/messages/1`, { headers });
      assert.deepEqual([body.tags, body.by], expected);
      const named = await request(`${url}/messages`, { headers: bearer('shop') });
      assert.equal(named.status, namedStatus);
    }
  }
});
