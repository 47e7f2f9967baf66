/** CSRF and DNS rebinding protection of a node that requires no token. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { serve } from '../../../../harness/server/api/serve.ts';
import { send } from '../../../../harness/support/http/cross-origin.ts';
import { sendJson } from '../../../../src/lib/server/http/inbound/request-context.ts';
import { JSON_ONLY, type Route, route } from '../../../../src/lib/server/http/inbound/server.ts';
import { FORWARDED } from '../../../../src/lib/server/wire/forwarded.ts';

type RequestHeaders = Record<string, string>;

/** The usual headers of a browser. */
const BROWSER = { 'accept-language': 'en', 'accept-encoding': 'gzip, deflate' };
const JSON_TYPE = { 'content-type': 'application/json' };

/**
 * Serves routes of each kind. Returns a function that sends exactly the given headers and
 * resolves with the status.
 */
async function serveAll(t: TestContext, apiToken: string | null = null) {
  const handle: Route['handle'] = ({ res }) => sendJson(res, 200, '{}');
  const routes = (['open', 'client', 'cluster'] as const).flatMap((access) => [
    route('GET', `/${access}`, access, JSON_ONLY, handle),
    route('POST', `/${access}`, access, JSON_ONLY, handle),
  ]);
  const url = await serve(t, routes, { apiToken });
  return async (line: string, headers: RequestHeaders): Promise<number> => {
    const [method = '', path] = line.split(' ');
    const all = { host: '127.0.0.1:8080', ...(method === 'POST' ? JSON_TYPE : {}), ...headers };
    return (await send(url + path, { method, headers: all })).status;
  };
}

describe('a page that uses DNS rebinding', () => {
  const host = 'rebound.example:8080';
  const [get, post] = [
    { host, ...BROWSER },
    { host, origin: `http://${host}` },
  ];

  for (const access of ['open', 'client', 'cluster']) {
    it(`gets 403 on ${access} routes`, async (t) => {
      const statusOf = await serveAll(t);
      // A same-origin GET has no `Origin` header.
      assert.equal(await statusOf(`GET /${access}`, get), 403);
      assert.equal(await statusOf(`POST /${access}`, post), 403);
    });
  }

  const disguises: Record<string, RequestHeaders> = {
    "the language and user agent of Node's fetch": {
      'accept-language': '*',
      'user-agent': 'node',
      'Accept-Encoding': 'gzip, deflate',
    },
    "the language of Node's fetch, behind a proxy that lowercases headers": {
      'accept-language': '*',
      'user-agent': 'Mozilla/5.0',
      'accept-encoding': 'gzip, deflate',
    },
    "a header's value that is the lowercase name": {
      'accept-language': '*',
      'user-agent': 'accept-encoding',
      'Accept-Encoding': 'gzip, deflate',
    },
    'a Range, which disables compression': {
      'Accept-Language': 'en',
      'Accept-Encoding': 'identity',
      Range: 'bytes=0-',
    },
    'no language, as in a headless browser': { 'User-Agent': 'Mozilla/5.0 (KHTML, like Gecko)' },
    'a hidden origin': { ...BROWSER, origin: 'null' },
    'the mark of a forwarded request': { ...BROWSER, [FORWARDED]: '1' },
    'a local X-Forwarded-Host': { ...BROWSER, 'x-forwarded-host': 'localhost' },
    'a WebSocket handshake': { ...post, connection: 'upgrade', upgrade: 'websocket' },
  };
  for (const [disguise, headers] of Object.entries(disguises)) {
    it(`gets 403 with ${disguise}`, async (t) => {
      const statusOf = await serveAll(t);
      assert.equal(await statusOf('GET /client', { ...headers, host }), 403);
    });
  }

  it('is stopped by API_TOKEN instead, which the web UI can send under any name', async (t) => {
    const statusOf = await serveAll(t, 'sesame');
    assert.equal(await statusOf('GET /open', get), 200);
    assert.equal(await statusOf('GET /client', get), 401);
    assert.equal(await statusOf('GET /client', { ...get, authorization: 'Bearer sesame' }), 200);
  });
});

