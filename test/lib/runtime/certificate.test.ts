/** A node's TLS certificate: which files are rejected, and when changed files are reloaded. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import type { Certificate } from '../../../src/lib/http/server.ts';
import { keepRenewed, readCertificateFiles } from '../../../src/lib/runtime/certificate.ts';
import { Logger } from '../../../src/lib/runtime/logger.ts';
import { Reader } from '../../../src/lib/runtime/reader.ts';
import { Authority } from '../../support/certificates.ts';

function read(environment: Record<string, string>) {
  const reader = new Reader(environment);
  return { files: readCertificateFiles(reader), problems: reader.problems };
}

const pairOf = (certFile: string, keyFile: string) => ({
  TLS_CERT_FILE: certFile,
  TLS_KEY_FILE: keyFile,
});

const unreadable = 'must name a file that this node can read';
const otherKey = 'TLS_KEY_FILE must hold the key of the first certificate in TLS_CERT_FILE';

describe('TLS_CERT_FILE and TLS_KEY_FILE', () => {
  it('are refused with the reason if no server could use them', (t) => {
    const authority = new Authority(t);
    const { certFile: cert, keyFile: key } = authority.issue();
    const other = authority.issue('other');
    const locked = `${authority.folder}/locked.key`;
    const broken = `${authority.folder}/broken.pem`;
    execFileSync('openssl', ['pkey', '-in', key, '-aes256', '-passout', 'pass:x', '-out', locked]);
    writeFileSync(broken, '-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n');
    const accepts = 'TLS_CERT_FILE must hold certificates in PEM that TLS accepts';
    const needsKey = 'TLS_KEY_FILE must hold a private key in PEM, without a passphrase';
    const table: [environment: Record<string, string>, problem: string, value: string][] = [
      [{ TLS_CERT_FILE: cert }, 'TLS_KEY_FILE must be set together with TLS_CERT_FILE', ''],
      [{ TLS_KEY_FILE: key }, 'TLS_CERT_FILE must be set together with TLS_KEY_FILE', ''],
      [pairOf('/no', key), `TLS_CERT_FILE ${unreadable} (ENOENT)`, '/no'],
      [pairOf(cert, '/'), `TLS_KEY_FILE ${unreadable} (EISDIR)`, '/'],
      [pairOf(key, key), accepts, key],
      [pairOf(broken, key), accepts, broken],
      [pairOf(cert, cert), needsKey, cert],
      [pairOf(cert, locked), needsKey, locked],
      [pairOf(cert, other.keyFile), otherKey, other.keyFile],
    ];
    for (const [environment, problem, value] of table) {
      const { files, problems } = read(environment);
      assert.equal(files, null, problem);
      assert.equal(problems.length, 1, problem);
      assert(problems[0]?.startsWith(problem), problems[0]);
      assert(problems[0]?.endsWith(`; got ${JSON.stringify(value)}`), problems[0]);
    }
  });
});

/**
 * Watches a certificate whose files the test changes. Records the log events and the pairs passed
 * to the server.
 */
function watched(t: TestContext, use = (_: Certificate) => {}) {
  const authority = new Authority(t);
  const { certFile, keyFile } = authority.issue('node', 'DNS:old.test');
  const { files } = read(pairOf(certFile, keyFile));
  const log: Record<string, unknown>[] = [];
  const logger = new Logger('n', 'info', 'json', (line, onWritten) => {
    log.push(JSON.parse(line));
    onWritten();
  });
  const used: Certificate[] = [];
  assert(files !== null);
  // Disable the poll timer, so that only the test polls.
  t.mock.timers.enable({ apis: ['setInterval'] });
  const look = keepRenewed(files, logger, (pair) => {
    use(pair);
    used.push(pair);
  });
  const next = authority.issue('next', 'DNS:new.test');
  const events = () => log.map(({ event }) => event);
  return { look, certFile, keyFile, next, log, used, events };
}

describe('the certificate of a node', () => {
  it('tells for whom it is, and until when', (t) => {
    const { certFile, log } = watched(t);
    const { level, event, names, validTo } = log[0] ?? {};
    assert.deepEqual([level, event, names], ['info', 'certificate', 'DNS:old.test']);
    const { validTo: inFile } = new X509Certificate(readFileSync(certFile));
    assert.equal(validTo, new Date(inFile).toISOString());
  });

  it('uses files that have changed once both have, and tells it once', async (t) => {
    const { look, certFile, keyFile, next, used, events } = watched(t);
    for (let i = 0; i < 3; i += 1) await look(false);
    copyFileSync(next.certFile, certFile);
    await look(false);
    copyFileSync(next.keyFile, keyFile);
    await look(false);
    assert.deepEqual([used.length, events().length], [0, 1], 'half a change is none');
    for (let i = 0; i < 3; i += 1) await look(false);
    assert.equal(used.length, 1);
    assert.deepEqual(used[0]?.cert, readFileSync(next.certFile));
    assert.deepEqual(events(), ['certificate', 'certificate']);
  });

  it('keeps the old one when the new files cannot be used, and says so once', async (t) => {
    const { look, certFile, next, log, used } = watched(t);
    copyFileSync(next.certFile, certFile);
    for (let i = 0; i < 4; i += 1) await look(false);
    rmSync(certFile);
    for (let i = 0; i < 4; i += 1) await look(false);
    assert.deepEqual(used, []);
    const refused = log.slice(1).map(({ level, event, reason }) => `${level} ${event} ${reason}`);
    assert.deepEqual(refused, [
      `error certificate-refused ${otherKey}`,
      `error certificate-refused TLS_CERT_FILE ${unreadable} (ENOENT)`,
    ]);
  });

  it('answers at once, and always, when it is asked to look', async (t) => {
    const { look, certFile, keyFile, next, used, events } = watched(t);
    copyFileSync(next.certFile, certFile);
    await look(true);
    copyFileSync(next.keyFile, keyFile);
    await look(true);
    await look(true);
    assert.equal(events().join(), 'certificate,certificate-refused,certificate,certificate');
    assert.equal(used.length, 2);
  });

  it('keeps the old one when the server cannot change it', async (t) => {
    const { look, certFile, keyFile, next, log, used } = watched(t, () => {
      throw new Error('restart it');
    });
    copyFileSync(next.certFile, certFile);
    copyFileSync(next.keyFile, keyFile);
    await look(true);
    assert.deepEqual(used, []);
    assert.deepEqual([log[1]?.event, log[1]?.reason], ['certificate-refused', 'restart it']);
  });
});
