/** `since` and `until` as strings. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startNodes } from '../../../../../harness/sdk/client/layouts.ts';
import { clientOf } from '../../../../../harness/sdk/client/support.ts';

it('reads and tails take an age or a time with a zone, and reject any other string', async (t) => {
  const client = clientOf((await startNodes(t)).nodes, { signal: t.signal });
  await client.append('a');
  assert.deepEqual((await client.read({ since: '1h', until: '2999-01-01T00:00Z' })).messages, [
    'a',
  ]);
  assert.equal((await client.readAll({ until: '2 hours' }).next()).done, true);
  const tail = client.tail({ since: '3600000ms' });
  assert.equal((await tail.next()).value?.message, 'a');
  await tail.return();
  for (const since of ['soon', '2026-12-24 18:00']) {
    await assert.rejects(client.read({ since }), /^TypeError: since must be a Date, an age/);
    await assert.rejects(client.tail({ since }).next(), /^TypeError: since must be/);
  }
});
