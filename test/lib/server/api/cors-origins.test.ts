/** CORS: which origins a node allows, and what they may do. */
import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { DOCUMENT, objects } from '../../../../harness/openapi/document.ts';
import { serve } from '../../../../harness/server/api/serve.ts';
import { send, sendFrom } from '../../../../harness/support/http/cross-origin.ts';
import { CorsOrigins } from '../../../../src/lib/server/api/cors-origins.ts';
import { webUiRoute } from '../../../../src/lib/server/api/web-ui.ts';
import { sendJson } from '../../../../src/lib/server/http/inbound/request-context.ts';
import { JSON_ONLY, type Route, route } from '../../../../src/lib/server/http/inbound/server.ts';

type Port = ConstructorParameters<typeof CorsOrigins>[0];

const MEMBERS = [
  { id: 'a', url: 'http://a:8080' },
  { id: 'b', url: 'http://b:8081' },
  { id: 'c', url: 'http://c:8082/' },
];

function corsOriginsOf(port: object, masterUrl: string | null = null): CorsOrigins {
  const core = { members: null, fixedMembers: [], activeMaster: null, ...port };
  const known = { lastMasterUrl: null, now: () => 0, readers: async () => [], ...port, core };
  return new CorsOrigins(known as unknown as Port, masterUrl);
}

/** A request to a node that listens on port 8081, with this `Host` header. */
function requestTo(host: string, origin?: string, isSecure = false): IncomingMessage {
  const socket = { localPort: 8081, ...(isSecure ? { encrypted: true } : {}) };
  return { headers: { host, origin }, socket } as unknown as IncomingMessage;
}

describe('the allowed origins', () => {
  it('are exactly the URLs of the nodes', () => {
    const cors = corsOriginsOf({ members: MEMBERS });
    const urls = ['http://a:8080', 'http://b:8081', 'http://c:8082'];
    assert.deepEqual(cors.originsFor(requestTo('b:8081')), urls);
    for (const origin of ['http://a:8080', 'http://c:8082'])
      assert(cors.isAllowed(requestTo('b:8081', origin)), origin);
    const foreignOrigins = ['http://a', 'https://a:8080', 'http://a:8081', 'http://a:8080.example'];
    for (const origin of [...foreignOrigins, 'null', '', 'http://localhost:8080'])
      assert(!cors.isAllowed(requestTo('b:8081', origin)), origin);
  });

  it('include the published ports on loopback for a request to a loopback host', () => {
    const cors = corsOriginsOf({ members: MEMBERS });
    for (const name of ['localhost', '127.0.0.1', '127.1.2.3', '[::1]']) {
      for (const port of [9080, 9082])
        assert(
          cors.isAllowed(requestTo(`${name}:9081`, `http://${name}:${port}`)),
          `${name} ${port}`,
        );
      for (const port of [9079, 9083, 8080])
        assert(!cors.isAllowed(requestTo(`${name}:9081`, `http://${name}:${port}`)), `${port}`);
    }
    assert(cors.isAllowed(requestTo('localhost:444', 'https://localhost', true)));
    assert.doesNotMatch(cors.originsFor(requestTo('localhost:65535')).join(), /65536|NaN/);
    // Public names that an outsider can point at this machine.
    for (const name of ['127.example.com', 'localhost.example.com', 'rebound.example'])
      assert(!cors.isAllowed(requestTo(`${name}:9081`, `http://${name}:9080`)), name);
  });

  it('include loopback URLs only for a request to a loopback host', () => {
    const members = [8080, 8081].map((port) => ({
      id: `${port}`,
      url: `http://127.0.0.1:${port}`,
    }));
    const cors = corsOriginsOf({ members });
    for (const name of ['localhost', '127.0.0.1', '[::1]']) {
      assert(cors.isAllowed(requestTo('127.0.0.1:8081', `http://${name}:8080`)), name);
      assert(!cors.isAllowed(requestTo('192.168.1.5:8081', `http://${name}:8080`)), name);
      assert(!cors.isAllowed(requestTo('127.0.0.1:8081', `http://${name}:8082`)), name);
    }
  });

  it('include the configured browser URL of the master', () => {
    const cors = corsOriginsOf({ lastMasterUrl: 'http://10.0.0.1:8080' }, 'http://127.0.0.1:9000');
    for (const port of [9000, 9080])
      assert(cors.isAllowed(requestTo('localhost:9081', `http://localhost:${port}`)), `${port}`);
    assert(!cors.isAllowed(requestTo('localhost:9081', 'http://localhost:10000')));
  });

  it('include secondaries, read replicas and a fixed master', async () => {
    const readers = [{ id: 'r', url: 'http://r:8090' }];
    const secondaries = [{ id: 'master' }, { id: 's1', url: 'http://s1:8081' }];
    const master = corsOriginsOf({
      fixedMembers: secondaries,
      activeMaster: { readers: () => readers },
    });
    assert.deepEqual(master.originsFor(requestTo('m:8080')), ['http://s1:8081', 'http://r:8090']);
    const secondary = corsOriginsOf(
      { lastMasterUrl: 'http://10.0.0.1:8080' },
      'https://log.example/',
    );
    const known = ['http://10.0.0.1:8080', 'https://log.example'];
    assert.deepEqual(secondary.originsFor(requestTo('s1:8081')), known);
    // A member fetches the read replicas from the master in the background.
    const member = corsOriginsOf({ members: [], readers: async () => readers });
    assert(!member.isAllowed(requestTo('b:8081', 'http://r:8090')));
    await Promise.resolve();
    assert(member.isAllowed(requestTo('b:8081', 'http://r:8090')));
  });
});

