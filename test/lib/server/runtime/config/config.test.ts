import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { problemsOf } from '../../../../../harness/server/runtime/config/problems.ts';
import {
  readMasterConfig,
  readSecondaryConfig,
} from '../../../../../src/lib/server/runtime/config/config.ts';
import type { Environment } from '../../../../../src/lib/server/runtime/config/env-parser.ts';
import { readMemberConfig } from '../../../../../src/lib/server/runtime/config/member-config.ts';

const master = (env: Environment) => readMasterConfig(env, false);
const secondary = (env: Environment) => readSecondaryConfig(env, false);

/**
 * A test case: the variables to set, an accessor for the parsed value, the expected value, and the
 * documented default.
 */
type Case<Config> = [
  variable: Environment,
  from: (config: Config) => unknown,
  value: unknown,
  fallback: unknown,
];

const OF_EVERY_NODE: Case<ReturnType<typeof master> | ReturnType<typeof secondary>>[] = [
  [{ HOST: '::1' }, ({ host }) => host, '::1', '127.0.0.1'],
  [{ DATA_DIR: '/data/m' }, ({ dataDir }) => dataDir, '/data/m', null],
  [{ FSYNC: 'never' }, ({ fsync }) => fsync, 'never', 'always'],
  [{ CLUSTER_TOKEN: 'x'.repeat(16) }, (c) => c.clusterToken, 'x'.repeat(16), null],
  [{ API_TOKEN: 'y' }, ({ apiToken }) => apiToken, 'y', null],
  [{ KEEP_ALIVE_TIMEOUT_MS: '600000' }, (c) => c.keepAliveTimeoutMs, 600_000, 65_000],
  [{ LOG_LEVEL: 'debug' }, ({ logLevel }) => logLevel, 'debug', 'info'],
  [{ LOG_FORMAT: 'pretty' }, ({ logFormat }) => logFormat, 'pretty', 'json'],
  [{ STARTED_BY: 'make' }, ({ startedBy }) => startedBy, 'make', 'other'],
  [{ FAULT_INJECTION: 'true' }, ({ faultInjection }) => faultInjection, true, false],
  [{}, ({ tls, dataDirMeant }) => [tls, dataDirMeant], [null, null], [null, null]],
];

const OF_MASTERS: Case<ReturnType<typeof master>>[] = [
  ...OF_EVERY_NODE,
  [{ PORT: '9000' }, ({ port }) => port, 9000, 8080],
  [{ NODE_ID: 'm' }, ({ nodeId, core }) => [nodeId, core.nodeId], ['m', 'm'], ['master', 'master']],
  [{ SECONDARIES: 'a=http://a:81' }, (c) => c.core.secondaries.map(({ id }) => id), ['a'], []],
  [{ DEFAULT_W: '1' }, ({ defaultW }) => defaultW, 1, 'all'],
  [{ QUORUM_APPEND: 'false' }, ({ core }) => core.quorumAppend, false, true],
  [{ HEARTBEAT_INTERVAL_MS: '1' }, ({ core }) => core.heartbeat.intervalMs, 1, 1000],
  [{ HEARTBEAT_TIMEOUT_MS: '2' }, ({ core }) => core.heartbeat.timeoutMs, 2, 1000],
  [{ SUSPECTED_AFTER_MISSES: '3' }, (c) => c.core.failureDetector.suspectedAfterMisses, 3, 1],
  [{ UNHEALTHY_AFTER_MISSES: '4' }, (c) => c.core.failureDetector.unhealthyAfterMisses, 4, 3],
  [{ REPLICATION_TIMEOUT_MS: '5' }, ({ core }) => core.replicationTimeoutMs, 5, 10_000],
  [{ BACKOFF_BASE_MS: '6' }, ({ core }) => core.backoffBaseMs, 6, 50],
  [{ BACKOFF_MAX_MS: '70' }, ({ core }) => core.backoffMaxMs, 70, 5000],
  [{ RECOVERY_TIMEOUT_MS: '8' }, ({ core }) => core.recoveryTimeoutMs, 8, 1000],
  [{ MAX_MESSAGE_BYTES: '9' }, ({ messageBytesMax }) => messageBytesMax, 9, 1_048_576],
  [{ MAX_LOG_BYTES: '10' }, ({ core }) => core.logBytesMax, 10, 0],
  [{ MAX_WAITING: '11' }, ({ core }) => core.waitingMax, 11, 10_000],
  [{ RETAIN_MESSAGES: '12', RETAIN_MS: '0' }, ({ core }) => core.retention?.messages, 12, 0],
  [{ RETAIN_BYTES: '13B', RETAIN_MS: '0' }, ({ core }) => core.retention?.bytes, 13, 0],
  [{ RETAIN_MS: '14ms' }, ({ core }) => core.retention?.ms, 14, 0],
];

