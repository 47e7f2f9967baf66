/**
 * Test certificates, generated on demand with `openssl`, so that the repository contains no private
 * key.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';

const KEY = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];

export interface CertificatePair {
  readonly certFile: string;
  readonly keyFile: string;
}

/** A certificate authority in a temporary folder. */
export class Authority {
  readonly folder = mkdtempSync(`${tmpdir()}/certificates-`);
  /** The CA certificate. */
  readonly file = `${this.folder}/authority.pem`;
  readonly #keyFile = `${this.folder}/authority.key`;

  /** The folder is removed after the test. */
  constructor(t: { after(remove: () => void): void }) {
    t.after(() => rmSync(this.folder, { recursive: true }));
    const subject = ['-subj', '/CN=authority of a test', '-days', '2'];
    const files = ['-keyout', this.#keyFile, '-out', this.file];
    // Python does not trust a CA without this key usage.
    openssl('req', '-x509', ...KEY, ...files, ...subject, '-addext', 'keyUsage=keyCertSign');
  }

  /**
   * Issues a certificate and stores it as `<name>.pem` and `<name>.key`.
   * @param names the subject alternative names, such as `DNS:a.test,IP:127.0.0.1`
   * @param days the validity period; 0 for a certificate that expires immediately
   */
  issue(name = 'node', names = 'DNS:localhost,IP:127.0.0.1', days = 2): CertificatePair {
    const path = `${this.folder}/${name}`;
    const certFile = `${path}.pem`;
    const keyFile = `${path}.key`;
    const request = `${path}.csr`;
    openssl('req', ...KEY, '-keyout', keyFile, '-out', request, '-subj', `/CN=${name}`);
    writeFileSync(`${path}.ext`, `subjectAltName=${names}\nauthorityKeyIdentifier=keyid\n`);
    const by = ['-CA', this.file, '-CAkey', this.#keyFile, '-CAcreateserial'];
    const terms = ['-days', `${days}`, '-extfile', `${path}.ext`];
    openssl('x509', '-req', '-in', request, '-out', certFile, ...by, ...terms);
    return { certFile, keyFile };
  }
}

function openssl(...args: string[]): void {
  execFileSync('openssl', args, { stdio: 'pipe' });
}
