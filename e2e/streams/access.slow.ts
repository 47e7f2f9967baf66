/** Who can reach a gateway: its tokens off loopback, and the `Host` check without a token. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  listEvents,
  runStreams,
  senderTo,
  startGateway,
  untilLogged,
} from '../../harness/streams/gateway.ts';
import { send } from '../../harness/support/http/cross-origin.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';

const ANY_ADDRESS = { HOST: '0.0.0.0' };
const BROWSER = { 'Accept-Language': 'en', 'Accept-Encoding': 'gzip, deflate' };
const NODE_26_FETCH = {
  'accept-language': '*',
  'accept-encoding': 'gzip, deflate',
  'user-agent': 'node',
};
const FOREIGN = { ...BROWSER, host: 'site.example:8090' };

describe('a starting gateway', { concurrency: 2 }, () => {
  for (const [args, variables, pattern] of [
    [[], ANY_ADDRESS, /STREAMS_TOKEN must be set, because HOST 0\.0\.0\.0 .*ALLOW_ANONYMOUS=true/s],
    [['--host', '::'], {}, /STREAMS_TOKEN must be set, because --host ::/],
    [[], { ...ANY_ADDRESS, STREAMS_READ_TOKEN: 'reads' }, /STREAMS_TOKEN must be set/],
    [[], { ...ANY_ADDRESS, STREAMS_TOKEN: '', ALLOW_ANONYMOUS: 'false' }, /STREAMS_TOKEN must/],
    [[], { ALLOW_ANONYMOUS: 'maybe' }, /ALLOW_ANONYMOUS must be/],
  ] as const) {
    it(`exits with 78 for ${JSON.stringify([...args, variables])}`, async (t) => {
      const { master } = await startCluster(t, { count: 0 });
      const { code, errors } = await runStreams(t, [master], args, variables).ended;
      assert.equal(code, 78, errors);
      assert.match(errors, pattern);
    });
  }

  for (const [variables, address, summary] of [
    [{ ...ANY_ADDRESS, STREAMS_TOKEN: 'of-the-gateway' }, '0.0.0.0', '401 unauthorized'],
    [{ ...ANY_ADDRESS, API_TOKEN: 'of-the-nodes' }, '0.0.0.0', '401 unauthorized'],
    [{ ...ANY_ADDRESS, ALLOW_ANONYMOUS: 'true' }, '0.0.0.0', '201'],
    [{ HOST: '' }, '127.0.0.1', '201'],
  ] as const) {
    it(`listens on ${address} with ${JSON.stringify(variables)}, and returns ${summary} without a token`, async (t) => {
      const { master } = await startCluster(t, { count: 0 });
      const run = runStreams(t, [master], [], variables);
      await untilLogged({ run }, 'streams-loaded');
      const [{ url, port }] = listEvents({ run }, 'listening');
      assert.equal(url, `http://${address}:${port}`);
      const response = await senderTo({ url: `http://127.0.0.1:${port}` })('PUT', '/a');
      assert.equal(response.summary, summary);
    });
  }

  for (const [flag, url] of [
    ['--cors', 'https://anna:secret@example.com'],
    ['--cors', 'anna:secret,too@example.com'],
    ['--nodes', 'http://anna:secret@127.0.0.1:1'],
  ] as const) {
    it(`exits with 64 for ${flag} ${url}, and prints no password`, async (t) => {
      const { master } = await startCluster(t, { count: 0 });
      const run = runStreams(t, [master], [flag, url]);
      assert.equal((await run.ended).code, 64);
      assert.doesNotMatch(run.output + run.errors, /secret/);
    });
  }
});

describe('a request under a public host name', { concurrency: 2 }, () => {
  it('gets 403 on every route if a browser sends it and the gateway has no token', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const gateway = await startGateway(t, [master]);
    await senderTo(gateway)('PUT', '/a', 'private');
    const writing = { ...FOREIGN, origin: `http://${FOREIGN.host}` };
    for (const route of [
      ...['GET /a', 'HEAD /a', 'GET /a?offset=-1&live=sse', 'GET /readyz', 'GET /livez'],
      ...['PUT /b', 'POST /a', 'DELETE /a', 'OPTIONS /a'],
    ]) {
      const [method = '', target] = route.split(' ');
      const headers = ['GET', 'HEAD'].includes(method) ? FOREIGN : writing;
      assert.equal((await send(gateway.url + target, { method, headers })).status, 403, route);
    }
  });

  it('is served for programs, and for the pages of --cors', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const gateway = await startGateway(t, [master], ['--cors', 'http://chat.example']);
    await senderTo(gateway)('PUT', '/a');
    for (const [client, headers, status] of [
      ['curl', { host: FOREIGN.host }, 200],
      ['fetch of Node 26', { ...NODE_26_FETCH, host: FOREIGN.host }, 200],
      ['a browser at a local name', { ...BROWSER, host: 'localhost:8090' }, 200],
      ['a listed page', { ...FOREIGN, origin: 'http://chat.example' }, 200],
      ['a listed page behind the same proxy', { ...BROWSER, host: 'chat.example' }, 200],
      ['another page', FOREIGN, 403],
    ] as const)
      assert.equal((await send(`${gateway.url}/a`, { headers })).status, status, client);
  });

  it('is served if it has the token', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const { url } = await startGateway(t, [master], [], { STREAMS_TOKEN: 'writes' });
    const headers = { ...FOREIGN, authorization: 'Bearer writes' };
    assert.equal((await send(`${url}/a`, { method: 'PUT', headers })).status, 201);
  });
});
