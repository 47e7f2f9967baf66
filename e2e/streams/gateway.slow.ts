/**
 * The gateway's responses, with one case per protocol rule. `make streams-check` covers the full
 * protocol.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import {
  readReadiness,
  runStreams,
  senderTo,
  startGateway,
  untilLogged,
} from '../../harness/streams/gateway.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { NOT_TEXT } from '../../harness/support/not-text.ts';
import { waitFor } from '../../harness/support/wait.ts';

async function startAndConnect(t: TestContext, args: readonly string[] = [], variables = {}) {
  const { master } = await startCluster(t, { count: 1 });
  return senderTo(await startGateway(t, [master], args, variables));
}

const producer = (epoch: number, seq: number) => {
  return { 'producer-id': 'p', 'producer-epoch': `${epoch}`, 'producer-seq': `${seq}` };
};
const CLOSE = { 'stream-closed': 'true' };
const FORK = { 'stream-forked-from': '/a' };
const JSON_TYPE = { 'content-type': 'application/json' };
const NO_TYPE = { 'content-type': '' };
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
  ['PUT /c', null, { 'stream-expires-at': '2999-02-31T00:00:00Z' }, '400 bad-request'],
  ['PUT /c', null, { 'stream-expires-at': '2999-02-01T24:00:00Z' }, '400 bad-request'],
  ['PUT /c', 'x', { 'content-encoding': 'gzip' }, '415 unsupported-media-type'],
  ['POST /a', 'x', { 'content-encoding': 'gzip' }, '415 unsupported-media-type'],
  ['PUT /__ds/subscriptions/s', '{}', JSON_TYPE, '404 no-subscriptions'],
  ['PUT /v1/%5F_ds/subscriptions/s', '{}', JSON_TYPE, '404 no-subscriptions'],
  ['PUT /caf%C3%A9~', null, {}, '201'],
  ['POST /caf%c3%a9%7E', 'x', {}, '204'],
  ['PUT /d', null, { 'stream-forked-from': '/%63af%c3%a9~' }, '201'],
  ['DELETE /%64', null, {}, '204'],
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
  ['POST /a', null, { ...CLOSE, 'content-type': 'malformed' }, '204', 'stream-closed: true'],
  ['POST /a', 'x', {}, '409 closed', 'stream-closed: true'],
  ['GET /a?offset=now&live=long-poll', null, {}, '204', 'stream-closed: true'],
  ['GET /a?offset=now&live=sse', null, {}, '200', 'stream-closed: true'],
  ['GET /a?offset=now&live=sse', null, {}, '200', 'stream-up-to-date: true'],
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

  it('warns and is degraded from 90% of --max-bytes, until streams are deleted', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const gateway = await startGateway(t, [master], ['--max-bytes', '100000']);
    await senderTo(gateway)('PUT', '/a', 'x'.repeat(90_000));
    await untilLogged(gateway, 'streams-nearly-full');
    assert.equal((await readReadiness(gateway)).status, 'degraded');
    await senderTo(gateway)('DELETE', '/a');
    await waitFor('the warning to end', async () => (await readReadiness(gateway)).status === 'ok');
  });

  it('accepts an offset that is one byte past an append only for a binary stream', async (t) => {
    const send = await startAndConnect(t);
    const readPast = async (path: string, type: string, bytes: number) => {
      const headers = { 'content-type': type };
      const end = `${(await send('PUT', path, 'old', headers)).headers.get('stream-next-offset')}`;
      await send('POST', path, 'later', headers);
      const { summary, text } = await send('GET', `${path}?offset=${end.slice(0, -1)}${3 + bytes}`);
      return summary === '200' ? text : summary;
    };
    assert.equal(await readPast('/a', 'application/octet-stream', 1), 'later');
    assert.equal(await readPast('/b', 'application/octet-stream', 2), '400 bad-offset');
    assert.equal(await readPast('/c', 'text/plain', 1), '400 bad-offset');
  });

  it('returns a long stream whole, paginates it for long polls, and has caches revalidate both', async (t) => {
    const send = await startAndConnect(t);
    const [large, small] = ['😀'.repeat(500_000), 'ä'.repeat(10)];
    await send('PUT', '/a', large);
    await send('POST', '/a', small);
    const [whole, page] = [
      await send('GET', '/a'),
      await send('GET', '/a?offset=-1&live=long-poll'),
    ];
    assert(whole.text === large + small && page.text === large, 'wrong data');
    assert.deepEqual(
      [whole, page].map(({ headers }) => [
        headers.get('stream-up-to-date'),
        headers.get('cache-control'),
      ]),
      [
        ['true', 'public, no-cache'],
        [null, 'public, no-cache'],
      ],
    );
  });

  it('accepts 10 MiB of control characters, which JSON escapes to six times that, and returns 413 above', async (t) => {
    const send = await startAndConnect(t);
    const text = '\u0001'.repeat(10 * 1024 * 1024);
    assert.equal((await send('PUT', '/a', text)).summary, '201');
    assert.equal((await send('POST', '/a', `${text}x`)).summary, '413 content-too-large');
    assert((await send('GET', '/a')).text === text, 'wrong data');
  });

  it('returns 410 for an offset of an earlier fork at the path, and accepts inherited offsets', async (t) => {
    const send = await startAndConnect(t);
    const endOf = async (...request: Parameters<typeof send>) =>
      `${(await send(...request)).headers.get('stream-next-offset')}`;
    const [first, second] = [await endOf('PUT', '/a', 'one'), await endOf('POST', '/a', 'two')];
    assert.equal(await endOf('PUT', '/f', null, FORK), second);
    const own = await endOf('POST', '/f', 'old');
    assert(own > second, 'offsets must be sortable');
    await send('DELETE', '/f');
    await send('PUT', '/f', 'new', { ...FORK, 'stream-fork-offset': first });
    for (const text of ['new', 'new']) await send('POST', '/f', text);
    for (const offset of [own, second])
      assert.equal((await send('GET', `/f?offset=${offset}`)).summary, '410 old-offset');
    const stale = { 'stream-forked-from': '/f', 'stream-fork-offset': own };
    assert.equal((await send('PUT', '/g', null, stale)).summary, '400 bad-offset');
    await send('PUT', '/g', null, { 'stream-forked-from': '/f' });
    for (const path of ['/a', '/f']) await send('DELETE', path);
    assert.equal((await send('GET', `/g?offset=${first}`)).text, 'newnewnew');
  });

  it('returns 412 if If-Match or If-None-Match is not met, and lets one of several writers win', async (t) => {
    const send = await startAndConnect(t);
    const UNMET = '412 precondition-failed';
    assert.equal((await send('PUT', '/a', 'x', { 'if-match': '*' })).summary, UNMET);
    assert.equal((await send('PUT', '/a', 'x', { 'if-none-match': '*' })).summary, '201');
    assert.equal((await send('PUT', '/a', 'x', { 'if-none-match': '*' })).summary, UNMET);
    const seen = { 'if-match': `"other", ${(await send('GET', '/a')).headers.get('etag')}` };
    assert.equal((await send('GET', '/a', null, seen)).summary, '200');
    const racing = await Promise.all([1, 2, 3].map(() => send('POST', '/a', 'y', seen)));
    assert.deepEqual(racing.map(({ summary }) => summary).sort(), ['204', UNMET, UNMET]);
    for (const method of ['GET', 'DELETE'])
      assert.equal((await send(method, '/a', null, seen)).summary, UNMET);
    assert.equal((await send('GET', '/a')).text, 'xy');
    assert.equal((await send('DELETE', '/a', null, { 'if-match': '*' })).summary, '204');
  });

  it('keeps a stream with a TTL alive under an SSE reader and under a long poll', async (t) => {
    const send = await startAndConnect(t, ['--long-poll', '600']);
    const readers = [];
    for (const live of ['sse', 'long-poll']) {
      await send('PUT', `/${live}`, null, { 'stream-ttl': '4' });
      readers.push(send('GET', `/${live}?offset=-1&live=${live}`));
    }
    await send('PUT', '/unread', null, { 'stream-ttl': '5' });
    await waitFor('the unread stream to expire', async () => {
      return (await send('HEAD', '/unread')).summary === '404';
    });
    for (const path of ['/sse', '/long-poll'])
      assert.equal((await send('POST', path, 'alive', CLOSE)).summary, '204');
    for (const { text } of await Promise.all(readers)) assert.match(text, /alive/);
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

  it('accepts only UTF-8 text in a JSON stream, and any bytes in another', async (t) => {
    const gateway = await startGateway(t, [(await startCluster(t, { count: 0 })).master]);
    const send = senderTo(gateway);
    for (const [name, encode] of Object.entries(NOT_TEXT)) {
      const path = `/${encodeURIComponent(name)}`;
      const body = encode('"a"');
      const { summary, text } = await send('PUT', path, body, {
        'content-type': 'application/json',
      });
      assert.equal(summary, '400 bad-request', name);
      assert.match(text, /save it as UTF-8/);
      await send('PUT', path, body, { 'content-type': 'text/plain' });
      const stored = await (await fetch(gateway.url + path)).arrayBuffer();
      assert.deepEqual(Buffer.from(stored), body);
    }
  });

  it('expires an idle stream, and returns 404 to its waiting reader', async (t) => {
    const send = await startAndConnect(t, ['--lifetime', '1s', '--long-poll', '600']);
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
    assert.equal(headers.get('cache-control'), 'private, no-cache');
    await send('POST', '/a', 'one', { authorization: 'Bearer writes' });
    const { headers: end } = await send('HEAD', '/a', null, { authorization: 'Bearer reads' });
    await send('POST', '/a', 'two', { authorization: 'Bearer writes' });
    const next = `/a?live=long-poll&offset=${end.get('stream-next-offset')}`;
    const poll = await send('GET', next, null, { authorization: 'Bearer reads' });
    assert.equal(poll.headers.get('cache-control'), 'private, no-cache');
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
      [['--lifetime', '7'], {}, 64, /--lifetime must be a duration with a unit/],
      [['--lifetime', '0.5'], {}, 64, /--lifetime must be a duration with a unit/],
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