const RATES = { FAULT_ERROR_RATE: '.25', FAULT_ERROR_AFTER_APPLY_RATE: '1' };
const FAULTY = { ...RATES, FAULT_DELAY_MS: '5', FAULT_REORDER: 'true' };
const FAULTS = { delayMs: 5, errorRate: 0.25, errorAfterApplyRate: 1, reorder: true };
const NO_FAULTS = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 };

const OF_SECONDARIES: Case<ReturnType<typeof secondary>>[] = [
  ...OF_EVERY_NODE,
  [{ PORT: '9001' }, ({ port }) => port, 9001, 8081],
  [{ PORT: '9001' }, ({ nodeId }) => nodeId, 'secondary-9001', 'secondary-8081'],
  [{ NODE_ID: 's' }, ({ nodeId }) => nodeId, 's', 'secondary-8081'],
  [{ MASTER_URL: 'https://log.example/' }, (c) => c.masterUrl, 'https://log.example/', null],
  [{ MASTER_URL: 'https://m' }, (c) => c.repairUrl, 'https://m', null],
  [{ MASTER_URL: 'http://m' }, (c) => c.repairUrl, null, null],
  [{ MASTER_URL: 'https://m', REPAIR_URL: 'https://n' }, (c) => c.repairUrl, 'https://n', null],
  [{ FAULT_SEED: '0' }, ({ faultSeed }) => faultSeed, 0, null],
  [{ ...FAULTY, FAULT_INJECTION: 'true' }, ({ faults }) => faults, FAULTS, NO_FAULTS],
  [{ ...FAULTY, FAULT_INJECTION: 'false' }, ({ faults }) => faults, NO_FAULTS, NO_FAULTS],
];

/** Checks that each setting is parsed into its field, and has its default when unset. */
function checkCases<Config>(read: (env: Environment) => Config, cases: Case<Config>[]): void {
  for (const [variable, from, value, fallback] of cases) {
    const what = JSON.stringify(variable);
    assert.deepEqual([from(read(variable)), from(read({}))], [value, fallback], what);
  }
}

