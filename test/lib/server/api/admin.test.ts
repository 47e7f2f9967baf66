/** `POST /handover` and `POST /recovery`: validation, calls to the core, and responses. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { serveRoutes } from '../../../../harness/server/api/served-routes.ts';

const A = { id: 'a', url: 'http://a:1', epoch: 4 };
const B = { id: 'b', url: 'http://b:1', epoch: 5 };
const MEMBERS = [A, B].map(({ id, url }) => ({ id, url }));

/** Posts to a fake master that records the calls to its core. */
async function post(
  t: TestContext,
  path: string,
  body: string | null,
  headers: Record<string, string> = body === null ? {} : { 'content-type': 'application/json' },
) {
  const coreCalls: unknown[] = [];
  const core = {
    activeMaster: {},
    members: MEMBERS,
    masterAt: () => A,
    handOver: (to: string | null, _now: number, onEnd: (master: object) => void) => {
      coreCalls.push({ to });
      onEnd(B);
    },
    acceptLoss: () => coreCalls.push('acceptLoss'),
  };
  const port = { core, now: () => 0, tick: () => {} };
  const call = await serveRoutes(t, port);
  const sent = body === null ? {} : { body };
  return { ...(await call(path, { method: 'POST', headers, ...sent })), coreCalls };
}

describe('POST /handover', () => {
  const cases: [what: string, body: string | null, to: string | null][] = [
    ['no body', null, null],
    ['an empty body', '', null],
    ['no fields', '{}', null],
    ['a member', '{"to":"b"}', 'b'],
  ];
  for (const [what, body, to] of cases) {
    it(`with ${what} transfers leadership to ${to ?? "the master's choice"}`, async (t) => {
      const response = await post(t, '/handover', body);
      assert.deepEqual([response.status, response.body], [200, { master: 'b', epoch: 5 }]);
      assert.deepEqual(response.coreCalls, [{ to }]);
    });
  }

  it('returns 415 for another media type, 413 for an oversized body, and 400 for a query', async (t) => {
    const text = { 'content-type': 'text/plain' };
    assert.equal((await post(t, '/handover', '{}', text)).status, 415);
    const large = JSON.stringify({ to: 'b'.repeat(20_000) });
    assert.equal((await post(t, '/handover', large)).status, 413);
    assert.equal((await post(t, '/handover?to=b', null)).status, 400);
  });

  it('returns 415 to a browser that sends no JSON (CSRF)', async (t) => {
    const origin = { origin: 'http://elsewhere.example' };
    const { status, coreCalls } = await post(t, '/handover', null, origin);
    assert.deepEqual([status, coreCalls], [415, []]);
    const headers = { ...origin, 'content-type': 'application/json' };
    assert.equal((await post(t, '/handover', '{"to":"b"}', headers)).status, 200);
  });
});

const BAD = {
  '/handover': ['"to":"c"', '"to":null', '"to":1', '"to":["b"]', '"too":"b"', '"to'],
  '/recovery': [
    '',
    '"acceptLoss":false',
    '"acceptLoss":1',
    '"acceptLoss":"true"',
    '"acceptLoss":true,"to":"b"',
  ],
};
for (const [path, fields] of Object.entries(BAD)) {
  it(`POST ${path} returns 400 for invalid or unknown fields`, async (t) => {
    for (const body of ['[]', ...fields.map((some) => `{${some}}`)]) {
      const { status, coreCalls } = await post(t, path, body);
      assert.deepEqual([status, coreCalls], [400, []], body);
    }
  });
}

it('POST /recovery returns 400 without a body', async (t) => {
  const { status, coreCalls } = await post(t, '/recovery', null);
  assert.deepEqual([status, coreCalls], [400, []]);
});
