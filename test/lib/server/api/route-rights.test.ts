/** Walks the route table of a member, which has every route, so that a new route cannot be open by mistake. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { listen } from '../../../../harness/server/http/listen.ts';
import { newDirectory } from '../../../../harness/support/directory.ts';
import { bearer, SHARED_TOKENS, TestTokensFile } from '../../../../harness/support/tokens-file.ts';
import { ConsumerReplica } from '../../../../src/lib/server/consumers/table/replica.ts';
import { MEMORY } from '../../../../src/lib/server/core/log/journal.ts';
import { createServer, type Route } from '../../../../src/lib/server/http/inbound/server.ts';
import { Logger } from '../../../../src/lib/server/runtime/logging/logger.ts';
import { randomHashKey } from '../../../../src/lib/server/runtime/random.ts';
import { buildRole, parseConfig } from '../../../../src/lib/server/runtime/start.ts';

const READ_TOKEN = 'shared-read';
const nameRoute = ({ method, path }: Route) => `${method} ${path}`;

/** Serves the routes without starting the node. `adapt` may change each one. */
async function serveRoutes(t: TestContext, adapt: (route: Route) => Route) {
  const { environment } = new TestTokensFile(t, {
    limited: { role: 'read', reads: ['order'] },
    read: { role: 'read' },
    append: { role: 'append' },
    admin: { role: 'admin' },
  });
  const config = parseConfig('master', {
    ...environment,
    READ_TOKEN,
    NODE_ID: 'a',
    MEMBERS: 'a=http://127.0.0.1:8081,b=http://127.0.0.1:8082,c=http://127.0.0.1:8083',
    DATA_DIR: newDirectory(t),
    FAULT_INJECTION: 'true',
  });
  const logger = new Logger('a', 'error', 'json', (line) => assert.fail(line));
  const role = buildRole(config, logger, new ConsumerReplica(MEMORY, null, randomHashKey()));
  t.after(() => role.driver.close());
  const routes = role.routes.map(adapt);
  const node = createServer({ ...config, routes, logger, certificate: null });
  node.useNamedTokens(config.tokensFile?.tokens ?? new Map());
  return { routes, url: `http://127.0.0.1:${await listen(t, node.server)}` };
}

/** Returns a function that lists the routes that need a token, and give this token this status. */
async function walkRoutes(t: TestContext) {
  const { routes, url } = await serveRoutes(t, (route) => ({
    ...route,
    query: 'unchecked',
    prepare() {},
    handle: ({ res }) => void res.writeHead(204).end(),
  }));
  const guarded = routes.filter(({ access }) => access !== 'open');
  const listWith = async (token: string, status: number) => {
    const names: string[] = [];
    for (const route of guarded) {
      const target = `${url}${route.path.replaceAll('{}', '1')}?tags=order`;
      const response = await fetch(target, { method: route.method, headers: bearer(token) });
      await response.arrayBuffer();
      if (response.status === status) names.push(nameRoute(route));
    }
    return names;
  };
  const listOf = (access: Route['access']) =>
    routes.filter((route) => route.access === access).map(nameRoute);
  return { listWith, client: listOf('client'), cluster: listOf('cluster') };
}

it('closes every route but GET /messages to a token with reads', async (t) => {
  const { listWith, client } = await walkRoutes(t);
  assert(client.includes('POST /reads') && client.includes('GET /backup'), client.join());
  assert.deepEqual(await listWith('limited', 204), ['GET /messages']);
  const others = client.filter((name) => name !== 'GET /messages');
  assert.deepEqual(await listWith('limited', 403), others);
});

it('gives each role the routes of its shared token, and none of CLUSTER_TOKEN', async (t) => {
  const { listWith, client, cluster } = await walkRoutes(t);
  const { API_TOKEN, APPEND_TOKEN } = SHARED_TOKENS;
  const counts: number[] = [];
  for (const [role, shared] of Object.entries({
    read: READ_TOKEN,
    append: APPEND_TOKEN,
    admin: API_TOKEN,
  })) {
    const open = await listWith(role, 204);
    assert.deepEqual(open, await listWith(shared, 204));
    assert.deepEqual(await listWith(role, 401), cluster);
    counts.push(open.length);
  }
  assert.equal(new Set(counts).size, 3);
  assert.equal(counts.at(-1), client.length);
});

it('applies the limit of a token to each line, if POST /reads is ever opened to it', async (t) => {
  const { url } = await serveRoutes(t, (route) => ({ ...route, checksReads: true }));
  const response = await fetch(`${url}/reads`, {
    method: 'POST',
    headers: { ...bearer('limited'), 'content-type': 'application/x-ndjson' },
    body: '{"path":"/messages"}\n{"path":"/messages/1"}\n{"path":"/messages?tags=order"}\n',
  });
  const lines = (await response.text()).trim().split('\n');
  const results = lines.map((line) => JSON.parse(line)).sort((a, b) => a.at - b.at);
  assert.deepEqual(
    results.map(({ status }) => status),
    [403, 403, 200],
  );
});
