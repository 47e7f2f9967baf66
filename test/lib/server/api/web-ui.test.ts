import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Script } from 'node:vm';
import { serve } from '../../../../harness/server/api/serve.ts';
import { MASTER, ROUTES } from '../../../../harness/server/api/served-routes.ts';
import { request } from '../../../../harness/support/http/client.ts';
import type { NodePort } from '../../../../src/lib/server/api/ports.ts';
import { nodeRoutes, type RoutesOptions } from '../../../../src/lib/server/api/routes.ts';

const masterLength = () => Promise.resolve(0);

/** Matches the top-level declarations of a module. */
const DEFINED = /^(?:async )?(?:const|let|function\*?|class) (\w+|\{[^}]*\})/gm;

/** Browser globals, from the DOM library of the compiler. Its package is named after the OS. */
const [compiler = ''] = readdirSync('node_modules/@typescript');
const library = join('node_modules/@typescript', compiler, 'lib/lib.dom.d.ts');
const globals = readFileSync(library, 'utf8').matchAll(/^declare (?:var|function) (\w+)/gm);
const browserGlobals = new Set([...globals].map(([, name]) => name));

/** Serves the web UI on a server that requires an API token for other routes. */
function open(t: TestContext, options: Partial<RoutesOptions> = {}, core: object = {}) {
  Object.assign(core, { activeMaster: { readers: () => [] }, fixedMembers: [] });
  const port = { core, now: () => 0 } as unknown as NodePort;
  return serve(t, nodeRoutes(port, { ...ROUTES, ...options }), { apiToken: 'secret' });
}

function inside(html: string, name: string): string {
  return new RegExp(`<${name}[^>]*>([^]*?)</${name}>`).exec(html)?.[1] ?? '';
}

describe('GET /', () => {
  it('serves one HTML file without a token, with a CSP that allows only its script and style', async (t) => {
    const url = await open(t);
    const { status, headers, body } = await request(url);
    assert.deepEqual([status, headers.get('content-type')], [200, 'text/html; charset=utf-8']);
    const policy = headers.get('content-security-policy') ?? '';
    for (const name of ['script', 'style']) {
      const hash = createHash('sha256').update(inside(body, name)).digest('base64');
      assert.ok(inside(body, name).length > 1000);
      assert.ok(policy.includes(`${name}-src 'sha256-${hash}'`), name);
    }
    assert.match(policy, /^default-src 'none'; .*frame-ancestors 'none'$/);
    assert.doesNotMatch(policy, /unsafe|\*/);
    assert.equal(headers.get('x-content-type-options'), 'nosniff');
    assert.equal(headers.get('referrer-policy'), 'no-referrer');
    assert.doesNotMatch(body, / (src|href|style|on\w+)="(?!data:|#)/);
  });

  it('bundles its modules without duplicate names or shadowed browser globals', async (t) => {
    const script = inside((await request(await open(t))).body, 'script');
    // A strict-mode block fails to compile with a duplicate declaration, an import or an export.
    new Script(`'use strict'; {${script}}`);
    const defined = [...script.matchAll(DEFINED)];
    const names = defined.flatMap(([, name = '']) => name.match(/\w+/g) ?? []);
    assert.ok(names.length > 100);
    const shadowed = names.filter((name) => browserGlobals.has(name));
    assert.deepEqual(shadowed, []);
  });

  it('returns 304 for a matching ETag, and another ETag for other settings', async (t) => {
    const url = await open(t);
    const first = await request(url);
    const etag = first.headers.get('etag') ?? '';
    assert.equal(first.headers.get('cache-control'), 'no-cache');
    const again = await request(url, { headers: { 'if-none-match': etag } });
    assert.deepEqual([again.status, again.body], [304, '']);
    const head = await request(url, { method: 'HEAD' });
    assert.deepEqual([head.status, head.headers.get('etag'), head.body], [200, etag, '']);
    const other = await request(await open(t, { apiToken: 'secret' }));
    assert.notEqual(other.headers.get('etag'), etag);
  });

  it('embeds the node settings and the cluster type as data attributes', async (t) => {
    const master = { ...MASTER, defaultW: 2, clusterToken: 'secret' };
    const started = { master, masterLength, startedBy: 'make', port: 8080 };
    const pages: [options: Partial<RoutesOptions>, attributes: string][] = [
      [
        {},
        'token="none" started-by="other" faults="off" cluster="fixed" cluster-token="none" on-time-ms="2500" default-w="majority" port="0"',
      ],
      [
        { faultInjection: true, apiToken: 'secret', ...started },
        'token="needed" started-by="make" faults="on" cluster="elected" cluster-token="needed" on-time-ms="2500" default-w="2" port="8080"',
      ],
      [
        { master: null, masterUrl: 'http://m', port: 1 },
        'token="none" started-by="other" cluster="secondary" master-url="http://m" port="0"',
      ],
    ];
    for (const [options, attributes] of pages) {
      const { body } = await request(await open(t, options));
      const [, found = ''] = /<html [^>]*?(data-token=[^>]*)>/.exec(body) ?? [];
      assert.equal(found.replaceAll('data-', ''), attributes);
    }
  });

  it('reflects the current cluster type of a read replica on each request', async (t) => {
    const core: { members: [] | null } = { members: null };
    const url = await open(t, { masterLength, join: { urls: ['http://m:8080'] }, port: 1 }, core);
    const first = await request(url);
    assert.match(first.body, /"secondary" data-master-url="http:\/\/m:8080" data-port="1"/);
    core.members = [];
    const headers = { 'if-none-match': first.headers.get('etag') ?? '' };
    const { status, body } = await request(url, { headers });
    assert.equal(status, 200);
    assert.match(body, /data-cluster="elected"/);
  });
});
