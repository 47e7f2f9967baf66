/** The manual's steps that add tokens to a baseline cluster, which listens on every address and has its log in memory. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { BASELINE, missingHistory } from '../../../harness/releases/history.ts';
import { mustAppend, request } from '../../../harness/support/http/client.ts';
import { TestCluster } from '../../../harness/support/nodes/checked-cluster.ts';
import { type Environment, PROCESSES } from '../../../harness/support/nodes/node-process.ts';
import { OldRelease } from '../../../harness/support/nodes/old-release.ts';
import type { Members } from '../../../harness/support/nodes/processes.ts';
import { FAST } from '../../../harness/support/nodes/timeouts.ts';
import { waitFor } from '../../../harness/support/wait.ts';

const TOKENS = { CLUSTER_TOKEN: 'a-token-for-the-nodes', API_TOKEN: 'a-token-for-clients' };
/** Clients get the token first. A node without `API_TOKEN` ignores it. */
const headers = { authorization: `Bearer ${TOKENS.API_TOKEN}` };

async function startBaseline(t: TestContext): Promise<Members> {
  const runtime = await OldRelease.of(t, BASELINE);
  const environment = { ...FAST, HOST: '0.0.0.0', ALLOW_ANONYMOUS: true };
  const cluster = new TestCluster(t, { runtime, environment });
  await cluster.launch(3);
  await mustAppend(await cluster.waitUntilHealthy(), { message: 'baseline', w: 'all' });
  return cluster;
}

/** Replaces each node once the previous one is ready, and appends its id with w=all. */
async function upgrade(cluster: Members, ids: string[], environment: Environment): Promise<void> {
  for (const id of ids) {
    const node = cluster.node(id);
    await node.stop();
    await node.start(environment, PROCESSES);
    await waitFor(
      `${id} to be ready`,
      async () => (await request(`${node.url}/readyz`)).status === 200,
    );
    await mustAppend(cluster.node('master'), { message: id, w: 'all' }, headers);
  }
  for (const { url } of cluster.nodes) {
    assert.deepEqual((await request(`${url}/messages`, { headers })).body, ['baseline', ...ids]);
  }
}

it('a rolling upgrade of a tokenless cluster in memory adds both tokens if the master is first', {
  skip: missingHistory,
}, async (t) => {
  const cluster = await startBaseline(t);
  await upgrade(cluster, ['master', 's1', 's2'], { ...TOKENS, ALLOW_ANONYMOUS: false });
  for (const { url } of cluster.nodes) {
    assert.equal((await request(`${url}/messages`)).status, 401);
  }
});
