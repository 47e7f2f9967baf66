/** These tests fail if a release of Node renames its global dispatcher, or ignores `allowH2`. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import tls from 'node:tls';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { Authority } from '../../harness/support/http/certificates.ts';
import { startHttp2Proxy } from '../../harness/support/http/http2-proxy.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import type { Retry } from '../../src/client.ts';
import { withHttp1 } from '../../src/lib/protocol/outbound/http1.ts';
import { fetchPeer } from '../../src/lib/server/replication/peer-fetch.ts';

const DISPATCHER = Symbol.for('undici.globalDispatcher.2');

/** Only the returned `ca` verifies the proxy's certificate. */
async function start(t: TestContext) {
  const authority = new Authority(t);
  const proxy = await startHttp2Proxy(t, await startRecovered(t, []), authority.issue());
  return { proxy, ca: readFileSync(authority.file, 'utf8') };
}

function setDispatcher(t: TestContext, dispatcher: object | undefined): void {
  void globalThis.Headers; // Loads Node's own dispatcher.
  const before = Reflect.get(globalThis, DISPATCHER);
  Reflect.set(globalThis, DISPATCHER, dispatcher);
  t.after(() => Reflect.set(globalThis, DISPATCHER, before));
}

describe('behind a proxy that offers HTTP/2', () => {
  it("clients and nodes use HTTP/1.1, unlike Node's own fetch", async (t) => {
    const { proxy, ca } = await start(t);
    const trusted = tls.getCACertificates();
    tls.setDefaultCACertificates([ca]);
    t.after(() => tls.setDefaultCACertificates(trusted));
    assert.equal((await fetch(`${proxy.url}/livez`)).status, 505);
    proxy.versions.clear();

    assert.equal((await fetchPeer(`${proxy.url}/livez`, {})).status, 200);
    const log = clientOf([proxy], { onRetry: ({ error }: Retry) => assert.fail(error) });
    await log.append('a');
    assert.deepEqual((await log.read()).messages, ['a']);
    assert.deepEqual([...proxy.versions], ['1.1']);
  });

  it("a client uses the CA of the program's dispatcher", async (t) => {
    const { proxy, ca } = await start(t);
    const log = clientOf([proxy]);
    await assert.rejects(log.health(), /not signed by a trusted CA/);
    const Agent = Reflect.get(globalThis, DISPATCHER).constructor;
    setDispatcher(t, new Agent({ connect: { ca } }));
    assert.equal((await log.health()).role, 'master');
    assert.deepEqual([...proxy.versions], ['1.1']);
  });
});

describe('withHttp1 leaves the options unchanged', () => {
  const init = {};

  it('without TLS', () => assert.equal(withHttp1('http://127.0.0.1', init), init));

  it('for a MockAgent', (t) => {
    setDispatcher(t, { isMockActive: true });
    assert.equal(withHttp1('https://127.0.0.1', init), init);
  });

  it('in a sandbox that has no dispatcher', (t) => {
    setDispatcher(t, undefined);
    const legacyKey = Symbol.for('undici.globalDispatcher.1');
    const legacy = Reflect.get(globalThis, legacyKey);
    Reflect.set(globalThis, legacyKey, undefined);
    t.after(() => Reflect.set(globalThis, legacyKey, legacy));
    assert.equal(withHttp1('https://127.0.0.1', init), init);
  });
});