describe('a cross-site page', () => {
  it('gets 403 on cluster routes, including GETs, which have side effects', async (t) => {
    const statusOf = await serveAll(t);
    for (const site of ['cross-site', 'same-site']) {
      assert.equal(await statusOf('GET /cluster', { ...BROWSER, 'sec-fetch-site': site }), 403);
      assert.equal(await statusOf('POST /cluster', { 'sec-fetch-site': site }), 403);
    }
    // Over plain HTTP to another machine, a browser sends no `Sec-Fetch-Site`. A WebSocket
    // handshake has an `Origin`.
    assert.equal(await statusOf('GET /cluster', { ...BROWSER, host: '192.168.1.5:8081' }), 403);
    assert.equal(await statusOf('GET /cluster', { origin: 'http://elsewhere.example' }), 403);
  });
});

describe('without a token', () => {
  it("the node's web UI works at every local name, and over HTTPS at any name", async (t) => {
    const statusOf = await serveAll(t);
    const addresses = ['localhost:8080', '127.0.0.1', '[::1]:8080', '192.168.1.5:8080'];
    const names = ['raspberrypi:8080', 'nas.local', 'NAS.fritz.box:8080', 'log.home.arpa.:8080'];
    for (const host of [...addresses, ...names]) {
      const origin = `http://${host}`;
      assert.equal(await statusOf('GET /client', { ...BROWSER, host }), 200, host);
      assert.equal(await statusOf('POST /client', { host, origin }), 200, host);
      assert.equal(await statusOf('POST /cluster', { host, origin }), 200, host);
    }
    const proxied = { ...BROWSER, 'sec-fetch-site': 'same-origin', host: 'log.example.com' };
    assert.equal(await statusOf('GET /client', proxied), 200);
    const posted = { ...proxied, origin: 'https://log.example.com' };
    assert.equal(await statusOf('POST /cluster', posted), 200);
    // An application in development calls a proxy that allows its origin.
    const called = { ...proxied, 'sec-fetch-site': 'cross-site', origin: 'http://localhost:3000' };
    assert.equal(await statusOf('POST /client', called), 200);
    // A proxy that replaces `Host` with the node's address, as nginx does by default.
    assert.equal(
      await statusOf('POST /client', { ...BROWSER, origin: 'http://log.example.com' }),
      200,
    );
  });

  it("Node 26's fetch gets 200, except for a GET of a cluster route", async (t) => {
    const statusOf = await serveAll(t);
    const host = 'log1.example.com';
    const node = { ...BROWSER, 'accept-language': '*', 'user-agent': 'node', host };
    assert.equal(await statusOf('POST /cluster', node), 200);
    assert.equal(await statusOf('GET /client', node), 200);
    assert.equal(await statusOf('GET /cluster', node), 403);
    assert.equal(await statusOf('POST /cluster', { ...node, origin: `http://${host}` }), 403);
    // A form in an old browser sends no `Origin`.
    assert.equal(await statusOf('POST /cluster', { ...BROWSER, host }), 403);
  });

  it('nodes and other programs get 200 with any Host header', async (t) => {
    const statusOf = await serveAll(t);
    const programs: Record<string, RequestHeaders> = {
      curl: { accept: '*/*' },
      node: { ...BROWSER, 'accept-language': '*', 'sec-fetch-mode': 'cors' },
      deno: { 'accept-language': '*', 'accept-encoding': 'gzip,br' },
      python: { 'accept-encoding': 'gzip, deflate' },
      powershell: { 'user-agent': 'Mozilla/5.0 (Windows NT 10.0; en-US) PowerShell/7.4.6' },
    };
    const pod = 'log-1.log.default.svc.cluster.local:8081';
    for (const host of ['s1:8081', pod, 'log1.example.com']) {
      for (const [name, headers] of Object.entries(programs)) {
        assert.equal(
          await statusOf('GET /cluster', { ...headers, host }),
          200,
          `${name} at ${host}`,
        );
        assert.equal(
          await statusOf('POST /client', { ...headers, host }),
          200,
          `${name} at ${host}`,
        );
      }
    }
  });
});
