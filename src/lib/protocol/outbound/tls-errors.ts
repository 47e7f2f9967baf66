/** Translates TLS connection errors into messages that help an operator fix them. */

const UNTRUSTED =
  "its certificate is not signed by a trusted CA; set NODE_EXTRA_CA_CERTS to the CA's certificate file";
const NO_TLS = 'it does not seem to use TLS; use http://, or set TLS_CERT_FILE on that node';

/** How many characters of a certificate's names a message includes. */
const NAMES_LENGTH_MAX = 200;

/** By error code. Some codes are specific to Bun. */
const DESCRIPTIONS: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'its certificate has expired',
  CERT_NOT_YET_VALID: 'its certificate is not valid yet, or a clock is wrong',
  CERT_REVOKED: 'its certificate was revoked',
  ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate is for another name',
  CERT_UNTRUSTED: UNTRUSTED,
  DEPTH_ZERO_SELF_SIGNED_CERT: UNTRUSTED,
  SELF_SIGNED_CERT_IN_CHAIN: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNTRUSTED,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNTRUSTED,
  ERR_SSL_PACKET_LENGTH_TOO_LONG: NO_TLS,
  ERR_SSL_WRONG_VERSION_NUMBER: NO_TLS,
  EPROTO: NO_TLS,
};

interface TlsError {
  readonly code?: string;
  readonly cause?: unknown;
  /** For a name mismatch: the requested host and the certificate. */
  readonly host?: string;
  readonly cert?: { readonly subjectaltname?: string };
}

/** Describes the TLS error of a `fetch`, including its code; null for any other error. */
export function describeTlsError(error: unknown): string | null {
  const { code = '', cause, host, cert } = error as TlsError;
  const description = DESCRIPTIONS[code];
  if (description === undefined) return cause instanceof Error ? describeTlsError(cause) : null;
  if (cert?.subjectaltname === undefined) return `${description} (${code})`;
  const names = cert.subjectaltname.replace(/(DNS|IP Address):/g, '').slice(0, NAMES_LENGTH_MAX);
  return `its certificate is for ${names}, not for ${host} (${code})`;
}
