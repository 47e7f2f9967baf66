import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isMember, readMemberConfig } from '../../../src/lib/runtime/member-config.ts';
import type { Environment } from '../../../src/lib/runtime/reader.ts';
import { problemsOf } from './problems.ts';

const LIST = 'a=http://a:8080,b=http://b:8081,c=http://c:8082';
const GOOD = { MEMBERS: LIST, NODE_ID: 'b', DATA_DIR: '/data' };

const read = (env: Environment) => readMemberConfig({ ...GOOD, ...env }, false);

describe('the configuration of a member', () => {
  it('is that of a node with MEMBERS, and of no other', () => {
    assert.equal(isMember(GOOD), true);
    for (const env of [{}, { MEMBERS: '' }, { MEMBERS: '  ' }]) assert.equal(isMember(env), false);
  });

  it('has the defaults of the contract', () => {
    const { nodeId, port, dataDir, defaultW, election, core } = read({});
    assert.deepEqual([nodeId, port, dataDir, defaultW], ['b', 8081, '/data', 'majority']);
    assert.equal(election.members.map(({ id, url }) => `${id}=${url}`).join(), LIST);
    assert.deepEqual([election.timeoutMs, core.quorumAppend], [3000, true]);
  });

  it('knows the other members whichever it is, and listens where they look for it', () => {
    const seen = ['a', 'b', 'c'].map((NODE_ID) => {
      const { port, core } = read({ NODE_ID });
      return `${port} ${core.secondaries.map(({ id }) => id)}`;
    });
    assert.deepEqual(seen, ['8080 b,c', '8081 a,c', '8082 a,b']);
    assert.equal(read({ PORT: '9090' }).port, 9090, 'a published port may be another one');
  });

  it('reads every variable of a master and of a secondary', () => {
    const ofMasters = { DEFAULT_W: 'all', MAX_MESSAGE_BYTES: '10', ELECTION_TIMEOUT_MS: '900' };
    const ofSecondaries = { FAULT_INJECTION: 'true', FAULT_DELAY_MS: '5', FSYNC: 'never' };
    const settings = read({ ...ofMasters, ...ofSecondaries });
    assert.deepEqual([settings.defaultW, settings.messageBytesMax], ['all', 10]);
    assert.deepEqual([settings.faults.delayMs, settings.fsync], [5, 'never']);
    const { timeoutMs, heartbeatIntervalMs } = settings.election;
    assert.deepEqual([timeoutMs, heartbeatIntervalMs], [900, 300], 'some heartbeats fit in');
  });

  it('has the same digest for any order of the list, and for https, and another one for another list', () => {
    const digest = (MEMBERS: string) => read({ MEMBERS }).election.membersDigest;
    const text = (MEMBERS: string) => read({ MEMBERS }).membersText;
    const turned = LIST.split(',').reverse().join(', ');
    const secure = LIST.replaceAll('http:', 'https:');
    for (const same of [turned, secure]) {
      assert.deepEqual([digest(same), text(same)], [digest(LIST), text(LIST)]);
    }
    for (const other of [LIST.replace('8080', '8090'), `${LIST},d=http://d:8080`]) {
      assert.notEqual(digest(other), digest(LIST), other);
      assert.notEqual(text(other), text(LIST), other);
    }
  });
});

describe('the configuration of a reader', () => {
  const JOIN = 'http://other:8080/';

  it('is that of a node with JOIN, which any member may tell the master', () => {
    const alone = readMemberConfig({ JOIN, PORT: '8085' }, false);
    assert.deepEqual(alone.join, { urls: ['http://other:8080'], advertised: null });
    assert.deepEqual([alone.election.members, alone.dataDir], [[], null]);
    assert.match(alone.nodeId, /.-8085$/);
    const { join, election } = read({ JOIN, NODE_ID: 'd', ADVERTISE_URL: 'http://d:8083' });
    const urls = ['http://other:8080', 'http://a:8080', 'http://b:8081', 'http://c:8082'];
    assert.deepEqual(join, { urls, advertised: 'http://d:8083' });
    assert.deepEqual(election.members, [], 'the master tells who they are by then');
  });

  it('is not that of a node that MEMBERS names, so that all can have one environment', () => {
    const { join, election } = read({ JOIN });
    assert.deepEqual([join, election.members.length], [null, 3]);
  });

  it('names what is wrong with it alone', () => {
    const problemsWith = (env: Environment) =>
      problemsOf(read, { MEMBERS: '', DATA_DIR: '', ...env });
    assert.match(problemsWith({ JOIN: 'other' }).join('\n'), /^JOIN must be http:.*; got "other"$/);
    const both = problemsWith({ JOIN, SECONDARIES: 'http://s1:1' });
    assert.match(both.join('\n'), /^SECONDARIES must not be set together with JOIN; got .*$/);
  });
});

describe('a wrong configuration of a member', () => {
  const cases: [name: string, env: Environment, problem: RegExp][] = [
    [
      'SECONDARIES as well',
      { SECONDARIES: 's' },
      /^SECONDARIES must not be set .* MEMBERS; got "s"$/,
    ],
    ['no DATA_DIR', { DATA_DIR: '' }, /^DATA_DIR must be set with MEMBERS/],
    ['no NODE_ID', { NODE_ID: '' }, /^NODE_ID must be a name in MEMBERS, which is a=.*got ""$/],
    ['a name that is not listed', { NODE_ID: 'd' }, /^NODE_ID must be a name in MEMBERS.*got "d"$/],
    ['appends without a quorum', { QUORUM_APPEND: 'false' }, /^QUORUM_APPEND must be true with/],
    ['a w beyond the members', { DEFAULT_W: '4' }, /^DEFAULT_W must be at most 3, the nodes of/],
  ];
  for (const [name, env, problem] of cases) {
    it(`names ${name}`, () => {
      const problems = problemsOf(read, env);
      assert.equal(problems.length, 1, problems.join('\n'));
      assert.match(problems[0] as string, problem);
    });
  }
});
