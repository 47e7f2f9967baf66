/**
 * Fuzzes the configuration. Any environment either parses, or yields one line per problem that
 * starts with the variable's name and never reveals a token.
 */
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import {
  readMasterConfig,
  readSecondaryConfig,
} from '../../src/lib/server/runtime/config/config.ts';
import { ConfigError } from '../../src/lib/server/runtime/config/env-parser.ts';
import { SETTINGS } from '../../src/lib/server/runtime/config/settings.ts';
import { withinDeadline } from '../support/time.ts';
import { number, text, weighted } from './arbitraries.ts';
import { type Property, pure } from './property.ts';

const TOKEN = 'never-to-be-shown-anywhere';

/** A pattern that backtracks would take far longer than the deadline to reject this. */
const LONG_NUMBER = `${'1'.repeat(1_000_000)}x`;

/** Valid and nearly valid values, by variable. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  HOST: ['127.0.0.1', '::1', 'localhost', '0.0.0.0', '300.1.1.1', 'no such', 'http://x'],
  PORT: ['0', '8080', '65535', '65536', '6000', '-1', '-0', '080', '1e3', '0x50', ' 0 '],
  NODE_ID: ['master', 's1', '[::1]:8081', 'a b', 'x'.repeat(101), 'é'],
  SECONDARIES: [
    'http://127.0.0.1:8081',
    's1=http://127.0.0.1:8081,s2=http://[::1]:8082',
    's1=http://a:1,s1=http://b:2,,',
    'http://user:secret@a:8081',
    'https://a:8081',
    'a:8081',
    'master=http://a:8081',
    'http://a:0',
    'x=http://a:6000',
    's{1..3}=http://s{1..3}:8081',
    's{1..999}=http://s{1..998}:8081',
  ],
  DATA_DIR: ['/data', '~/data', '$HOME/data', '"a b"', '~a/b', '"a', '$(pwd)', 'a # b', 'C:\\a'],
  DEFAULT_W: ['1', '2', 'all', 'majority', '0', 'ALL', '99999999999'],
  QUORUM_APPEND: ['true', 'false', 'TRUE', "'true'", '1', 'yes'],
  CLUSTER_TOKEN: [TOKEN, `${TOKEN} `, `"${TOKEN}"`, `${TOKEN}\u0007`, 'short'],
  API_TOKEN: [TOKEN, `a ${TOKEN}`, 'x'],
  FAULT_ERROR_RATE: ['0', '1', '0.5', '.5', '1.', '1e-3', '2', LONG_NUMBER],
  FAULT_ERROR_AFTER_APPLY_RATE: ['0', '1', '-0', '0.5'],
  MASTER_URL: [
    'http://m:8080',
    'https://m/',
    'ftp://m',
    'http://m/"',
    'http://m/log',
    'http://user:secret@m',
  ],
  REPAIR_URL: ['https://m:8080', 'ftp://m', 'https://m/log'],
};

/** The values for all other variables: numbers and keywords. */
const OTHERS =
  '0 1 3 50 10000 -5 1.5 2147483648 9007199254740993 Infinity soon true on never DEBUG json'.split(
    ' ',
  );

/** The variables of a master or a secondary. */
const NAMES = Object.entries(SETTINGS).flatMap(([name, { nodes }]) =>
  nodes === 'all' ? [] : [name],
);

const variable = (name: string) =>
  weighted(
    [6, fc.constantFrom(...(VALUES[name] ?? OTHERS))],
    [1, fc.oneof(text, number.map(String))],
  );

/** An environment that sets at most six variables. */
const environment = fc
  .subarray(NAMES, { maxLength: 6 })
  .chain((names) => fc.record(Object.fromEntries(names.map((name) => [name, variable(name)]))));

const line = new RegExp(`^(?:${NAMES.join('|')}) [^\\p{Cc}]+$`, 'u');

function problemsOf(read: () => object): readonly string[] {
  try {
    read();
    return [];
  } catch (error) {
    assert(error instanceof ConfigError, `expected a ConfigError, got ${error}`);
    assert(error.problems.length > 0);
    return error.problems;
  }
}

function checkEnvironment(environment: Record<string, string>): void {
  for (const read of [readMasterConfig, readSecondaryConfig]) {
    const problems = problemsOf(() => read(environment, false));
    for (const problem of problems) {
      assert.match(problem, line);
      assert(!problem.includes(TOKEN) && !problem.includes('user:secret'), problem);
    }
    if (problems.length > 0) continue;
    const { port, host, nodeId } = read(environment, false);
    assert(Number.isSafeInteger(port) && !Object.is(port, -0) && port >= 0 && port < 65_536);
    assert(host !== '' && nodeId !== '');
    // Parsing is deterministic, and every numeric setting is finite and non-negative.
    assert.deepEqual(read(environment, false), read(environment, false));
    const flat = JSON.stringify(read(environment, false), (_, value) => {
      assert(typeof value !== 'number' || (Number.isFinite(value) && value >= 0), String(value));
      return value;
    });
    assert(!flat.includes('null,null'));
  }
}

export const environmentProperties: readonly Property[] = [
  pure('environments', 0.1, environment, (value) => withinDeadline(() => checkEnvironment(value))),
];
