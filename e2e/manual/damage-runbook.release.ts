/**
 * The runbook for damage that no other node can repair (docs/operate/runbooks.md), on a single node. Its
 * responses are also validated against `openapi.yaml`.
 */
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { mustAppend, request } from '../../harness/support/http/client.ts';
import { kill, processes } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';

const INDEX = 'index-000001-from-1.bin';
/** Twenty of these fill more than one segment. */
const textOf = (seq: number) => `message ${seq}:`.padEnd(1_000_000, '.');

/** Starts a single node whose seq 3 is corrupt, and returns a backup of that segment. */
async function startDamaged(t: TestContext) {
  const cluster = processes.newDiskCluster(t);
  const first = await cluster.startRecovered();
  for (const seq of range(1, 20)) await mustAppend(first, { message: textOf(seq) });
  await waitFor('the index', () => cluster.files('master').includes(INDEX));
  // The node writes the index synchronously, so it is whole once the node has responded again.
  await request(`${first.url}/health`);
  await kill(first);
  const path = cluster.file('master', cluster.logFiles('master')[0]);
  const backup = readFileSync(path);
  writeFileSync(path, backup.toString().replace('message 3:', 'massage 3:'));

  const node = await cluster.startRecovered();
  const { status, body } = await request(`${node.url}/messages/3`);
  assert.deepEqual([status, body.type, body.from, body.to], [503, '/problems/log-damaged', 3, 3]);
  return { cluster, node, path, backup };
}

describe('damage that no node can repair', () => {
  it('ends when the file is restored from a backup', async (t) => {
    const { cluster, node, path, backup } = await startDamaged(t);
    const { logId, damaged } = (await request(`${node.url}/health`)).body;
    assert.deepEqual(damaged, [{ from: 3, to: 3 }]);
    const statuses = {
      '/readyz': 200,
      '/messages/4': 200,
      '/messages': 503,
      [`/repair?logId=${logId}&epoch=1&from=2&to=2`]: 200,
      [`/repair?logId=${logId}&epoch=1&from=2&to=4`]: 503,
      [`/repair?logId=${logId}&epoch=9&from=2&to=2`]: 409,
      [`/repair?logId=${logId}`]: 400,
    };
    for (const [target, status] of Object.entries(statuses)) {
      assert.equal((await request(node.url + target)).status, status, target);
    }

    await kill(node);
    writeFileSync(path, backup);
    rmSync(cluster.file('master', INDEX));
    const { url } = await cluster.startRecovered();
    assert.equal((await request(`${url}/messages/3`)).body.message, textOf(3));
  });

  it('ends when the log is trimmed past the range', async (t) => {
    const { url } = (await startDamaged(t)).node;
    const trim = await request(`${url}/messages?before=4`, { method: 'DELETE' });
    assert.deepEqual(trim.body, { start: 4 });
    const { logId, damaged } = (await request(`${url}/health`)).body;
    assert.equal(damaged, undefined);
    assert.deepEqual((await request(`${url}/messages?limit=1`)).body, [textOf(4)]);
    assert.equal((await request(`${url}/repair?logId=${logId}&epoch=1&from=3&to=4`)).status, 410);
  });
});
