/** A node's TLS certificate: which files are rejected, and when changed files are reloaded. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { Authority } from '../../harness/support/http/certificates.ts';
import type { Certificate } from '../../src/lib/server/http/inbound/server.ts';
import {
  readCertificateFiles,
  watchCertificate,
} from '../../src/lib/server/runtime/certificate.ts';
import { EnvParser } from '../../src/lib/server/runtime/config/env-parser.ts';
import { Logger } from '../../src/lib/server/runtime/logging/logger.ts';

function read(environment: Record<string, string>) {
  const parser = new EnvParser(environment);
  return { files: readCertificateFiles(parser), problems: parser.problems };
}

const pairOf = (certFile: string, keyFile: string) => ({
  TLS_CERT_FILE: certFile,
  TLS_KEY_FILE: keyFile,
});

const unreadable = 'must be a readable file';
const otherKey = 'TLS_KEY_FILE must contain the key of the first certificate in TLS_CERT_FILE';

describe('TLS_CERT_FILE and TLS_KEY_FILE', () => {
  it('are rejected with the reason if they are missing, unreadable, malformed or mismatched', (t) => {
    const authority = new Authority(t);
    const { certFile: cert, keyFile: key } = authority.issue();
    const other = authority.issue('other');
    const locked = `${authority.folder}/locked.key`;
    const broken = `${authority.folder}/broken.pem`;
    execFileSync('openssl', ['pkey', '-in', key, '-aes256', '-passout', 'pass:x', '-out', locked]);
    writeFileSync(broken, '-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n');
    const accepts = 'TLS_CERT_FILE must contain PEM certificates that TLS accepts';
    const needsKey = 'TLS_KEY_FILE must contain a PEM private key without a passphrase';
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
  const poll = watchCertificate(files, logger, (pair) => {
    use(pair);
    used.push(pair);
  });
  const next = authority.issue('next', 'DNS:new.test');
  const events = () => log.map(({ event }) => event);
  return { look: poll, certFile, keyFile, next, log, used, events };
}

describe('certificate reloading', () => {
  it('logs the subject names and the expiry time', (t) => {
    const { certFile, log } = watched(t);
    const { level, event, names, validTo } = log[0] ?? {};
    assert.deepEqual([level, event, names], ['info', 'certificate', 'DNS:old.test']);
    const { validTo: inFile } = new X509Certificate(readFileSync(certFile));
    assert.equal(validTo, new Date(inFile).toISOString());
  });

  it('reloads once after both files have changed, and logs it once', async (t) => {
    const { look: poll, certFile, keyFile, next, used, events } = watched(t);
    for (let i = 0; i < 3; i += 1) await poll(false);
    copyFileSync(next.certFile, certFile);
    await poll(false);
    copyFileSync(next.keyFile, keyFile);
    await poll(false);
    assert.deepEqual([used.length, events().length], [0, 1], 'a half-written pair is ignored');
    for (let i = 0; i < 3; i += 1) await poll(false);
    assert.equal(used.length, 1);
    assert.deepEqual(used[0]?.cert, readFileSync(next.certFile));
    assert.deepEqual(events(), ['certificate', 'certificate']);
  });

  it('keeps the old pair if the new files are invalid, and logs each error once', async (t) => {
    const { look: poll, certFile, next, log, used } = watched(t);
    copyFileSync(next.certFile, certFile);
    for (let i = 0; i < 4; i += 1) await poll(false);
    rmSync(certFile);
    for (let i = 0; i < 4; i += 1) await poll(false);
    assert.deepEqual(used, []);
    const rejected = log.slice(1).map(({ level, event, reason }) => `${level} ${event} ${reason}`);
    assert.deepEqual(rejected, [
      `error certificate-refused ${otherKey}`,
      `error certificate-refused TLS_CERT_FILE ${unreadable} (ENOENT)`,
    ]);
  });

  it('reloads immediately on every forced poll, even if nothing has changed', async (t) => {
    const { look: poll, certFile, keyFile, next, used, events } = watched(t);
    copyFileSync(next.certFile, certFile);
    await poll(true);
    copyFileSync(next.keyFile, keyFile);
    await poll(true);
    await poll(true);
    assert.equal(events().join(), 'certificate,certificate-refused,certificate,certificate');
    assert.equal(used.length, 2);
  });

  it('keeps the old pair if the server fails to switch', async (t) => {
    const {
      look: poll,
      certFile,
      keyFile,
      next,
      log,
      used,
    } = watched(t, () => {
      throw new Error('restart it');
    });
    copyFileSync(next.certFile, certFile);
    copyFileSync(next.keyFile, keyFile);
    await poll(true);
    assert.deepEqual(used, []);
    assert.deepEqual([log[1]?.event, log[1]?.reason], ['certificate-refused', 'restart it']);
  });
});
