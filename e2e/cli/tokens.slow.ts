/** After a 401, every command names the variable to set. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CommandRun } from '../../harness/support/command.ts';
import { startMembers } from '../../harness/support/nodes/local.ts';
import { programOf } from '../../harness/support/runtime.ts';

const TOKENS = { API_TOKEN: 'api-token-0123456789', CLUSTER_TOKEN: 'cluster-token-0123456789' };
const { API_TOKEN } = TOKENS;
const needs = (name: string) => `the node needs a token; set ${name}`;
const rejects = (name: string) =>
  `the node rejects the token in ${name}; check that it is correct, and not revoked`;

const CASES: readonly [args: string, variables: object, detail: string][] = [
  ['append a', {}, needs('APPEND_TOKEN')],
  ['append a', { APPEND_TOKEN: 'wrong' }, rejects('APPEND_TOKEN')],
  ['read', {}, needs('READ_TOKEN')],
  ['tail', { READ_TOKEN: 'wrong' }, rejects('READ_TOKEN')],
  ['consume jobs -- cat', {}, needs('APPEND_TOKEN')],
  ['consumers', {}, needs('READ_TOKEN')],
  ['trim --before 1', {}, needs('API_TOKEN')],
  ['members', {}, needs('READ_TOKEN')],
  ['members remove b', { API_TOKEN }, needs('CLUSTER_TOKEN')],
  ['handover', { API_TOKEN, CLUSTER_TOKEN: 'wrong' }, rejects('CLUSTER_TOKEN')],
  [
    'streams --port 0',
    { READ_TOKEN: 'unused' },
    needs("API_TOKEN to the gateway's own token with the role admin"),
  ],
];

it('a command without the right token exits with 1, and names the variable', {
  concurrency: 2,
}, async (t) => {
  const { urls } = await startMembers(t, 2, TOKENS);
  const { command, env } = programOf('cli');
  const tests = CASES.map(([args, variables, detail]) =>
    t.test(`${args}: ${detail}`, async (t) => {
      const all = { ...env, REPLICATED_LOG_NODES: urls.join(), ...variables };
      const { code, errors } = await new CommandRun(t, [...command, ...args.split(' ')], all).ended;
      assert.deepEqual(
        [code, errors.split('\n')[0]],
        [1, `replicated-log: 401 unauthorized: ${detail}`],
      );
    }),
  );
  await Promise.all(tests);
});
