/**
 * The gateway's responses, with one case per protocol rule. `make streams-check` covers the full
 * protocol.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { startCluster } from '../support/local.ts';
import { waitFor } from '../support/wait.ts';
import { runStreams, startGateway } from './gateway.ts';

async function startAndConnect(t: TestContext, args: readonly string[] = [], variables = {}) {
  const { master } = await startCluster(t, { count: 1 });
  const { url } = await startGateway(t, [master], args, variables);
  return async (method: string, path: string, body: string | null = null, extraHeaders = {}) => {
    const headers = { 'content-type': 'text/plain', ...extraHeaders };
    const response = await fetch(url + path, { method, headers, body });
    const text = await response.text();
    const problem =
      response.status < 400 || text === '' ? '' : JSON.parse(text).type.replace('/problems/', ' ');
    return { summary: response.status + problem, text, headers: response.headers };
  };
}

const producer = (epoch: number, seq: number) => {
  return { 'producer-id': 'p', 'producer-epoch': `${epoch}`, 'producer-seq': `${seq}` };
};
const [CLOSE, FORK] = [{ 'stream-closed': 'true' }, { 'stream-forked-from': '/a' }];
const [JSON_TYPE, NO_TYPE] = [{ 'content-type': 'application/json' }, { 'content-type': '' }];
const FAR = '9999999999999999_0000000000000001';

/**
 * Each step: the request line, body and headers, then the expected status with problem type, and a
 * response header.
 */
const STEPS: readonly (readonly [string, string | null, object, string, string?])[] = [
  ['PUT /a', 'one', { 'stream-ttl': '600' }, '201'],
  ['PUT /a', null, { 'stream-ttl': '600' }, '200'],
  ['PUT /a', null, {}, '409 stream-exists'],
  ['HEAD /a', null, {}, '200', 'stream-ttl: 600'],
  ['PUT /b', null, { 'stream-expires-at': '2999-01-01T01:00:00+01:00', ...JSON_TYPE }, '201'],
  ['HEAD /b', null, {}, '200', 'stream-expires-at: 2999-01-01T00:00:00.000Z'],
  ['PUT /c', null, { 'stream-expires-at': 'tomorrow' }, '400 bad-request'],
  [
    'PUT /c',
    null,
    { 'stream-expires-at': '2999-01-01T00:00:00Z', 'stream-ttl': '1' },
    '400 bad-request',
  ],
  ['PUT /c', null, { 'stream-ttl': '01' }, '400 bad-request'],
  ['PUT /c', null, { 'content-type': 'text' }, '400 bad-request'],
  ['POST /c', 'x', {}, '404 no-stream'],
  ['POST /a', null, {}, '400 bad-request'],
  ['POST /a', 'x', NO_TYPE, '400 bad-request'],
  ['POST /a', '1', JSON_TYPE, '409 type-differs'],
  ['POST /b', '[', JSON_TYPE, '400 bad-request'],
  ['POST /b', '[ ]', JSON_TYPE, '400 bad-request'],
  ['POST /b', '{"a":1}', JSON_TYPE, '204'],
  ['POST /a', 'x', { 'stream-seq': 'b' }, '204'],
  ['POST /a', 'x', { 'stream-seq': 'a' }, '409 seq-not-greater'],
  ['POST /a', 'x', { 'producer-id': 'p' }, '400 bad-request'],
  ['POST /a', 'x', producer(1, 1), '409 producer-gap', 'producer-expected-seq: 0'],
  ['POST /a', 'x', producer(1, 0), '200', 'producer-seq: 0'],
  ['POST /a', 'x', producer(1, 0), '204'],
  ['POST /a', 'x', producer(0, 1), '403 stale-producer', 'producer-epoch: 1'],
  ['POST /a', 'x', producer(2, 1), '400 bad-producer-seq'],
  ['GET /a?offset=now', null, {}, '200', 'cache-control: no-store'],
  ['GET /a', null, { 'if-none-match': '*' }, '304'],
  ['GET /a?offset=1', null, {}, '400 bad-request'],
  ['GET /a?offset=-1&offset=now', null, {}, '400 bad-request'],
  ['GET /a?live=sse', null, {}, '400 bad-request'],
  ['GET /a?offset=-1&live=yes', null, {}, '400 bad-request'],
  [`GET /a?offset=${FAR}`, null, {}, '400 bad-offset'],
  [
    'GET /a?offset=now&live=long-poll&cursor=999999999999',
    null,
    {},
    '204',
    'stream-cursor: 1000000000000',
  ],
  ['PUT /c', null, { 'stream-fork-offset': '-1' }, '400 bad-request'],
  ['PUT /c', null, { ...FORK, 'stream-fork-sub-offset': '1' }, '400 bad-request'],
  ['PUT /c', null, { ...FORK, 'stream-fork-offset': FAR }, '400 bad-offset'],
  [
    'PUT /c',
    null,
    { ...FORK, 'stream-fork-offset': '-1', 'stream-fork-sub-offset': '4' },
    '400 bad-offset',
  ],
  ['PUT /c', null, { ...FORK, ...JSON_TYPE }, '409 type-differs'],
  ['PUT /c', null, { ...FORK, ...NO_TYPE }, '201', 'content-type: text/plain'],
  ['POST /a', null, CLOSE, '204', 'stream-closed: true'],
  ['POST /a', 'x', {}, '409 closed', 'stream-closed: true'],
  ['GET /a?offset=now&live=long-poll', null, {}, '204', 'stream-closed: true'],
  ['DELETE /a', null, {}, '204'],
  ['GET /a', null, {}, '410 gone'],
  ['DELETE /c', null, {}, '204'],
  ['DELETE /a', null, {}, '404 no-stream'],
  ['GET /livez', null, { origin: 'https://any.example' }, '200', 'access-control-allow-origin: *'],
];

