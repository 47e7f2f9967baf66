/**
 * Nodes with TLS: certificate verification, certificate reload, and non-TLS traffic on their ports.
 */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { copyFileSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { Authority, type CertificatePair } from '../../harness/support/http/certificates.ts';
import { health } from '../../harness/support/http/client.ts';
import { openRaw, rawAppend } from '../../harness/support/http/raw.ts';
import { FAST, processes } from '../../harness/support/nodes/processes.ts';
import { isBun } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';

const tlsSettings = ({ certFile, keyFile }: CertificatePair) => ({
  TLS_CERT_FILE: certFile,
  TLS_KEY_FILE: keyFile,
});

/** Opens a TLS connection that trusts this CA. */
function open(t: TestContext, port: number, authority: Authority) {
  const ca = readFileSync(authority.file);
  return openRaw(t, connectTls({ port, host: '127.0.0.1', ca }));
}

const GET = 'GET /livez HTTP/1.1\r\nHost: x\r\n\r\n';

describe('a node with TLS_CERT_FILE', () => {
  it('accepts, replicates and serves appends over TLS', async (t) => {
    const authority = new Authority(t);
    const tls = { ...tlsSettings(authority.issue()), NODE_EXTRA_CA_CERTS: authority.file };
    const secondaries = await Promise.all([
      processes.startSecondary(t, tls),
      processes.startSecondary(t, tls),
    ]);
    const list = secondaries.map(({ port }, index) => `s${index + 1}=https://127.0.0.1:${port}`);
    const master = await processes.startMaster(t, [], {
      ...FAST,
      ...tls,
      SECONDARIES: list.join(','),
    });
    await waitFor('the master to recover', () => master.events('recovered')[0]);
    const append = open(t, master.port, authority).send(rawAppend({ message: 'Hello', w: 3 }));
    await append.until('"acked":["master","s1","s2"]');
    for (const { port } of secondaries) {
      const page = open(t, port, authority).send(GET.replace('livez', 'messages'));
      assert.match(await page.until('["Hello"]\n'), /\r\n\r\n\["Hello"\]\n$/);
    }
  });

  it('is reachable only with a trusted, valid certificate for its name or address', async (t) => {
    const [authority, untrusted] = [new Authority(t), new Authority(t)];
    const start = async (id: string, environment = {}) =>
      (await processes.startSecondary(t, { NODE_ID: id, ...environment })).port;
    const byName = tlsSettings(authority.issue('by-name', 'DNS:localhost'));
    const past = tlsSettings(authority.issue('past', 'IP:127.0.0.1', 0));
    const unknown = tlsSettings(untrusted.issue());
    const urls = {
      named: `https://localhost:${await start('named', byName)}`,
      addressed: `https://127.0.0.1:${await start('addressed', tlsSettings(authority.issue()))}`,
      other: `https://127.0.0.1:${await start('other', byName)}`,
      past: `https://127.0.0.1:${await start('past', past)}`,
      unknown: `https://127.0.0.1:${await start('unknown', unknown)}`,
      plain: `https://127.0.0.1:${await start('plain')}`,
      secure: `http://127.0.0.1:${await start('secure', byName)}`,
    };
    const master = await processes.startMaster(t, [], {
      ...FAST,
      SECONDARIES: Object.entries(urls)
        .map(([id, url]) => `${id}=${url}`)
        .join(','),
      NODE_EXTRA_CA_CERTS: authority.file,
    });
    const expected: Record<string, RegExp> = {
      named: /^null$/,
      addressed: /^null$/,
      other: isBun
        ? /is for another name/
        : /^its certificate is for localhost, not for 127\.0\.0\.1/,
      past: /^its certificate has expired \(CERT_HAS_EXPIRED\)$/,
      unknown: /^its certificate is not signed by a trusted CA.*NODE_EXTRA_CA_CERTS/,
      plain: /does not seem to use TLS/,
      secure: isBun ? /./ : /^HTTP 400 bad-request: this port expects TLS: use https:/,
    };
    await waitFor('the expected error for each unreachable secondary', async () => {
      const { secondaries } = await health(master);
      return secondaries.every(({ id, lastError }: { id: string; lastError: string | null }) =>
        expected[id]?.test(String(lastError)),
      );
    }).catch(async () => assert.fail(JSON.stringify(await health(master), null, 1)));
    const reason = /do not respond; .* \(.*past: its certificate has expired/;
    await waitFor('/health to report the reason', async () =>
      reason.test((await health(master)).reason),
    );
  });

  it('reloads its certificate on SIGHUP or on a file change, and keeps old connections open', {
    skip: isBun && 'Bun cannot change the certificate of a server',
  }, async (t) => {
    const authority = new Authority(t);
    const { certFile, keyFile } = authority.issue();
    const node = await processes.startSecondary(t, tlsSettings({ certFile, keyFile }));
    const first = open(t, node.port, authority);
    await first.send(GET).until('200 OK');
    const nameOf = async () => {
      const socket = open(t, node.port, authority).socket as TLSSocket;
      await waitFor('a certificate', () => socket.getPeerCertificate().subject);
      return socket.getPeerCertificate().subject.CN;
    };
    assert.equal(await nameOf(), 'node');
    const assertMetricsOf = async (pem: Buffer) => {
      const { validFrom, validTo } = new X509Certificate(pem);
      const scrape = open(t, node.port, authority).send(
        'GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n',
      );
      await scrape.until(`certificate_expiry_timestamp_seconds ${Date.parse(validTo) / 1000}\n`);
      assert(scrape.received.includes(`start_timestamp_seconds ${Date.parse(validFrom) / 1000}\n`));
    };
    const original = readFileSync(certFile);

    const second = authority.issue('second', undefined, 5);
    copyFileSync(second.certFile, certFile);
    node.signal('SIGHUP');
    const rejected = await waitFor('an error', () => node.events('certificate-refused')[0]);
    assert.match(
      `${rejected.reason}`,
      /^TLS_KEY_FILE must contain the key of the first certificate/,
    );
    assert.equal(await nameOf(), 'node');
    await assertMetricsOf(original);
    copyFileSync(second.keyFile, keyFile);
    node.signal('SIGHUP');
    await waitFor('the second certificate', async () => (await nameOf()) === 'second');
    await assertMetricsOf(readFileSync(certFile));

    const third = authority.issue('third');
    copyFileSync(third.certFile, certFile);
    copyFileSync(third.keyFile, keyFile);
    await waitFor('the third certificate', async () => (await nameOf()) === 'third');
    first.received = '';
    await first.send(GET).until('200 OK');
    assert.equal(node.events('certificate-refused').length, 1);
  });

  it('closes non-TLS and idle connections and keeps serving', async (t) => {
    const authority = new Authority(t);
    const node = await processes.startSecondary(t, {
      ...tlsSettings(authority.issue()),
      LOG_LEVEL: 'debug',
    });
    const to = { port: node.port, host: '127.0.0.1' };
    const plain = openRaw(t, connect(to)).send(GET);
    const others = ['garbage\r\n\r\n', '\x16\x03\x01\x02\x00garbage', '\x80\x2e\x01'].map((bytes) =>
      openRaw(t, connect(to)).send(Buffer.from(bytes, 'latin1')),
    );
    const old = openRaw(t, connectTls({ ...to, minVersion: 'TLSv1', maxVersion: 'TLSv1.1' }));
    const silent = openRaw(t, connect(to));
    const ended = openRaw(t, connect({ ...to, allowHalfOpen: true }));
    ended.socket.end();
    const all = [plain, ...others, old, silent, ended];
    // An idle connection gets the same timeout as request headers.
    await waitFor('all connections to close', () => all.every(({ isClosed }) => isClosed));
    if (!isBun) {
      assert.match(plain.received, /^HTTP\/1.1 400 .*this port expects TLS: use https:\/\//s);
      assert(node.events('handshake-failed').length >= all.length - 1);
    }
    await open(t, node.port, authority).send(GET).until('200 OK');
  });
});
