import assert from 'node:assert/strict';
import { it } from 'node:test';
import { request } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';

it('DELETE /messages returns 400 without a valid seq, and 405 at a secondary', async (t) => {
  const { master, s1 } = await startCluster(t, { count: 1 });
  for (const [{ url }, query, expected] of [
    [master, '', 400],
    [master, '?before=0', 400],
    [master, '?before=x', 400],
    [master, '?after=3', 400],
    [s1, '?before=2', 405],
  ] as const) {
    const { status } = await request(`${url}/messages${query}`, { method: 'DELETE' });
    assert.equal(status, expected, query);
  }
});