describe('replicated-log streams', () => {
  it('returns the status and headers that the protocol specifies', async (t) => {
    const send = await startAndConnect(t, ['--long-poll', '0', '--cors', '*']);
    for (const [
      request,
      body,
      extraHeaders,
      expected,
      header = 'x-content-type-options: nosniff',
    ] of STEPS) {
      const [[method = '', path = ''], [name = '', value]] = [
        request.split(' '),
        header.split(': '),
      ];
      const { summary, headers } = await send(method, path, body, extraHeaders);
      assert.deepEqual(
        [summary, headers.get(name)],
        [expected, value],
        `${request} ${JSON.stringify(extraHeaders)}`,
      );
    }
  });

  it('delivers new data and the close to long-poll and SSE readers, with binary SSE data in base64', async (t) => {
    const send = await startAndConnect(t, ['--long-poll', '600']);
    const bytes = { 'content-type': 'application/octet-stream' };
    const offset = (await send('PUT', '/a', 'old', bytes)).headers.get('stream-next-offset');
    const readers = ['long-poll', 'sse'].map((live) =>
      send('GET', `/a?offset=${offset}&live=${live}`),
    );
    await send('HEAD', '/a');
    await send('POST', '/a', 'new', { ...bytes, ...CLOSE });
    const [poll, events] = await Promise.all(readers);
    assert.deepEqual(
      [poll?.text, poll?.headers.get('cache-control')],
      ['new', 'public, max-age=60'],
    );
    assert.match(
      `${events?.text}`,
      /data:bmV3\n\nevent: control\ndata:.*"streamClosed":true.*\n\n$/,
    );
  });

  it('returns 413 or 507 beyond its limits, and accepts writes again once space is freed', async (t) => {
    const send = await startAndConnect(t, ['--max-stream-bytes', '5000', '--max-bytes', '9000']);
    const text = 'x'.repeat(3000);
    const steps = [
      ['PUT', '/a', text, '201'],
      ['POST', '/a', text, '413 stream-full'],
      ['PUT', '/b', text, '201'],
      ['PUT', '/c', text, '507 streams-full'],
      ['DELETE', '/b', null, '204'],
      ['PUT', '/c', text, '201'],
      ['POST', '/c', 'x'.repeat(3_000_000), '413 content-too-large'],
      ['PATCH', '/c', null, '405 method-not-allowed'],
      ['PUT', '/readyz', null, '405 method-not-allowed'],
    ] as const;
    for (const [method, path, body, summary] of steps) {
      assert.equal((await send(method, path, body)).summary, summary, `${method} ${path}`);
    }
    assert.equal((await send('GET', '/a')).text, text);
  });

  it('paginates a long stream, but returns an append larger than a log message whole', async (t) => {
    const send = await startAndConnect(t);
    const texts = ['😀'.repeat(500_000), 'ä'.repeat(10)];
    await send('PUT', '/a', texts[0]);
    await send('POST', '/a', texts[1]);
    const first = await send('GET', '/a');
    const second = await send('GET', `/a?offset=${first.headers.get('stream-next-offset')}`);
    assert.deepEqual([first.text, second.text], texts);
    assert.deepEqual(
      [first, second].map(({ headers }) => [
        headers.get('stream-up-to-date'),
        headers.get('cache-control'),
      ]),
      [
        [null, 'public, max-age=60'],
        ['true', 'public, no-cache'],
      ],
    );
  });

  it('preserves JSON text verbatim, and returns 410 for an offset of an earlier stream at the path', async (t) => {
    const send = await startAndConnect(t);
    const json = { 'content-type': 'application/json' };
    const values = '12345678901234567890, {"a":"],\\""} ,1.0';
    const offset = (await send('PUT', '/a', `\uFEFF[${values}]\r\n`, json)).headers.get(
      'stream-next-offset',
    );
    assert.equal((await send('GET', '/a')).text, `[${values}]`);
    const fork = {
      'stream-forked-from': '/a',
      'stream-fork-offset': '-1',
      'stream-fork-sub-offset': '2',
    };
    await send('PUT', '/b', null, { ...json, ...fork });
    assert.equal((await send('GET', '/b')).text, '[12345678901234567890, {"a":"],\\""} ]');
    for (const path of ['/b', '/a']) await send('DELETE', path);
    await send('PUT', '/a', `[${values}]`, json);
    assert.equal((await send('GET', `/a?offset=${offset}`)).summary, '410 old-offset');
  });

  it('expires an idle stream, and returns 404 to its waiting reader', async (t) => {
    const send = await startAndConnect(t, ['--lifetime', '1', '--long-poll', '600']);
    await send('PUT', '/kept', null, { 'stream-ttl': '600' });
    await send('PUT', '/a');
    assert.equal((await send('GET', '/a?offset=now&live=long-poll')).summary, '404 no-stream');
    await waitFor(
      'only one stream to remain',
      async () => JSON.parse((await send('GET', '/readyz')).text).streams === 1,
    );
  });

  it('returns 401 for an unknown token, and for a write with the read-only token', async (t) => {
    const send = await startAndConnect(t, [], {
      STREAMS_TOKEN: 'writes',
      STREAMS_READ_TOKEN: 'reads',
    });
    const as = async (token: string, method: string) =>
      (await send(method, '/a', null, { authorization: `Bearer ${token}` })).summary;
    assert.deepEqual(
      [
        await as('reads', 'PUT'),
        await as('writes', 'PUT'),
        await as('reads', 'GET'),
        await as('other', 'GET'),
      ],
      ['401 read-only-token', '201', '200', '401 unauthorized'],
    );
    const { headers } = await send('GET', '/a', null, { authorization: 'Bearer reads' });
    assert.match(headers.get('cache-control') ?? '', /^private/);
  });

  it('allows the origins in --cors, and returns 403 for others', async (t) => {
    const send = await startAndConnect(t, ['--cors', 'https://Chat.example:443/']);
    const from = async (origin: string, method: string) => {
      const { summary, headers } = await send(method, '/a', null, { origin });
      return [summary, headers.get('access-control-allow-origin')];
    };
    assert.deepEqual(await from('https://other.example', 'PUT'), ['403 foreign-page', null]);
    assert.deepEqual(await from('https://other.example', 'OPTIONS'), ['204', null]);
    assert.deepEqual(await from('https://chat.example', 'GET'), [
      '404 no-stream',
      'https://chat.example',
    ]);
    assert.deepEqual(await from('https://chat.example', 'PUT'), ['201', 'https://chat.example']);
  });

  it('exits with 64, 69 or 1 and prints the cause if it cannot start', async (t) => {
    const { master } = await startCluster(t, { count: 1, master: { API_TOKEN: 'of-the-nodes' } });
    const starts = [
      [['--cors', 'example.com'], {}, 64, /--cors takes origins/],
      [[], { STREAMS_READ_TOKEN: 'reads' }, 64, /needs STREAMS_TOKEN/],
      [['--port', new URL(master.url).port], {}, 69, /cannot listen .* EADDRINUSE/],
      [[], { API_TOKEN: 'wrong' }, 1, /401 unauthorized/],
    ] as const;
    for (const [args, variables, expected, pattern] of starts) {
      const { code, errors } = await runStreams(t, [master], args, variables).ended;
      assert.equal(code, expected, errors);
      assert.match(errors, pattern);
    }
  });
});
