/** Tokens and messages never appear in logs, in `/health` or in error responses, whatever fails. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  append,
  messages,
  mustAppend,
  replicate,
  request,
} from '../../harness/support/http/client.ts';
import { FakeSecondary } from '../../harness/support/http/fake-secondary.ts';
import { FAST, NodeProcess, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

const CLUSTER_TOKEN = 'the-token-of-the-cluster';
const API_TOKEN = 'the-token-of-the-clients';
const SECRET = 'what only readers may see';
const TOKENS = { CLUSTER_TOKEN, API_TOKEN, LOG_LEVEL: 'debug' };
const client = { authorization: `Bearer ${API_TOKEN}` };
const peer = { authorization: `Bearer ${CLUSTER_TOKEN}` };

/** Checks that no token or message appears in the logs or stderr of these nodes. */
function assertNoSecrets(...nodes: NodeProcess[]): void {
  for (const node of nodes) {
    const output = `${JSON.stringify(node.log)}${node.stderr}`;
    assert(node.log.length > 0 || node.stderr !== '');
    for (const secret of [CLUSTER_TOKEN, API_TOKEN, SECRET, 'only readers']) {
      assert(!output.includes(secret), `'${secret}' in ${output}`);
    }
  }
}

describe('secrets', () => {
  it('are not logged at level debug, even after failures', async (t) => {
    const { master, secondaries, s1 } = await processes.startCluster(t, {
      master: TOKENS,
      secondary: TOKENS,
    });
    const key = { ...client, 'idempotency-key': 'key-of-a-client' };
    assert.equal((await append(master, { message: SECRET, w: 3 }, key)).status, 201);
    assert.equal((await append(master, { message: `${SECRET}!` }, key)).status, 422);
    assert.equal((await append(master, { message: SECRET, W: SECRET }, client)).status, 400);
    for (const url of [`${master.url}/messages`, `${s1.url}/heartbeat`, `${s1.url}/messages/1`]) {
      for (const authorization of [
        `Bearer ${API_TOKEN}x`,
        `Basic ${CLUSTER_TOKEN}`,
        `${API_TOKEN}`,
      ]) {
        const response = await request(url, { headers: { authorization } });
        assert.equal(response.status, 401);
        assert(!JSON.stringify(response.body).includes('the-token-of'));
      }
    }
    // The client token is not valid on cluster routes, nor the cluster token on client routes.
    assert.equal((await request(`${s1.url}/heartbeat`, { headers: client })).status, 401);
    assert.equal((await request(`${master.url}/messages`, { headers: peer })).status, 401);
    const frame = { logId: 'L', epoch: 1, from: 1, messages: [SECRET] };
    assert.equal((await replicate(s1, [frame], peer)).status, 409);
    assert.equal((await replicate(s1, [`{"logId":"${SECRET}`], peer)).status, 400);
    assert.equal((await replicate(s1, [frame], client)).status, 401);
    const broken = {
      method: 'POST',
      headers: { ...client, 'content-type': 'application/json' },
      body: `${SECRET}`,
    };
    assert.equal((await request(`${master.url}/messages`, broken)).status, 400);
    await s1.stop('SIGKILL');
    await waitFor('the failure to be logged', () => master.events('secondary-status').length > 2);
    await mustAppend(master, { message: SECRET, w: 1 }, client);
    await waitFor('a failed attempt', () => master.events('replication-failed').length > 0);
    assertNoSecrets(master, ...secondaries);
  });

  it('are not leaked by a master whose peer echoes the request', async (t) => {
    const echo = (authorization: string | undefined, text: string) =>
      JSON.stringify({
        type: `/problems/${authorization}`,
        detail: `got ${authorization} ${text}`,
      });
    const fake = new FakeSecondary({
      heartbeat: (res) => res.writeHead(500).end(echo(res.req.headers.authorization, '')),
      frame: (_, res) => res.writeHead(500).end(echo(res.req.headers.authorization, '')),
    });
    await fake.listen(t);
    const environment = { ...FAST, ...TOKENS, QUORUM_APPEND: false, BACKOFF_MAX_MS: 50 };
    const master = await processes.startRecovered(t, [fake.port], environment);
    await mustAppend(master, { message: SECRET, w: 1 }, client);
    await waitFor('failures', () => master.events('replication-failed').length > 2);
    const { body } = await request(`${master.url}/health`);
    assert.match(body.secondaries[0].lastError, /HTTP 500/);
    assert(!JSON.stringify(body).includes(CLUSTER_TOKEN));
    assertNoSecrets(master);
  });

  it('are not echoed in the response to a malformed frame', async (t) => {
    const node = await processes.startSecondary(t, { LOG_LEVEL: 'debug' });
    const line = JSON.stringify({ logId: 'L', epoch: 1, from: 1, messages: [SECRET] });
    for (const broken of [line.slice(0, -5), line.replace('"what', 'what'), `${line}${SECRET}`]) {
      const response = await replicate(node, [broken]);
      assert.equal(response.status, 400);
      assert(!/what|readers/.test(JSON.stringify(response.body)), response.body.detail);
    }
    assert.deepEqual(await messages(node), []);
    assertNoSecrets(node);
  });

  it('are not involved when HOST is not a local address: exit code 78', async () => {
    // A documentation address (RFC 5737), which no machine has.
    const node = new NodeProcess('secondary', {
      HOST: '203.0.113.1',
      PORT: 0,
      ALLOW_ANONYMOUS: true,
    });
    assert.equal(await node.exited(), 78);
    assert.match(node.stderr, /^configuration: HOST must be an address of this machine/);
  });
});
