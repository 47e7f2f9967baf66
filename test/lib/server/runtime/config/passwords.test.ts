/** No setting accepts a URL with a password, and no problem shows one. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { problemsOf } from '../../../../../harness/server/runtime/config/problems.ts';
import type { Environment } from '../../../../../src/lib/server/runtime/config/env-parser.ts';
import { SETTINGS } from '../../../../../src/lib/server/runtime/config/settings.ts';
import { parseConfig } from '../../../../../src/lib/server/runtime/start.ts';

const URLS = [
  ...[...'-,/#?@=: \n'].map((sign) => `http://ann:open${sign}sesame@a:8080`),
  ...['', '//', 'http:/', 'HTTPS://', 'ftp://'].map((start) => `${start}ann:open-sesame@a:8080`),
  'http://ann:open-sesame@a:8080/path',
  'a=http://a:8080,b=http://ann:open-sesame@b:8080,c=http://bob:open-sesame@c:8080',
];

const MEMBER = { MEMBERS: 'a=http://a:8080', NODE_ID: 'a', DATA_DIR: '/data' };
const NODES = {
  master: ['master', {}],
  secondary: ['secondary', {}],
  member: ['master', MEMBER],
  'read replica': ['secondary', { JOIN: 'http://a:8080', NODE_ID: 'r' }],
} as const;

function describeProblems(node: keyof typeof NODES, environment: Environment): string {
  const [kind, base] = NODES[node];
  return problemsOf((env) => parseConfig(kind, env), { ...base, ...environment }).join('\n');
}

for (const [node, name] of [
  ['master', 'SECONDARIES'],
  ['secondary', 'MASTER_URL'],
  ['secondary', 'REPAIR_URL'],
  ['member', 'MEMBERS'],
  ['read replica', 'JOIN'],
  ['read replica', 'ADVERTISE_URL'],
] as const) {
  it(`rejects a password in ${name}`, () => {
    const problem = new RegExp(`^${name} must not have a user name or password`);
    for (const url of URLS) assert.match(describeProblems(node, { [name]: url }), problem, url);
  });
}

for (const node of Object.keys(NODES) as (keyof typeof NODES)[]) {
  it(`a ${node} shows no part of a password in the problem of any setting`, () => {
    for (const name of Object.keys(SETTINGS)) {
      for (const url of URLS)
        assert.doesNotMatch(describeProblems(node, { [name]: url }), /:open|sesame/, name);
    }
  });
}
