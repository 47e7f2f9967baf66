/**
 * The response validator rejects responses that violate openapi.yaml, and runs on every response of
 * a real node.
 */
import assert from 'node:assert/strict';
import http from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { exchange } from '../../harness/fuzz/exchange.ts';
import { checkResponse } from '../../harness/openapi/responses.ts';
import { listen } from '../../harness/server/http/listen.ts';
import { request } from '../../harness/support/http/client.ts';
import { EventReader } from '../../harness/support/http/events.ts';
import { realPorts } from '../../harness/support/http/response-validation.ts';
import { schemaViolations } from '../../harness/support/http/schema-violations.ts';
import { validatingFetch } from '../../harness/support/http/validating-fetch.ts';

interface TestResponse {
  readonly method: string;
  readonly target: string;
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

const jsonLine = (body: object) => `${JSON.stringify(body)}\n`;
const JSON_TYPE = { 'content-type': 'application/json' };
const ENTRY = '{"seq":1,"message":"a"}';

const receipt = { seq: 3, epoch: 1, w: 2, acked: ['master', 's1'], pending: ['s2'] };
const APPENDED: TestResponse = {
  method: 'POST',
  target: '/messages',
  status: 201,
  headers: {
    ...JSON_TYPE,
    location: '/messages/3',
    'log-committed': '2',
    date: 'today',
    connection: 'keep-alive',
  },
  body: jsonLine(receipt),
};

const problem = {
  type: '/problems/not-caught-up',
  title: 'This node does not show that message yet',
  status: 503,
  detail: 'not yet',
  length: 2,
  minSeq: 3,
  requestId: 'r1',
};
const REJECTED: TestResponse = {
  method: 'GET',
  target: '/messages?minSeq=3',
  status: 503,
  headers: {
    'content-type': 'application/problem+json',
    'x-request-id': 'r1',
    'retry-after': '1',
  },
  body: jsonLine(problem),
};

const damage = {
  type: '/problems/log-damaged',
  title: 'A part of the log is damaged on this node',
  status: 503,
  detail: 'seq 2 to 3',
  from: 2,
  to: 3,
  requestId: 'r1',
};
const DAMAGED: TestResponse = { ...REJECTED, target: '/messages', body: jsonLine(damage) };

const lines = (body: string, type = 'application/x-ndjson'): TestResponse => ({
  method: 'GET',
  target: '/messages',
  status: 200,
  headers: {
    'content-type': type,
    'log-length': '1',
    'log-committed': '1',
    'log-start': '1',
    'log-epoch': '1',
    vary: 'Accept',
    'cache-control': type === 'text/event-stream' ? 'no-store, no-transform' : 'no-cache',
  },
  body,
});
const LINES = lines(`${ENTRY}\n`);
const RESET = 'id: 0\nevent: reset\ndata: {"from":1,"logId":"L","reason":"cut"}\n\n';
const EVENTS = lines(`id: 1\ndata: ${ENTRY}\n\n:\n\n${RESET}`, 'text/event-stream');

const notFound = { type: '/problems/not-found', title: 'There is nothing here', status: 404 };
const NOT_FOUND: TestResponse = {
  method: 'GET',
  target: '/nowhere/at/all',
  status: 404,
  headers: { 'content-type': 'application/problem+json', 'x-request-id': 'r1' },
  body: jsonLine({ ...notFound, detail: 'there is none', requestId: 'r1' }),
};

const HEAD: TestResponse = { ...LINES, method: 'HEAD', body: '' };

/** Returns the response with changed headers. Null removes a header. */
function withHeaders(response: TestResponse, changes: Record<string, string | null>): TestResponse {
  const all = Object.entries({ ...response.headers, ...changes });
  const headers = Object.fromEntries(all.filter(([, value]) => value !== null));
  return { ...response, headers: headers as Record<string, string> };
}

const withBody = (response: TestResponse, body: object): TestResponse => ({
  ...response,
  body: jsonLine(body),
});

function check({ headers, body, ...head }: TestResponse): void {
  checkResponse({ ...head, headers: Object.entries(headers) }, body);
}

const INVALID_RESPONSES: readonly [defect: string, response: TestResponse, error: RegExp][] = [
  ['an unknown field', withBody(APPENDED, { ...receipt, took: 5 }), /unevaluated/],
  [
    'a field of the wrong type',
    withBody(APPENDED, { ...receipt, seq: '3' }),
    /seq must be integer/,
  ],
  ['a missing required field', withBody(APPENDED, { ...receipt, acked: undefined }), /'acked'/],
  [
    'a node listed twice in `acked`',
    withBody(APPENDED, { ...receipt, acked: ['a', 'a'] }),
    /duplicate/,
  ],
  ['`duplicate` in a 201', withBody(APPENDED, { ...receipt, duplicate: true }), /unevaluated/],
  ['a body that is not JSON', { ...APPENDED, body: '<html>' }, /invalid JSON/],
  ['an empty body', { ...APPENDED, body: '' }, /invalid JSON/],
  ['no trailing newline', { ...APPENDED, body: JSON.stringify(receipt) }, /end with a newline/],
  ['a missing header', withHeaders(APPENDED, { location: null }), /lacks the header location/],
  ['an unknown header', withHeaders(APPENDED, { server: 'x' }), /'server'/],
  ['a malformed header', withHeaders(APPENDED, { location: '/3' }), /location .*pattern/],
  [
    'a non-integer in an integer header',
    withHeaders(LINES, { 'log-length': '1.0' }),
    /must be integer/,
  ],
  ['the wrong media type', withHeaders(APPENDED, { 'content-type': 'text/html' }), /text\/html/],
  [
    'no media type',
    withHeaders(APPENDED, { 'content-type': null }),
    /undocumented media type undefined/,
  ],
  [
    'a media type parameter',
    withHeaders(LINES, { 'content-type': 'application/x-ndjson; a=b' }),
    /undocumented media type/,
  ],
  ['an undocumented status', { ...APPENDED, status: 204 }, /lacks|describe|violates/],
  ['a status of another operation', { ...LINES, status: 202 }, /lacks|describe|violates/],
  ['a 503 for an unknown path', { ...REJECTED, target: '/nowhere' }, /violates .*AnyRequest/],
  [
    'a status that differs from its problem',
    { ...REJECTED, target: '/readyz', status: 500 },
    /violates .*AnyRequest/,
  ],
  ['a problem of another route', { ...REJECTED, target: '/readyz' }, /must match/],
  [
    'a problem that lacks a required field',
    withBody(REJECTED, { ...problem, minSeq: undefined }),
    /minSeq/,
  ],
  ['damage without its range', withBody(DAMAGED, { ...damage, to: undefined }), /'to'/],
  ['an unknown problem', withBody(REJECTED, { ...problem, type: '/problems/none' }), /type/],
  ['a stack trace', withBody(REJECTED, { ...problem, stack: 'at x' }), /unevaluated/],
  ['a 503 without Retry-After', withHeaders(REJECTED, { 'retry-after': null }), /retry-after/],
  [
    'an incomplete problem with a different status',
    withBody({ ...NOT_FOUND, status: 410 }, notFound),
    /must/,
  ],
  [
    'an NDJSON line that violates its schema',
    { ...LINES, body: `${ENTRY}\n{"seq":2}\n` },
    /a line .*'message'/,
  ],
  ['a truncated line', { ...LINES, body: `${ENTRY}\n{"seq"` }, /is truncated/],
  ['an empty line', { ...LINES, body: `${ENTRY}\n\n` }, /invalid JSON/],
  ['an event without an id', { ...EVENTS, body: `data: ${ENTRY}\n\n` }, /'id'/],
  [
    'an event with an unknown field',
    { ...EVENTS, body: `retry: 1\n${EVENTS.body}` },
    /unevaluated/,
  ],
  [
    'an event with three ids',
    { ...EVENTS, body: `id: 0\nid: 0\n${EVENTS.body}` },
    /repeats a field/,
  ],
  ['an event with invalid data', { ...EVENTS, body: 'id: 1\ndata: {"seq":1}\n\n' }, /'message'/],
  [
    'an event of an unknown type',
    { ...EVENTS, body: RESET.replace('reset', 'begin') },
    /does not list/,
  ],
  [
    'a reset with an unknown reason',
    { ...EVENTS, body: RESET.replace('cut', 'whim') },
    /reason must be equal/,
  ],
  ['a truncated event', { ...EVENTS, body: `id: 1\ndata: ${ENTRY}` }, /is truncated/],
  ['a line that is not an event field', { ...EVENTS, body: 'hello\n\n' }, /malformed line 'hello'/],
  ['a body for HEAD', { ...HEAD, body: '[]' }, /no body/],
  ['a Content-Type in a 304', { ...LINES, status: 304, body: '' }, /etag|content-type/],
];

describe('the response validator', () => {
  it('accepts responses that match openapi.yaml', () => {
    for (const response of [APPENDED, REJECTED, LINES, EVENTS, NOT_FOUND, HEAD]) check(response);
    check({ ...EVENTS, body: `id: 0\n${EVENTS.body}` });
    check(withHeaders(LINES, { vary: 'Accept', 'preference-applied': 'wait=5' }));
  });

  it('accepts 503 log-damaged from every route that reads entries or looks up keys', () => {
    for (const target of ['/messages', '/messages/2', '/replicate', '/repair']) {
      check({ ...DAMAGED, target });
    }
    for (const target of ['/messages', '/appends']) check({ ...DAMAGED, method: 'POST', target });
  });

  for (const [defect, response, expectedError] of INVALID_RESPONSES) {
    it(`rejects a response with ${defect}`, () => {
      assert.throws(() => check(response), { name: 'AssertionError', message: expectedError });
    });
  }
});

/** Starts a server whose responses violate openapi.yaml. */
function serveInvalidResponses(t: TestContext): Promise<number> {
  const server = http.createServer((req, res) => {
    const isEvents = req.headers.accept === 'text/event-stream';
    const type = isEvents ? 'text/event-stream' : 'application/json';
    const extra = isEvents ? ['X-Accel-Buffering', 'no'] : [];
    res.writeHead(200, ['Content-Type', type, 'Cache-Control', 'no-store', ...extra]);
    res.end(isEvents ? 'data: {"status":"well"}\n\n' : '{"status":"well"}');
  });
  return listen(t, server);
}

describe('response validation', () => {
  const sent = { method: 'GET', path: '/health', headers: {}, body: null };
  const read = async (port: number, headers = {}) =>
    (await validatingFetch(fetch)(`http://127.0.0.1:${port}/health`, { headers })).text();
  const clients: readonly [string, (port: number) => Promise<unknown>][] = [
    ['request', (port) => request(`http://127.0.0.1:${port}/health`)],
    ['exchange', (port) => exchange(new http.Agent(), port, sent)],
    ['validatingFetch', (port) => read(port)],
    ['validatingFetch for an event stream', (port) => read(port, { accept: 'text/event-stream' })],
    ['EventReader', (port) => new EventReader(`http://127.0.0.1:${port}/health`).until(1)],
  ];
  for (const [name, send] of clients) {
    it(`runs in ${name} for real nodes, but not for fakes`, async (t) => {
      const port = await serveInvalidResponses(t);
      await send(port);
      realPorts.add(port);
      t.after(() => realPorts.delete(port));
      await assert.rejects(send(port), /health/);
      // Remove the expected violation, so that it does not fail this process.
      assert.equal(schemaViolations.splice(0).length, 1);
    });
  }
});
