/** The messages for TLS errors. e2e/http/tls.slow.ts provokes the real errors. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { describeTlsError } from '../../../../src/lib/protocol/outbound/tls-errors.ts';
import { describeFailure } from '../../../../src/lib/server/replication/peer-rpc.ts';

const coded = (code: string, more = {}) => Object.assign(new Error(code), { code, ...more });
const failed = (cause: unknown) => new TypeError('fetch failed', { cause });

describe('describeTlsError', () => {
  const subjectaltname = 'DNS:a.test, IP Address:10.0.0.1';
  const table: [error: unknown, problem: string | null][] = [
    [failed(coded('CERT_HAS_EXPIRED')), 'its certificate has expired (CERT_HAS_EXPIRED)'],
    [coded('CERT_HAS_EXPIRED'), 'its certificate has expired (CERT_HAS_EXPIRED)'],
    [
      failed(coded('ERR_TLS_CERT_ALTNAME_INVALID', { host: 'b.test', cert: { subjectaltname } })),
      'its certificate is for a.test, 10.0.0.1, not for b.test (ERR_TLS_CERT_ALTNAME_INVALID)',
    ],
    [
      coded('ERR_TLS_CERT_ALTNAME_INVALID'),
      'its certificate is for another name (ERR_TLS_CERT_ALTNAME_INVALID)',
    ],
    [failed(coded('ECONNRESET')), null],
    [new DOMException('', 'TimeoutError'), null],
  ];
  for (const [error, problem] of table) {
    it(`returns ${problem}`, () => assert.equal(describeTlsError(error), problem));
  }

  it('is used by reasonOf for TLS errors only', () => {
    assert.match(
      describeFailure(failed(coded('SELF_SIGNED_CERT_IN_CHAIN'))),
      /NODE_EXTRA_CA_CERTS/,
    );
    assert.match(
      describeFailure(failed(coded('ERR_SSL_WRONG_VERSION_NUMBER'))),
      /does not seem to use TLS/,
    );
    assert.equal(describeFailure(failed(coded('ECONNRESET'))), 'fetch failed: ECONNRESET');
  });

  it('truncates a long list of certificate names', () => {
    const cert = { subjectaltname: 'DNS:a.test, '.repeat(1000) };
    const error = coded('ERR_TLS_CERT_ALTNAME_INVALID', { host: 'b.test', cert });
    assert((describeTlsError(error) ?? '').length < 300);
  });
});
