/**
 * Loads a node's TLS certificate and private key at startup, and reloads them on SIGHUP or when the
 * files change. If a new pair is invalid, the node logs an error and keeps the old one.
 */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createSecureContext } from 'node:tls';
import type { Certificate } from '../http/inbound/server.ts';
import type { EnvParser } from './config/env-parser.ts';
import { readFilePath } from './config/paths.ts';
import type { Logger } from './logging/logger.ts';

/** How often the files are polled for changes. */
const POLL_INTERVAL_MS = 2000;

/** `TLS_CERT_FILE` and `TLS_KEY_FILE`, and their contents at startup. */
interface CertificateFiles {
  readonly certFile: string;
  readonly keyFile: string;
  readonly certificate: Certificate;
}

/** When a certificate is valid, in ms since 1970. */
export interface Validity {
  readonly fromMs: number;
  readonly toMs: number;
}

/** A file's contents, or the error code if it cannot be read. */
type Content = Buffer | string;

/** Why a pair is invalid: the variable, the rule it violates, and its value. */
type Problem = readonly [name: string, rule: string, file: string];

/**
 * Reads the files named by `TLS_CERT_FILE` and `TLS_KEY_FILE`. Returns null if neither is set, or
 * after recording a problem.
 */
export function readCertificateFiles(parser: EnvParser): CertificateFiles | null {
  if (parser.text('TLS_CERT_FILE') === null && parser.text('TLS_KEY_FILE') === null) return null;
  const certFile = readFilePath(parser, 'TLS_CERT_FILE');
  const keyFile = readFilePath(parser, 'TLS_KEY_FILE');
  if (certFile === null) {
    parser.addProblem('TLS_CERT_FILE', 'must be set together with TLS_KEY_FILE', '');
  } else if (keyFile === null) {
    parser.addProblem('TLS_KEY_FILE', 'must be set together with TLS_CERT_FILE', '');
  } else {
    const pair = validatePair(certFile, keyFile, readContent(certFile), readContent(keyFile));
    if ('cert' in pair) return { certFile, keyFile, certificate: pair };
    parser.addProblem(...pair);
  }
  return null;
}

function readContent(file: string): Content {
  try {
    return readFileSync(file);
  } catch (error) {
    return errorCode(error);
  }
}

function errorCode(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  return code ?? message;
}

/** Returns the pair if a TLS server can use it, otherwise the problem. */
function validatePair(
  certFile: string,
  keyFile: string,
  cert: Content,
  key: Content,
): Certificate | Problem {
  const unreadable = (code: string) => `must be a readable file (${code})`;
  if (typeof cert === 'string') return ['TLS_CERT_FILE', unreadable(cert), certFile];
  if (typeof key === 'string') return ['TLS_KEY_FILE', unreadable(key), keyFile];
  let leaf: X509Certificate;
  let privateKey: KeyObject;
  try {
    leaf = new X509Certificate(cert);
    createSecureContext({ cert });
  } catch (error) {
    const rule = `must contain PEM certificates that TLS accepts (${errorCode(error)})`;
    return ['TLS_CERT_FILE', rule, certFile];
  }
  try {
    privateKey = createPrivateKey(key);
  } catch {
    return ['TLS_KEY_FILE', 'must contain a PEM private key without a passphrase', keyFile];
  }
  if (leaf.checkPrivateKey(privateKey)) return { cert, key };
  return [
    'TLS_KEY_FILE',
    'must contain the key of the first certificate in TLS_CERT_FILE',
    keyFile,
  ];
}

/**
 * Logs the certificate and polls its files for changes. Calls `use` with each new pair; if `use`
 * throws, the old pair stays in effect. Returns the poll function, so that SIGHUP can force a
 * reload.
 */
export function watchCertificate(
  { certFile, keyFile, certificate }: CertificateFiles,
  logger: Logger,
  use: (certificate: Certificate) => void,
): (isForced: boolean) => Promise<void> {
  // The file contents at the last poll, and at the last validation.
  let lastPolled = joinPair(certificate);
  let lastValidated = lastPolled;
  const poll = async (isForced: boolean) => {
    const read = (file: string) => readFile(file).catch(errorCode);
    const [cert, key] = await Promise.all([read(certFile), read(keyFile)]);
    const current = joinPair({ cert, key });
    // The two files are not written atomically, so a change is applied only when two consecutive
    // polls agree.
    const isStable = current === lastPolled;
    lastPolled = current;
    if (!isForced && (!isStable || current === lastValidated)) return;
    lastValidated = current;
    try {
      const pair = validatePair(certFile, keyFile, cert, key);
      if (!('cert' in pair)) throw new Error(pair.slice(0, 2).join(' '));
      use(pair);
      logCertificate(logger, pair);
    } catch (error) {
      logger.error('certificate-refused', { reason: (error as Error).message, certFile, keyFile });
    }
  };
  logCertificate(logger, certificate);
  setInterval(poll, POLL_INTERVAL_MS, false).unref();
  return poll;
}

/** The validity of the node's own certificate, which is the first of the chain. */
export function readValidity({ cert }: Certificate): Validity {
  const { validFrom, validTo } = new X509Certificate(cert);
  return { fromMs: Date.parse(validFrom), toMs: Date.parse(validTo) };
}

function logCertificate(logger: Logger, { cert }: Certificate): void {
  const { subjectAltName: names, validTo } = new X509Certificate(cert);
  const fields = { names, validTo: new Date(validTo).toISOString() };
  if (Date.parse(validTo) < Date.now()) logger.warn('certificate-expired', fields);
  else logger.info('certificate', fields);
}

function joinPair({ cert, key }: { readonly cert: Content; readonly key: Content }): string {
  return `${cert}${key}`;
}
