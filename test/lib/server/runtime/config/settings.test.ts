/**
 * Every setting is parsed by the kinds of node, and with the range, that its definition declares.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { problemsOf } from '../../../../../harness/server/runtime/config/problems.ts';
import {
  readMasterConfig,
  readSecondaryConfig,
} from '../../../../../src/lib/server/runtime/config/config.ts';
import {
  type Environment,
  EnvParser,
} from '../../../../../src/lib/server/runtime/config/env-parser.ts';
import { readMemberConfig } from '../../../../../src/lib/server/runtime/config/member-config.ts';
import {
  SETTINGS,
  type SettingName,
} from '../../../../../src/lib/server/runtime/config/settings.ts';

/** Invalid as an address, name, path, number, keyword, URL or token. */
const INVALID = 'a /\u0007b';
const MEMBER = { MEMBERS: 'a=http://127.0.0.1:8080', NODE_ID: 'a', DATA_DIR: 'data' };

const PARSERS = {
  master: (env: Environment) => readMasterConfig(env, false),
  secondary: (env: Environment) => readSecondaryConfig(env, false),
  member: (env: Environment) => readMemberConfig({ ...MEMBER, ...env }, false),
};

/** The kinds of node that reject an invalid value of this variable. */
function kindsRejecting(name: string): string[] {
  const rejects = (read: (env: Environment) => object) =>
    problemsOf(read, { [name]: INVALID }).some((problem) => problem.startsWith(`${name} must `));
  return Object.entries(PARSERS).flatMap(([kind, read]) => (rejects(read) ? [kind] : []));
}

describe('SETTINGS', () => {
  const kinds = {
    both: ['master', 'secondary', 'member'],
    master: ['master', 'member'],
    secondary: ['secondary', 'member'],
    all: ['member'],
  };
  for (const [name, { nodes }] of Object.entries(SETTINGS)) {
    // A member serves the master's web UI, and knows the other members' URLs.
    const expected = ['MASTER_URL', 'REPAIR_URL'].includes(name) ? ['secondary'] : kinds[nodes];
    it(`declares which nodes read ${name}`, () => assert.deepEqual(kindsRejecting(name), expected));
  }

  it('accepts units in every time and size', () => {
    for (const name of Object.keys(SETTINGS) as SettingName[]) {
      const read = (text: string) => new EnvParser({ [name]: text }).value(name);
      if (name.endsWith('_MS'))
        assert.deepEqual(['90ms', '1.1s', '2 min', '1H'].map(read), [90, 1100, 120_000, 3_600_000]);
      if (name.endsWith('_BYTES'))
        assert.deepEqual(['9B', '4MB', '1.5 kib'].map(read), [9, 4_000_000, 1536]);
    }
    assert.equal(new EnvParser({ RETAIN_MS: '365d' }).value('RETAIN_MS'), 31_536_000_000);
  });

  it('rejects the unit M as ambiguous where a mistake would delete messages, and only there', () => {
    for (const name of Object.keys(SETTINGS) as SettingName[]) {
      if (!name.endsWith('_MS')) continue;
      const parser = new EnvParser({ [name]: '6M' });
      const value = parser.value(name);
      if (name === 'RETAIN_MS')
        assert.match(parser.problems.join(), /M is ambiguous: write 6min .* got "6M"/);
      else assert.equal(value, 360_000, name);
    }
    const read = (text: string) => new EnvParser({ RETAIN_MS: text }).value('RETAIN_MS');
    assert.deepEqual(['6m', '6MIN', '6MS', '1.5 M'].map(read), [360_000, 360_000, 6, 0]);
  });

  it('rejects an unknown unit or a value out of range, and lists the units', () => {
    for (const text of ['4G', '1s', '0.1B', '9999999TB', '1constructor']) {
      const parser = new EnvParser({ MAX_LOG_BYTES: text });
      parser.value('MAX_LOG_BYTES');
      assert.match(parser.problems.join(), /must be an integer .* such as 500KB/, text);
    }
  });

  it('accepts both ends of each numeric range, and rejects the values just outside', () => {
    for (const [name, { range }] of Object.entries(SETTINGS)) {
      if (range === undefined) continue;
      const [from, to] = range;
      const read = (value: number | bigint) => {
        const parser = new EnvParser({ [name]: String(value) });
        return [parser.value(name as SettingName), ...parser.problems];
      };
      for (const end of range) assert.deepEqual(read(end), [end]);
      for (const beyond of [BigInt(from) - 1n, BigInt(to) + 1n]) {
        const rule = `${name} must be an integer from ${from} to ${to}`;
        assert.deepEqual(read(beyond).slice(1), [`${rule}; got "${beyond}"`]);
      }
    }
  });
});
