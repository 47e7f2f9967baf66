/** Nodes without tokens under a public host name: browsers are rejected, and programs are served. */
import assert from 'node:assert/strict';
import dns from 'node:dns';
import http from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { listen } from '../../harness/server/http/listen.ts';
import { messages, mustAppend } from '../../harness/support/http/client.ts';
import { send } from '../../harness/support/http/cross-origin.ts';
import { startElected, startRecovered } from '../../harness/support/nodes/local.ts';
import { isTls } from '../../harness/support/nodes/transport.ts';
import { ReplicatedLogClient } from '../../src/client.ts';

const PUBLIC_NAME = 'log.example';
const BROWSER = {
  Host: `${PUBLIC_NAME}:8080`,
  'Accept-Language': 'en',
  'Accept-Encoding': 'gzip, deflate',
};
const WRITE = { Origin: `http://${BROWSER.Host}`, 'Content-Type': 'application/json' };

/** Makes every name resolve to this machine, and returns the port's URL under the public name. */
function publish(t: TestContext, port: number): string {
  const { lookup } = dns;
  t.mock.method(dns, 'lookup', (_: string, ...rest: unknown[]) =>
    Reflect.apply(lookup, dns, ['127.0.0.1', ...rest]),
  );
  return `http://${PUBLIC_NAME}:${port}`;
}

/** Starts a proxy that keeps `Host` and renames all headers, and returns its port. */
function startProxy(t: TestContext, port: number, rename: (name: string) => string) {
  const proxy = http.createServer((req, res) => {
    const headers = req.rawHeaders.map((text, at) => (at % 2 === 0 ? rename(text) : text));
    const target = { host: '127.0.0.1', port, method: req.method, path: req.url, agent: false };
    const forwarded = http.request({ ...target, headers }, (response) =>
      response.pipe(res.writeHead(response.statusCode as number, response.headers)),
    );
    req.pipe(forwarded.on('error', () => res.destroy()));
  });
  return listen(t, proxy);
}

const capitalize = (name: string) => name.replace(/\b[a-z]/g, (letter) => letter.toUpperCase());

describe('a page that uses DNS rebinding', () => {
  it('gets 403 on every route of a master, and of a member that would forward', async (t) => {
    const [, master, other] = await startElected(t, { FAULT_INJECTION: true });
    await mustAppend(master, { message: 'private' });
    const reads = ['/', '/health', '/metrics', '/members', '/messages', '/messages/1?w=1'];
    const lines = [
      ...[...reads, '/consumers', '/backup', '/faults'].map((path) => `GET ${path}`),
      ...['POST /messages', 'POST /appends', 'DELETE /messages?before=2', 'PUT /faults'],
      ...['PUT /consumers/c', 'POST /consumers/c/pull', 'POST /consumers/c/pull-stream'],
    ];
    for (const node of [master, other]) {
      for (const line of lines) {
        const [method = '', path] = line.split(' ');
        const headers = { ...BROWSER, ...(method !== 'GET' && WRITE) };
        const { status, body } = await send(node.url + path, { method, headers });
        assert.deepEqual([status, JSON.parse(body).type], [403, '/problems/foreign-page'], line);
      }
    }
    assert.deepEqual(await messages(master), ['private']);
  });
});

// The certificate of the tests does not have the public name.
describe('under a public name', { skip: isTls }, () => {
  it("Node's fetch appends, reads and trims, also through a member that forwards", async (t) => {
    const [, , other] = await startElected(t);
    const url = `${publish(t, other.port)}/messages`;
    const headers = { 'content-type': 'application/json' };
    const appended = await fetch(url, { method: 'POST', headers, body: '{"message":"a"}' });
    const read = await fetch(`${url}/1?w=all`, { headers: { 'User-Agent': 'shop/1' } });
    const trimmed = await fetch(`${url}?before=2`, { method: 'DELETE' });
    assert.deepEqual([appended.status, read.status, trimmed.status], [201, 200, 200]);
  });

  for (const [change, rename] of Object.entries({
    keeps: (name: string) => name,
    lowercases: (name: string) => name.toLowerCase(),
  })) {
    it(`Node's fetch reads through a proxy that ${change} header names`, async (t) => {
      const master = await startRecovered(t, []);
      const url = publish(t, await startProxy(t, master.port, rename));
      assert.deepEqual(await (await fetch(`${url}/messages`)).json(), []);
    });
  }

  it('the client appends and reads through a proxy that capitalizes header names', async (t) => {
    const master = await startRecovered(t, []);
    const url = publish(t, await startProxy(t, master.port, capitalize));
    const client = new ReplicatedLogClient({ nodes: [url], signal: t.signal });
    await client.append('a');
    assert.deepEqual((await client.get(1)).message, 'a');
  });
});
