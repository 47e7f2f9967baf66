/** `GET /replicate/consumers`, and its client. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TABLE } from '../../../../harness/server/consumers/consumer-table.ts';
import { serve } from '../../../../harness/server/replication/serve.ts';
import {
  assertStatus,
  frameOf,
  replicate,
  request,
} from '../../../../harness/support/http/client.ts';
import { startSecondary } from '../../../../harness/support/nodes/local.ts';
import { DEADLINE_MS } from '../../../../harness/support/wait.ts';
import { fetchTable } from '../../../../src/lib/server/replication/table-route.ts';

const CLUSTER_TOKEN = 'open'.repeat(4);

describe('GET /replicate/consumers', () => {
  it('returns 404, then the table of a frame, and requires the cluster token', async (t) => {
    const node = await startSecondary(t, { CLUSTER_TOKEN });
    const [url, headers] = [
      `${node.url}/replicate/consumers`,
      { authorization: `Bearer ${CLUSTER_TOKEN}` },
    ];
    await assertStatus('404 not-found', request(url, { headers }));
    const frame = {
      ...frameOf(1),
      writer: 'first',
      epochs: [[1, 1]],
      writers: ['first'],
      consumers: JSON.stringify(TABLE),
    };
    assert.equal(JSON.parse((await replicate(node, [frame], headers)).body).consumers, TABLE.count);
    assert.deepEqual(await assertStatus('200 ok', request(url, { headers })), TABLE);
    assert.deepEqual(await fetchTable(node.url, { token: CLUSTER_TOKEN }, DEADLINE_MS), TABLE);
    await assertStatus('401 unauthorized', request(url));
    assert.equal(typeof (await fetchTable(node.url, { token: null }, DEADLINE_MS)), 'string');
  });
});

describe('fetchTable', () => {
  it('resolves with a reason if the response is not a table', async (t) => {
    const url = await serve(t, (_, res) => res.end('{"consumers":[]}'));
    assert.equal(await fetchTable(url, { token: null }, DEADLINE_MS), 'the table is invalid');
  });
});
