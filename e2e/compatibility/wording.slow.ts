/** Released clients match these parts of a node's messages, so they must not be reworded. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NodeHarness } from '../../harness/server/core/node-harness.ts';
import { assertStatus, post, request } from '../../harness/support/http/client.ts';
import { ConsumerAt } from '../../harness/support/http/consumers.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { describeDifferentLogs } from '../../src/lib/server/core/log-mismatch.ts';

describe('the Python client and the command of 0.5.0 find "log-mismatch: " at the start of', () => {
  it('the reason of a node whose cluster has a different log', () => {
    const harness = new NodeHarness();
    harness.request({}, null, { masterLogId: 'M' });
    assert.match(String(harness.node.staleness(0, null)?.reason), /^log-mismatch: /);
  });

  it('the reason of members with different logs', () => {
    const members = ['a', 'b'].map((id) => ({ id, logId: id }));
    assert.match(String(describeDifferentLogs(members)), /^log-mismatch: /);
  });
});

describe('the web UI of 0.4.0 and 0.5.0 finds', () => {
  it('"got APPEND_TOKEN" in the 403 for that token, and not for READ_TOKEN', async (t) => {
    const tokens = { API_TOKEN: 'api', APPEND_TOKEN: 'append', READ_TOKEN: 'read' };
    const { master } = await startCluster(t, { count: 0, master: tokens });
    for (const token of ['append', 'read']) {
      const headers = { authorization: `Bearer ${token}` };
      const response = post(`${master.url}/consumers/-/retry`, {}, headers);
      const { detail } = await assertStatus('403 forbidden', response);
      assert.equal(detail.includes('got APPEND_TOKEN'), token === 'append', detail);
    }
  });

  it(`"'since' must" in the 400 for an invalid time`, async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const { url } = await new ConsumerAt(master).create({});
    for (const since of ['soon', '2020-12-24T18:00']) {
      const response = request(`${url}/reset-preview?since=${since}`);
      assert.match((await assertStatus('400 bad-request', response)).detail, /'since' must/);
    }
  });
});