describe('master configuration', () => {
  it('parses every setting, and uses the documented defaults', () => {
    checkCases(master, OF_MASTERS);
  });

  it('treats an empty variable as unset', () => {
    assert.deepEqual(master({ PORT: '', SECONDARIES: ' ', NODE_ID: undefined }), master({}));
  });

  it('parses keywords case-insensitively', () => {
    const words = { FSYNC: 'Never', LOG_LEVEL: 'DEBUG', DEFAULT_W: 'Majority' };
    const { fsync, logLevel, core, defaultW } = master({ ...words, QUORUM_APPEND: 'False' });
    assert.deepEqual([fsync, logLevel, defaultW], ['never', 'debug', 'majority']);
    assert.equal(core.quorumAppend, false);
  });

  it('accepts env file syntax that no shell has processed', () => {
    const SECONDARIES = 's1=http://a:1234,s2=http://b:1234';
    const settings = { PORT: '9000', API_TOKEN: 'secret-1', SECONDARIES, NODE_ID: 'm' };
    const changes: [what: string, change: (name: string, value: string) => [string, string]][] = [
      ['double quotes', (name, value) => [name, `"${value}"`]],
      ['single quotes and a Windows line ending', (name, value) => [name, `'${value}' \r`]],
      ['quotes around each item', (name, value) => [name, `"${value.replaceAll(',', '","')}"`]],
      ['a byte order mark', (name, value) => [`\ufeff${name}`, value]],
      ['an export prefix', (name, value) => [`export ${name}`, value]],
    ];
    for (const [what, change] of changes) {
      const entries = Object.entries(settings).map(([name, value]) => change(name, value));
      assert.deepEqual(master(Object.fromEntries(entries)), master(settings), what);
    }
    assert.equal(
      master({ '\ufeffPORT': '1', PORT: '9000' }).port,
      9000,
      'the exact name takes precedence',
    );
    const CLUSTER_TOKEN = `"${'x'.repeat(14)}"`;
    assert.equal(
      master({ CLUSTER_TOKEN }).clusterToken?.length,
      14,
      'quotes count toward the minimum length, as in earlier versions',
    );
    for (const odd of ['"', `"a'`, 'a"b"']) assert.equal(master({ API_TOKEN: odd }).apiToken, odd);
  });

  it('defaults to LOG_FORMAT=pretty on a terminal', () => {
    assert.equal(readMasterConfig({}, true).logFormat, 'pretty');
    assert.equal(readMasterConfig({ LOG_FORMAT: 'json' }, true).logFormat, 'json');
  });

  const lists: [text: string, secondaries: string][] = [
    ['http://a:1234', 'a:1234=http://a:1234'],
    [' s1=http://a:1234/ , s2=http://a:1235,', 's1=http://a:1234 s2=http://a:1235'],
    ['HTTP://A:80', 'a:80=http://a'],
    ['s{9..10}=http://s{9..10}:81,b=http://b:80', 's9=http://s9:81 s10=http://s10:81 b=http://b'],
    ['s{1..0}=http://s{1..0}:8081,a=http://a:1234', 'a=http://a:1234'],
    ['http://[::1]:8081', '[::1]:8081=http://[::1]:8081'],
  ];
  for (const [text, expected] of lists) {
    it(`parses SECONDARIES '${text}'`, () => {
      const { secondaries } = master({ SECONDARIES: text }).core;
      assert.equal(secondaries.map(({ id, url }) => `${id}=${url}`).join(' '), expected);
    });
  }

  const list = 'be a comma-separated list of http://host:port or name=http://host:port (or https)';
  const noPath = 'not have a path after http://host:port';
  const noCredentials = 'not have a user name or password, because node URLs are public';
  const name = 'be 1 to 100 letters, digits, dots, dashes, underscores, colons';
  const badPort = 'not be a port that fetch blocks (WHATWG bad ports)';
  const bad: [variable: string, value: string, rule: string, got?: string][] = [
    ['PORT', '80a', 'be an integer from 0 to 65535'],
    ['PORT', '6000', badPort],
    ['HOST', 'a b', 'be an address or a host name'],
    ['NODE_ID', 'a b', name],
    ['LOG_LEVEL', 'loud', 'be one of debug, info, warn, error'],
    ['QUORUM_APPEND', '1', 'be one of true, false'],
    ['DEFAULT_W', '0', 'be a positive integer, majority or all'],
    ['DEFAULT_W', 'most', 'be a positive integer, majority or all'],
    ['DEFAULT_W', '2', 'be at most 1, the number of nodes in the cluster'],
    ['BACKOFF_MAX_MS', '49', 'be at least BACKOFF_BASE_MS, which is 50'],
    ['SECONDARIES', 'ftp://a:1234', list],
    ['SECONDARIES', 'http://a{2..0}:81', list],
    ['SECONDARIES', 'http://a{1..101}:81', list],
    ['SECONDARIES', 'http://a{1..1}{x}:81', list, 'http://a1{x}:81'],
    ['SECONDARIES', 'http://a', list],
    ['SECONDARIES', 'http://a:1234/x', noPath],
    ['SECONDARIES', 'a=http://a:1234?x', noPath],
    ['SECONDARIES', 'http://u@a:1234', noCredentials, 'http://...@a:1234'],
    ['SECONDARIES', 'http://a:70000', list],
    ['SECONDARIES', 'a\nb', list],
    ['SECONDARIES', 's 1=http://a:1234', name, 's 1'],
    ['SECONDARIES', '=http://a:1234', name, ''],
    ['SECONDARIES', 'http://a:0', 'not use port 0'],
    ['SECONDARIES', 'http://a:6000', badPort, '6000'],
    ['SECONDARIES', 'a=http://a:81,a=http://b:81', 'not use a name twice', 'a=http://b:81'],
    ['SECONDARIES', 'a=http://a:81,http://A:81/', 'not list an address twice', 'http://A:81/'],
    ['SECONDARIES', 'master=http://a:81', "not use the master's own NODE_ID as a name"],
  ];
  for (const [variable, value, rule, got = value] of bad) {
    it(`rejects ${variable}=${JSON.stringify(value)}`, () => {
      const problem = `${variable} must ${rule}; got ${JSON.stringify(got)}`;
      assert.deepEqual(problemsOf(readMasterConfig, { [variable]: value }), [problem]);
    });
  }

  it('rejects UNHEALTHY_AFTER_MISSES below SUSPECTED_AFTER_MISSES', () => {
    assert.deepEqual(problemsOf(readMasterConfig, { SUSPECTED_AFTER_MISSES: '4' }), [
      'UNHEALTHY_AFTER_MISSES must be at least SUSPECTED_AFTER_MISSES, which is 4; got "3"',
    ]);
  });

  it('never includes a token in an error', () => {
    const tokens = { CLUSTER_TOKEN: 'hush hush', API_TOKEN: 'hüsh' };
    assert.deepEqual(problemsOf(readMasterConfig, tokens), [
      'CLUSTER_TOKEN must be printable ASCII without spaces',
      'CLUSTER_TOKEN must have at least 16 characters; got 9',
      'API_TOKEN must be printable ASCII without spaces',
    ]);
  });
});

