/** What a front end of streams decides beside the protocol: limits, lifetimes, tokens, pages of other origins. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { startCluster } from '../support/local.ts';
import { waitFor } from '../support/wait.ts';
import { runStreams, startFrontEnd } from './front-end.ts';

async function served(t: TestContext, args: readonly string[] = [], variables = {}) {
  const { master } = await startCluster(t, { count: 1 });
  const { url } = await startFrontEnd(t, [master], args, variables);
  return async (method: string, path: string, body: string | null = null, own = {}) => {
    const headers = { 'content-type': 'text/plain', ...own };
    const answer = await fetch(url + path, { method, headers, body });
    const text = await answer.text();
    const problem =
      answer.status < 400 || text === '' ? '' : JSON.parse(text).type.replace('/problems/', ' ');
    return { said: answer.status + problem, text, headers: answer.headers };
  };
}

describe('replicated-log streams', () => {
  it('refuses what is beyond its limits, and takes more when there is room again', async (t) => {
    const ask = await served(t, ['--max-stream-bytes', '5000', '--max-bytes', '9000']);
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
    for (const [method, path, body, said] of steps) {
      assert.equal((await ask(method, path, body)).said, said, `${method} ${path}`);
    }
    assert.equal((await ask('GET', '/a')).text, text);
  });

  it('gives a long stream in parts, and an append that is larger than a message whole', async (t) => {
    const ask = await served(t);
    const texts = ['😀'.repeat(500_000), 'ä'.repeat(10)];
    await ask('PUT', '/a', texts[0]);
    await ask('POST', '/a', texts[1]);
    const first = await ask('GET', '/a');
    const second = await ask('GET', `/a?offset=${first.headers.get('stream-next-offset')}`);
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

  it('keeps JSON as it is spelled, and refuses an offset of an earlier stream at the path', async (t) => {
    const ask = await served(t);
    const json = { 'content-type': 'application/json' };
    const values = '12345678901234567890, {"a":"],\\""} ,1.0';
    const offset = (await ask('PUT', '/a', `\uFEFF[${values}]\r\n`, json)).headers.get(
      'stream-next-offset',
    );
    assert.equal((await ask('GET', '/a')).text, `[${values}]`);
    const fork = {
      'stream-forked-from': '/a',
      'stream-fork-offset': '-1',
      'stream-fork-sub-offset': '2',
    };
    await ask('PUT', '/b', null, { ...json, ...fork });
    assert.equal((await ask('GET', '/b')).text, '[12345678901234567890, {"a":"],\\""} ]');
    for (const path of ['/b', '/a']) await ask('DELETE', path);
    await ask('PUT', '/a', `[${values}]`, json);
    assert.equal((await ask('GET', `/a?offset=${offset}`)).said, '410 old-offset');
  });

  it('ends a stream that nobody uses, and the wait of its reader', async (t) => {
    const ask = await served(t, ['--lifetime', '1', '--long-poll', '600']);
    await ask('PUT', '/kept', null, { 'stream-ttl': '600' });
    await ask('PUT', '/a');
    assert.equal((await ask('GET', '/a?offset=now&live=long-poll')).said, '404 no-stream');
    await waitFor(
      'one stream',
      async () => JSON.parse((await ask('GET', '/readyz')).text).streams === 1,
    );
  });

  it('wants a token, of which one can only read', async (t) => {
    const ask = await served(t, [], { STREAMS_TOKEN: 'writes', STREAMS_READ_TOKEN: 'reads' });
    const as = async (token: string, method: string) =>
      (await ask(method, '/a', null, { authorization: `Bearer ${token}` })).said;
    assert.deepEqual(
      [
        await as('reads', 'PUT'),
        await as('writes', 'PUT'),
        await as('reads', 'GET'),
        await as('other', 'GET'),
      ],
      ['401 read-only-token', '201', '200', '401 unauthorized'],
    );
    const { headers } = await ask('GET', '/a', null, { authorization: 'Bearer reads' });
    assert.match(headers.get('cache-control') ?? '', /^private/);
  });

  it('serves pages of the origins that it is told, and of no others', async (t) => {
    const ask = await served(t, ['--cors', 'https://Chat.example:443/']);
    const from = async (origin: string, method: string) => {
      const { said, headers } = await ask(method, '/a', null, { origin });
      return [said, headers.get('access-control-allow-origin')];
    };
    assert.deepEqual(await from('https://other.example', 'PUT'), ['403 foreign-page', null]);
    assert.deepEqual(await from('https://other.example', 'OPTIONS'), ['204', null]);
    assert.deepEqual(await from('https://chat.example', 'GET'), [
      '404 no-stream',
      'https://chat.example',
    ]);
    assert.deepEqual(await from('https://chat.example', 'PUT'), ['201', 'https://chat.example']);
  });

  it('says what is wrong with its start', async (t) => {
    const { master } = await startCluster(t, { count: 1, master: { API_TOKEN: 'of-the-nodes' } });
    const starts = [
      [['--cors', 'example.com'], {}, 64, /--cors takes origins/],
      [[], { STREAMS_READ_TOKEN: 'reads' }, 64, /needs STREAMS_TOKEN/],
      [['--port', new URL(master.url).port], {}, 69, /cannot listen .* EADDRINUSE/],
      [[], { API_TOKEN: 'wrong' }, 1, /401 unauthorized/],
    ] as const;
    for (const [args, variables, expected, said] of starts) {
      const { code, errors } = await runStreams(t, [master], args, variables).ended;
      assert.equal(code, expected, errors);
      assert.match(errors, said);
    }
  });
});
