/** How the web UI classifies the response to a write. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openPage } from '../../../harness/ui/page.ts';

const APPEND = '/messages';
const PAUSE = '/consumers/mail/pause';

const problem =
  (status: number, name: string, more = {}) =>
  () =>
    Response.json({ type: `/problems/${name}`, ...more }, { status });
const text = (status: number, body: string) => () => new Response(body, { status });

async function classify(path: string, respond: () => Response, setup = {}) {
  const load = openPage(setup, { fetch: async () => respond() });
  const [api, outcome] = await Promise.all([load('data/api.js'), load('data/outcome.js')]);
  return (await outcome.attemptWrite(() => api.callApi(path, { method: 'POST' }))).status;
}

describe('the outcome of a write', () => {
  const cases: [what: string, path: string, respond: () => Response, status: string][] = [
    ['a 200 with JSON', PAUSE, text(200, '{}'), 'done'],
    ["a node's 404", PAUSE, problem(404, 'no-such-consumer'), 'rejected'],
    ['a full log', APPEND, problem(507, 'log-full'), 'rejected'],
    ['a 503 of an append', APPEND, problem(503, 'read-only'), 'rejected'],
    ['a 503 of a stored append', APPEND, problem(503, 'fenced', { appended: true }), 'unknown'],
    ['a 410 of a stored append', APPEND, problem(410, 'trimmed', { appended: true }), 'unknown'],
    ['a forwarded append', APPEND, problem(504, 'maybe-appended'), 'unknown'],
    ['a change without a majority', PAUSE, problem(503, 'not-replicated'), 'unknown'],
    ['a forwarded change', PAUSE, problem(503, 'no-master'), 'unknown'],
    ['a bug of the node', APPEND, problem(500, 'internal-error'), 'unknown'],
    ["a proxy's 502", APPEND, text(502, '<h1>Bad Gateway</h1>'), 'unknown'],
    ["a proxy's 503 with JSON", APPEND, text(503, '{"type":"about:blank"}'), 'unknown'],
    ["a proxy's 408", APPEND, text(408, 'null'), 'unknown'],
    ["a proxy's 200", PAUSE, text(200, '<h1>Sign in</h1>'), 'unknown'],
    ['a truncated 200', PAUSE, text(200, '{"na'), 'unknown'],
    ['no response', PAUSE, () => assert.fail('connection reset'), 'unknown'],
  ];
  for (const [what, path, respond, status] of cases) {
    it(`is ${status} for ${what}`, async () => assert.equal(await classify(path, respond), status));
  }

  it('is rejected if the request is not sent, for lack of a token', async () => {
    assert.equal(await classify(PAUSE, text(200, '{}'), { token: 'needed' }), 'rejected');
  });
});
