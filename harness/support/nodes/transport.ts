/**
 * Selects http or https for test nodes. If `TEST_TLS` names a folder with tls.crt (for loopback),
 * tls.key and ca.crt, all nodes use https, so any test of real nodes can run over TLS. The test
 * process must trust ca.crt from its start (`NODE_EXTRA_CA_CERTS`); test/README.md has the
 * commands.
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';

const { TEST_TLS } = process.env;
const folder = TEST_TLS === undefined ? undefined : resolve(TEST_TLS);

/** The settings that make a node serve https and trust its peers; empty for http. */
export const TRANSPORT: Readonly<Record<string, string>> =
  folder === undefined
    ? {}
    : {
        TLS_CERT_FILE: `${folder}/tls.crt`,
        TLS_KEY_FILE: `${folder}/tls.key`,
        NODE_EXTRA_CA_CERTS: `${folder}/ca.crt`,
      };

export const isTls = folder !== undefined;

/** The certificate for in-process servers. */
export function ownCertificate(): { cert: Buffer; key: Buffer } {
  return { cert: readFileSync(`${folder}/tls.crt`), key: readFileSync(`${folder}/tls.key`) };
}

/** The URL of a node on this machine. */
export function urlAt(port: number | undefined): string {
  return `${isTls ? 'https' : 'http'}://127.0.0.1:${port}`;
}
