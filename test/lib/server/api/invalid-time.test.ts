/** The field that identifies an invalid time in a 400. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { assertStatus, request } from '../../../../harness/support/http/client.ts';
import { ConsumerAt } from '../../../../harness/support/http/consumers.ts';
import { startCluster } from '../../../../harness/support/nodes/local.ts';

it('sets invalidTime only if the since of a reset or replay is not a valid time', async (t) => {
  const { master } = await startCluster(t, { count: 0 });
  await new ConsumerAt(master).create({});
  for (const [path, problem, invalidTime] of [
    ['/consumers/mailer/reset-preview?since=soon', 'bad-request', 'since'],
    ['/consumers/mailer/replay-preview?since=2020-12-24T18:00', 'bad-request', 'since'],
    ['/consumers/mailer/replay-preview?since=2999-12-24T18:00Z', 'bad-request', undefined],
    ['/messages?since=soon', 'bad-range', undefined],
  ]) {
    const body = await assertStatus(`400 ${problem}`, request(master.url + path));
    assert.equal(body.invalidTime, invalidTime, path);
  }
});