describe('secondary configuration', () => {
  it('parses every setting, and uses the documented defaults', () => {
    checkCases(secondary, OF_SECONDARIES);
  });

  it('rejects a MASTER_URL that is not an http origin, and a rate above 1', () => {
    const problems = ['javascript:alert(1)', 'http://m:8080/x'].map((MASTER_URL) =>
      problemsOf(readSecondaryConfig, { MASTER_URL, FAULT_ERROR_RATE: '1.1' }),
    );
    const noRate = 'FAULT_ERROR_RATE must be a number from 0 to 1; got "1.1"';
    const noUrl = "MASTER_URL must be the master's http://host:port as browsers reach it";
    assert.deepEqual(problems, [
      [`${noUrl}; got "javascript:alert(1)"`, noRate],
      ['MASTER_URL must not have a path after http://host:port; got "http://m:8080/x"', noRate],
    ]);
  });
});

describe('configuration edge cases', () => {
  for (const [RETAIN_MS, isValid] of Object.entries({
    '45': false,
    '045': false,
    '"59999"': false,
    '60000': true,
    '45ms': true,
    '0': true,
  })) {
    it(`${isValid ? 'accepts' : 'rejects'} RETAIN_MS=${RETAIN_MS} on a master and on a member`, () => {
      const member = { MEMBERS: 'a=http://a:81', NODE_ID: 'a', DATA_DIR: '/data', RETAIN_MS };
      const expected = isValid ? /^$/ : /^RETAIN_MS must have a unit .* write \d+d for days/;
      assert.match(problemsOf(readMasterConfig, { RETAIN_MS }).join(), expected);
      assert.match(problemsOf(readMemberConfig, member).join(), expected);
    });
  }

  const NEEDS_AGE = (name: string) =>
    new RegExp(`^${name} needs RETAIN_MS.*RETAIN_MS=7d.*RETAIN_MS=0 `);
  const NEEDS_UNIT =
    /^RETAIN_BYTES must have a unit .* write \d+GB for gigabytes, or \d+B for bytes/;
  for (const [env, expected] of [
    [{ RETAIN_MESSAGES: '1000' }, NEEDS_AGE('RETAIN_MESSAGES')],
    [{ RETAIN_BYTES: '1GB', RETAIN_MS: '' }, NEEDS_AGE('RETAIN_BYTES')],
    [{ RETAIN_MESSAGES: '1000', RETAIN_MS: '0' }, null],
    [{ RETAIN_MESSAGES: '0', RETAIN_BYTES: '0' }, null],
    [{ RETAIN_BYTES: '10', RETAIN_MS: '1d' }, NEEDS_UNIT],
    [{ RETAIN_BYTES: '"1048575"', RETAIN_MS: '1d' }, NEEDS_UNIT],
    [{ RETAIN_BYTES: '1048576', RETAIN_MS: '1d' }, null],
    [{ RETAIN_BYTES: '10B', RETAIN_MS: '1d' }, null],
  ] as const) {
    it(`${expected ? 'rejects' : 'accepts'} ${JSON.stringify(env)} on a master and on a member`, () => {
      const member = { MEMBERS: 'a=http://a:81', NODE_ID: 'a', DATA_DIR: '/data', ...env };
      assert.match(problemsOf(readMasterConfig, env).join(), expected ?? /^$/);
      assert.match(problemsOf(readMemberConfig, member).join(), expected ?? /^$/);
    });
  }

  it('rejects -0, and rejects a 100,000-digit number within a CPU second', () => {
    assert.equal(problemsOf(readMasterConfig, { PORT: '-0' }).length, 1);
    const before = process.cpuUsage();
    const digits = `${'1'.repeat(100_000)}x`;
    assert.equal(problemsOf(readSecondaryConfig, { FAULT_ERROR_RATE: digits }).length, 1);
    assert(process.cpuUsage(before).user < 1_000_000);
  });
});
