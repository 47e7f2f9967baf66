import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { problemsOf } from '../../../../../harness/server/runtime/config/problems.ts';
import type { Environment } from '../../../../../src/lib/server/runtime/config/env-parser.ts';
import {
  isMember,
  readMemberConfig,
} from '../../../../../src/lib/server/runtime/config/member-config.ts';

const LIST = 'a=http://a:8080,b=http://b:8081,c=http://c:8082';
const GOOD = { MEMBERS: LIST, NODE_ID: 'b', DATA_DIR: '/data' };

const read = (env: Environment) => readMemberConfig({ ...GOOD, ...env }, false);

describe('member configuration', () => {
  it('applies only if MEMBERS is not blank', () => {
    assert.equal(isMember(GOOD), true);
    for (const env of [{}, { MEMBERS: '' }, { MEMBERS: '  ' }]) assert.equal(isMember(env), false);
  });

  it('uses the documented defaults', () => {
    const { nodeId, port, dataDir, defaultW, election, core } = read({});
    assert.deepEqual([nodeId, port, dataDir, defaultW], ['b', 8081, '/data', 'majority']);
    assert.equal(election.members.map(({ id, url }) => `${id}=${url}`).join(), LIST);
    assert.deepEqual([election.timeoutMs, core.quorumAppend], [3000, true]);
  });

  it('lists the other members as secondaries, and defaults PORT to its own entry', () => {
    const seen = ['a', 'b', 'c'].map((NODE_ID) => {
      const { port, core } = read({ NODE_ID });
      return `${port} ${core.secondaries.map(({ id }) => id)}`;
    });
    assert.deepEqual(seen, ['8080 b,c', '8081 a,c', '8082 a,b']);
    assert.equal(read({ PORT: '9090' }).port, 9090, 'PORT may differ from the published port');
  });

  it('parses the settings of both a master and a secondary', () => {
    const ofMasters = { DEFAULT_W: 'all', MAX_MESSAGE_BYTES: '10', ELECTION_TIMEOUT_MS: '900' };
    const ofSecondaries = { FAULT_INJECTION: 'true', FAULT_DELAY_MS: '5', FSYNC: 'never' };
    const settings = read({ ...ofMasters, ...ofSecondaries });
    assert.deepEqual([settings.defaultW, settings.messageBytesMax], ['all', 10]);
    assert.deepEqual([settings.faults.delayMs, settings.fsync], [5, 'never']);
    const { timeoutMs, heartbeatIntervalMs } = settings.election;
    assert.deepEqual(
      [timeoutMs, heartbeatIntervalMs],
      [900, 300],
      'the heartbeat interval is capped at a third of the election timeout',
    );
  });

  it('has a digest that ignores order and scheme, but changes with an address or member', () => {
    const digest = (MEMBERS: string) => read({ MEMBERS }).election.membersDigest;
    const text = (MEMBERS: string) => read({ MEMBERS }).membersText;
    const reversed = LIST.split(',').reverse().join(', ');
    const secure = LIST.replaceAll('http:', 'https:');
    for (const same of [reversed, secure]) {
      assert.deepEqual([digest(same), text(same)], [digest(LIST), text(LIST)]);
    }
    for (const other of [LIST.replace('8080', '8090'), `${LIST},d=http://d:8080`]) {
      assert.notEqual(digest(other), digest(LIST), other);
      assert.notEqual(text(other), text(LIST), other);
    }
  });
});

describe('read replica configuration', () => {
  const JOIN = 'http://other:8080/';

  it('applies with JOIN, and uses the nodes in MEMBERS as further join targets', () => {
    const alone = readMemberConfig({ JOIN, PORT: '8085' }, false);
    assert.deepEqual(alone.join, { urls: ['http://other:8080'], advertised: null });
    assert.deepEqual([alone.election.members, alone.dataDir], [[], null]);
    assert.match(alone.nodeId, /.-8085$/);
    const { join, election } = read({ JOIN, NODE_ID: 'd', ADVERTISE_URL: 'http://d:8083' });
    const urls = ['http://other:8080', 'http://a:8080', 'http://b:8081', 'http://c:8082'];
    assert.deepEqual(join, { urls, advertised: 'http://d:8083' });
    assert.deepEqual(election.members, [], 'the member list comes from the master');
  });

  it('does not apply to a node listed in MEMBERS, so all nodes can share one environment', () => {
    const { join, election } = read({ JOIN });
    assert.deepEqual([join, election.members.length], [null, 3]);
  });

  it('reports exactly one error for an invalid JOIN, or for JOIN with SECONDARIES', () => {
    const problemsWith = (env: Environment) =>
      problemsOf(read, { MEMBERS: '', DATA_DIR: '', ...env });
    assert.match(problemsWith({ JOIN: 'other' }).join('\n'), /^JOIN must be http:.*; got "other"$/);
    const both = problemsWith({ JOIN, SECONDARIES: 'http://s1:1' });
    assert.match(both.join('\n'), /^SECONDARIES must not be set together with JOIN; got .*$/);
  });
});

describe('invalid member configuration', () => {
  const cases: [name: string, env: Environment, problem: RegExp][] = [
    [
      'SECONDARIES together with MEMBERS',
      { SECONDARIES: 's' },
      /^SECONDARIES must not be set .* MEMBERS; got "s"$/,
    ],
    ['a missing DATA_DIR', { DATA_DIR: '' }, /^DATA_DIR must be set with MEMBERS/],
    [
      'a missing NODE_ID',
      { NODE_ID: '' },
      /^NODE_ID must be a name in MEMBERS, which is a=.*got ""$/,
    ],
    [
      'a NODE_ID that is not in MEMBERS',
      { NODE_ID: 'd' },
      /^NODE_ID must be a name in MEMBERS.*got "d"$/,
    ],
    ['QUORUM_APPEND=false', { QUORUM_APPEND: 'false' }, /^QUORUM_APPEND must be true with/],
    [
      'a DEFAULT_W above the number of members',
      { DEFAULT_W: '4' },
      /^DEFAULT_W must be at most 3, the number of nodes/,
    ],
  ];
  for (const [name, env, problem] of cases) {
    it(`rejects ${name}`, () => {
      const problems = problemsOf(read, env);
      assert.equal(problems.length, 1, problems.join('\n'));
      assert.match(problems[0] as string, problem);
    });
  }
});
