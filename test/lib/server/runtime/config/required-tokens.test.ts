/** A node that other machines can reach needs its tokens. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { problemsOf } from '../../../../../harness/server/runtime/config/problems.ts';
import type { Environment } from '../../../../../src/lib/server/runtime/config/env-parser.ts';
import { parseConfig } from '../../../../../src/lib/server/runtime/start.ts';

const CLUSTER_TOKEN = 'the-token-of-members';
const API_TOKEN = 'the-token-of-clients';
const BOTH = 'CLUSTER_TOKEN and API_TOKEN';

/** The variables that each problem asks for. */
function listMissing(environment: Environment, kind: 'master' | 'secondary' = 'master'): string[] {
  const problems = problemsOf((env) => parseConfig(kind, env), environment);
  return problems.map((problem) => problem.replace(/ (?:must|needs) .*/, ''));
}

describe('without tokens', () => {
  const members = { MEMBERS: 'a=http://a:8080', DATA_DIR: '/data' };
  for (const [node, kind, environment] of [
    ['a master', 'master', {}],
    ['a secondary', 'secondary', {}],
    ['a member', 'master', { ...members, NODE_ID: 'a' }],
    ['a joining member', 'master', { ...members, NODE_ID: 'b', JOIN: 'http://a:8080' }],
    ['a read replica', 'secondary', { NODE_ID: 'r', JOIN: 'http://a:8080' }],
  ] as const) {
    it(`${node} does not start on all interfaces`, () => {
      assert.deepEqual(listMissing({ ...environment, HOST: '0.0.0.0' }, kind), [BOTH]);
    });
  }

  it('a node starts on every spelling of loopback', () => {
    const ipv4 = ['127.0.0.1', '127.8.9.10', '127.1'];
    const ipv6 = ['::1', '0:0:0:0:0:0:0:1', '::ffff:127.0.0.1', '::FFFF:7f00:1'];
    for (const HOST of [undefined, '', ' ', 'localhost', 'LocalHost', ...ipv4, ...ipv6])
      assert.deepEqual(listMissing({ HOST }), [], HOST);
  });

  it('a node starts on no other address or name', () => {
    const wildcards = ['0', '0.0', '"0.0.0.0"', '::', '::0', '::ffff:0.0.0.0'];
    const addresses = ['192.0.2.1', '::ffff:192.0.2.1', '::1:1', '1::1', 'fe80::1%eth0'];
    const names = ['nas', '127.example.com', '127.0.0.1.example', '127.0.0.256', 'localhost.test'];
    for (const HOST of [...wildcards, ...addresses, ...names])
      assert.deepEqual(listMissing({ HOST }), [BOTH], HOST);
  });

  it('the problem shows how to set them, and how to opt out', () => {
    const [problem = ''] = problemsOf((env) => parseConfig('master', env), { HOST: '::' });
    assert.match(problem, /HOST :: is not a loopback .*openssl rand.*ALLOW_ANONYMOUS=true/);
  });
});

describe('on all interfaces', () => {
  const cases: [environment: Environment, missing: string[]][] = [
    [{ CLUSTER_TOKEN, API_TOKEN }, []],
    [{ ALLOW_ANONYMOUS: 'true' }, []],
    [{ ALLOW_ANONYMOUS: 'true', CLUSTER_TOKEN }, []],
    [{ ALLOW_ANONYMOUS: 'false' }, [BOTH]],
    [{ ALLOW_ANONYMOUS: '0' }, ['ALLOW_ANONYMOUS', BOTH]],
    [{ STARTED_BY: 'compose' }, [BOTH]],
    [{ CLUSTER_TOKEN }, ['API_TOKEN']],
    [{ API_TOKEN }, ['CLUSTER_TOKEN']],
    [{ CLUSTER_TOKEN: ' ', API_TOKEN: '""' }, [BOTH]],
    [{ CLUSTER_TOKEN, API_TOKEN: '" "' }, ['API_TOKEN']],
    [{ CLUSTER_TOKEN, READ_TOKEN: 'r' }, ['API_TOKEN', 'READ_TOKEN']],
  ];
  for (const [environment, missing] of cases) {
    const outcome = missing.length === 0 ? 'starts' : 'does not start';
    it(`a node ${outcome} with ${JSON.stringify(environment)}`, () => {
      assert.deepEqual(listMissing({ ...environment, HOST: '0.0.0.0' }), missing);
    });
  }
});