/**
 * Serves a node whose two peers use the next two ports. `at` returns the origin at a port offset.
 */
async function serveNode(t: TestContext, token: string | null = null) {
  let port = 0;
  const members = () => [1, 2].map((id) => ({ id: `${id}`, url: `http://m${id}:${port + id}` }));
  const core = {
    activeMaster: null,
    get members() {
      return members();
    },
  };
  const cors = new CorsOrigins({
    core,
    now: () => 0,
    readers: async () => [],
  } as unknown as Port);
  const result: Route['handle'] = ({ res }) => sendJson(res, 200, '{}');
  const types = ['application/json', 'text/event-stream'];
  const events: Route['handle'] = ({ res }) => {
    res.writeHead(200, ['Content-Type', 'text/event-stream']).end();
  };
  const routes = [
    webUiRoute({}, (req) => cors.originsFor(req)),
    ...(['client', 'cluster'] as const).flatMap((access) => [
      route('GET', `/${access}`, access, JSON_ONLY, result),
      route('POST', `/${access}`, access, JSON_ONLY, result),
    ]),
    route('GET', '/events', 'client', types, events),
  ];
  const isAllowedOrigin = (req: IncomingMessage) => cors.isAllowed(req);
  const tokens = { apiToken: token, clusterToken: token };
  const url = await serve(t, routes, { ...tokens, isAllowedOrigin });
  port = Number(new URL(url).port);
  return { url, at: (name: string, distance: number) => `http://${name}:${port + distance}` };
}

describe('the web UI of another node', () => {
  it('may call client and operator routes, and read errors and events', async (t) => {
    const { url, at } = await serveNode(t);
    for (const page of [at('127.0.0.1', 1), at('m2', 2)]) {
      for (const path of ['/client', '/cluster']) {
        assert.equal((await sendFrom(page, url + path))?.status, 200, path);
        const posted = await sendFrom(page, url + path, { method: 'POST', body: '{}' });
        assert.equal(posted?.status, 200, path);
      }
      assert.equal((await sendFrom(page, `${url}/nothing`))?.status, 404);
      const events = await sendFrom(page, `${url}/events`);
      assert.equal(events?.headers.vary, 'Accept, Origin');
      assert.match(`${events?.headers['access-control-expose-headers']}`, /Log-Id.*Retry-After/);
    }
  });

  it('may read every response header that describes the log or the node', async (t) => {
    const { url, at } = await serveNode(t);
    const response = await sendFrom(at('m2', 2), `${url}/client`);
    const exposed = `${response?.headers['access-control-expose-headers']}`.split(', ');
    const described = [...objects(DOCUMENT.paths)]
      .flatMap(([, value]) => Object.keys(value.headers ?? {}))
      .filter((name) => /^(Log|Node|Disk)-/.test(name));
    assert(described.includes('Log-Id'));
    for (const name of described) assert(exposed.includes(name), name);
  });

  it('passes the preflight without a token, but gets 401 for the request', async (t) => {
    const { url, at } = await serveNode(t, 'sesame');
    const post = { method: 'POST', body: '{}' };
    assert.equal((await sendFrom(at('m1', 1), `${url}/client`, post))?.status, 401);
    const headers = { authorization: 'Bearer sesame' };
    assert.equal((await sendFrom(at('m1', 1), `${url}/client`, { ...post, headers }))?.status, 200);
  });

  it('gets 403 on operator routes for a public Host header (DNS rebinding)', async (t) => {
    const { url, at } = await serveNode(t);
    const headers = { host: 'rebound.example' };
    const got = await sendFrom(at('m1', 1), `${url}/cluster`, { headers });
    assert.equal(got?.status, 403);
  });
});

