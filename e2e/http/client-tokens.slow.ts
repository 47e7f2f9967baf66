/** `READ_TOKEN` and `APPEND_TOKEN`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { problemsOf } from '../../harness/server/runtime/config/problems.ts';
import { request } from '../../harness/support/http/client.ts';
import { startMembers } from '../../harness/support/nodes/local.ts';
import { readMasterConfig } from '../../src/lib/server/runtime/config/config.ts';

const TOKENS = { READ_TOKEN: 'read', APPEND_TOKEN: 'append', API_TOKEN: 'api' };
const BY_RIGHTS = ['read', 'append', 'api'];

/** Each request with its body, and the weakest token that may send it. */
const REQUESTS = [
  ['POST /messages', '{"message":"a"}', 'append'],
  ['GET /messages', null, 'read'],
  ['GET /messages/1?w=all', null, 'read'],
  ['GET /messages?readConcern=linearizable', null, 'read'],
  ['GET /metrics', null, 'read'],
  ['GET /members', null, 'read'],
  ['PUT /consumers/c', '{}', 'append'],
  ['GET /consumers/c', null, 'read'],
  ['GET /consumers/c/messages/1', null, 'read'],
  ['POST /consumers/c/pull', '{"max":0}', 'append'],
  ['POST /consumers/c/pull-stream', '{"pull":{"max":0}}', 'append'],
  ['POST /consumers/c/retry', '{}', 'api'],
  ['DELETE /consumers/c', null, 'api'],
  ['PUT /faults', '{}', 'api'],
  ['DELETE /messages?before=2', null, 'api'],
] as const;

it('returns 403 for a known token without the right, and 401 for an unknown one, also when forwarding', async (t) => {
  const members = await startMembers(t, 3, {
    ...TOKENS,
    FAULT_INJECTION: 'true',
  });
  const master = await members.waitUntilHealthy();
  const { url } = members.nodes.find((member) => member !== master) ?? master;
  for (const [line, body, weakest] of REQUESTS) {
    const [method, path] = line.split(' ') as [string, string];
    const type = path.endsWith('-stream') ? 'application/x-ndjson' : 'application/json';
    const statusWith = async (token: string) => {
      const headers = { authorization: `Bearer ${token}`, 'content-type': type };
      return (await request(url + path, { method, headers, ...(body && { body }) })).status;
    };
    assert.equal(await statusWith('unknown'), 401, line);
    for (const token of BY_RIGHTS.slice(0, BY_RIGHTS.indexOf(weakest)))
      assert.equal(await statusWith(token), 403, `${line} with ${token}`);
    const status = await statusWith(weakest);
    assert(status < 300, `${line} with ${weakest}: ${status}`);
  }
});

it('rejects a lesser token without API_TOKEN, or with the value of a stronger one', () => {
  const problems = (env: Record<string, string>) =>
    problemsOf((given) => readMasterConfig(given, false), env).join();
  assert.match(problems({ READ_TOKEN: 'read' }), /^READ_TOKEN needs API_TOKEN/);
  assert.match(problems({ ...TOKENS, READ_TOKEN: 'append' }), /^READ_TOKEN must differ/);
  assert.match(problems({ ...TOKENS, APPEND_TOKEN: 'api' }), /^APPEND_TOKEN must differ/);
});
