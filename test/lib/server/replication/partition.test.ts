/** What an injected partition does to a request that is already in progress. */
import assert from 'node:assert/strict';
import { createServer, type RequestListener } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { listen } from '../../../../harness/server/http/listen.ts';
import { DEADLINE_MS } from '../../../../harness/support/wait.ts';
import { fetchLog } from '../../../../src/lib/server/replication/fetch-client.ts';
import { Partition, PartitionError } from '../../../../src/lib/server/replication/partition.ts';
import { requestPeer } from '../../../../src/lib/server/replication/peer-rpc.ts';

async function serve(t: TestContext, listener: RequestListener): Promise<string> {
  return `http://127.0.0.1:${await listen(t, createServer(listener))}`;
}

describe('a partition that begins during a request', () => {
  it('discards the response', async (t) => {
    const partition = new Partition(() => {});
    const url = await serve(t, (_, res) => {
      partition.set(DEADLINE_MS);
      res.end('{}');
    });
    await assert.rejects(requestPeer(url, { token: null, partition }, DEADLINE_MS), PartitionError);
  });

  it('interrupts the fetch of a log', async (t) => {
    const partition = new Partition(() => {});
    const url = await serve(t, (_, res) => res.write('\n', () => partition.set(DEADLINE_MS)));
    const reason = await fetchLog(url, { token: null, partition }, 1, DEADLINE_MS, () => true);
    assert.equal(reason, 'this node is partitioned by an injected fault');
  });

  it('ends each watched exchange once, and none that has ended before', () => {
    const partition = new Partition(() => {});
    const severed: string[] = [];
    partition.watch(() => severed.push('open'));
    partition.watch(() => severed.push('ended'))();
    for (const ms of [DEADLINE_MS, 0, DEADLINE_MS]) partition.set(ms);
    assert.deepEqual(severed, ['open']);
  });
});