describe('a page of a foreign origin', () => {
  it('gets no CORS headers, 405 for a preflight, and 403 on operator routes', async (t) => {
    const { url, at } = await serveNode(t);
    const rebound = { host: new URL(at('rebound.example', 0)).host };
    const foreignOrigins = [
      [at('127.0.0.1', 3), {}],
      ['http://elsewhere.example', {}],
      ['null', {}],
      // Another port of a public name that points at this machine.
      [at('rebound.example', 1), rebound],
      // DNS rebinding: the page's own origin points at the node.
      [at('rebound.example', 0), rebound],
    ] as const;
    for (const [origin, host] of foreignOrigins) {
      const headers = { ...host, origin, 'access-control-request-method': 'POST' };
      const preflight = await send(`${url}/client`, { method: 'OPTIONS', headers });
      assert.equal(preflight.status, 405, origin);
      const got = await send(`${url}/client`, { headers: { ...host, origin } });
      const rejected = await send(`${url}/cluster`, { headers: { ...host, origin } });
      assert.deepEqual([got.status, rejected.status], [host === rebound ? 403 : 200, 403], origin);
      for (const result of [preflight, got, rejected]) {
        const names = Object.keys(result.headers);
        assert.deepEqual(
          names.filter((name) => /^access-control|^vary$/.test(name)),
          [],
          origin,
        );
      }
    }
  });
});

describe('the Content-Security-Policy of the web UI', () => {
  it('allows connections to the other nodes, at the origins that this browser can reach', async (t) => {
    const { url, at } = await serveNode(t);
    const host = new URL(at('localhost', 0)).host;
    const policyOf = async (headers: Record<string, string>) => {
      const result = await send(url, { headers });
      const [, sources] = /connect-src ([^;]*);/.exec(
        `${result.headers['content-security-policy']}`,
      ) ?? [undefined, ''];
      return {
        sources: sources?.split(' ').sort(),
        etag: `${result.headers.etag}`,
        result,
      };
    };
    const local = await policyOf({ host });
    const known = [at('m1', 1), at('m2', 2)];
    const moved = [at('localhost', 1), at('localhost', 2)];
    assert.deepEqual(local.sources, ["'self'", ...moved, ...known].sort());
    const remote = await policyOf({ host: 'm0' });
    assert.deepEqual(remote.sources, ["'self'", ...known]);
    // A cached page with a different policy is sent again.
    assert.equal((await policyOf({ host, 'if-none-match': local.etag })).result.status, 304);
    assert.equal((await policyOf({ host, 'if-none-match': remote.etag })).result.status, 200);
  });
  it('omits origins that CSP cannot express, or that would widen the policy', async (t) => {
    const odd = ['http://*:80', 'http://x;script-src:80', 'http://x,y', 'http://[::1]:80'];
    const originsFor = () => ['http://a:80', ...odd, 'http://a_b', 'https://b.example'];
    const url = await serve(t, [webUiRoute({}, originsFor)]);
    const policy = `${(await send(url, {})).headers['content-security-policy']}`;
    assert.match(policy, / connect-src 'self' http:\/\/a:80 https:\/\/b\.example;/);
  });
});
