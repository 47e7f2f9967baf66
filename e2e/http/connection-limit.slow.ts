/** What clients, other nodes and health probes get from a server at its limit of connections. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { promisify } from 'node:util';
import { listen } from '../../harness/server/http/listen.ts';
import { Authority } from '../../harness/support/http/certificates.ts';
import { openRaw, type RawConnection } from '../../harness/support/http/raw.ts';
import { waitFor } from '../../harness/support/wait.ts';
import {
  REPORT_INTERVAL_MS,
  SPARE_CONNECTIONS,
} from '../../src/lib/server/http/inbound/connection-limit.ts';
import { sendJson } from '../../src/lib/server/http/inbound/request-context.ts';
import {
  createServer,
  JSON_ONLY,
  type Route,
  route,
} from '../../src/lib/server/http/inbound/server.ts';
import { Logger } from '../../src/lib/server/runtime/logging/logger.ts';

const respond: Route['handle'] = ({ res }) => sendJson(res, 200, '"done"');
const ROUTES = [
  route('GET', '/client', 'client', JSON_ONLY, respond),
  route('GET', '/peer', 'cluster', JSON_ONLY, respond),
  route('GET', '/probe', 'open', JSON_ONLY, respond),
  route('GET', '/events', 'open', ['text/event-stream'], respond),
  route('GET', '/stream', 'cluster', JSON_ONLY, ({ res }) => void res.write('streaming')),
];

const get = (path: string) => `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`;
const listStatuses = (responses: string) => responses.match(/(?<=HTTP\/1.1 )\d+/g)?.join() ?? '';

/** A server whose only regular connection is taken by `first`. */
async function serveAtLimit(t: TestContext, isTls: boolean) {
  const authority = isTls ? new Authority(t) : null;
  const pair = authority?.issue();
  const reports: number[] = [];
  const { server } = createServer({
    routes: ROUTES,
    apiToken: null,
    clusterToken: null,
    logger: new Logger('n', 'error', 'json', (line) => assert.fail(line)),
    certificate: pair
      ? { cert: readFileSync(pair.certFile), key: readFileSync(pair.keyFile) }
      : null,
    connectionsMax: 1,
    onConnectionLimit: (excess) => reports.push(excess),
  });
  const address = { host: '127.0.0.1', port: await listen(t, server) };
  /** Resolves when the server has accepted the connection. A bare one starts no TLS handshake. */
  const open = async (isBare = false): Promise<RawConnection> => {
    const accepted = once(server, 'connection');
    const ca = authority && !isBare ? readFileSync(authority.file) : null;
    const connection = openRaw(t, ca ? connectTls({ ...address, ca }) : connect(address));
    await accepted;
    return connection;
  };
  const count = promisify(server.getConnections.bind(server));
  const untilOpen = (expected: number) =>
    waitFor(`${expected} connections`, async () => (await count()) === expected);
  return { first: await open(), open, untilOpen, reports };
}

for (const isTls of [false, true]) {
  describe(`an ${isTls ? 'HTTPS' : 'HTTP'} server at its limit of connections`, () => {
    it('returns 503 to new clients, and serves one request of a node or a probe', async (t) => {
      const { first, open } = await serveAtLimit(t, isTls);
      const statuses = { '/client': '503', '/events': '503', '/peer': '200', '/probe': '200' };
      for (const [path, status] of Object.entries(statuses)) {
        const responses = await (await open()).send(get(path) + get('/probe')).closed();
        assert.equal(listStatuses(responses), status, path);
        if (status === '503') assert.match(responses, /Retry-After: 1.*overloaded.*"limit":1\b/s);
      }
      assert.equal(listStatuses(await first.send(get('/client')).until('done')), '200');
    });

    it('closes the oldest silent spare connection to admit a probe', async (t) => {
      const { open, untilOpen } = await serveAtLimit(t, isTls);
      const silent: RawConnection[] = [];
      for (let i = 0; i < SPARE_CONNECTIONS + 3; i += 1) silent.push(await open(true));
      await untilOpen(1 + SPARE_CONNECTIONS);
      assert.equal(listStatuses(await (await open()).send(get('/probe')).closed()), '200');
      await Promise.all(silent.slice(0, 4).map((connection) => connection.closed()));
      assert.ok(silent.slice(4).every(({ isClosed }) => !isClosed));
    });

    it('closes a new connection instead of a spare one that is in use', async (t) => {
      const { open, untilOpen } = await serveAtLimit(t, isTls);
      for (let i = 0; i < SPARE_CONNECTIONS; i += 1)
        await (await open()).send(get('/stream')).until('streaming');
      assert.equal(await (await open()).closed(), '');
      await untilOpen(1 + SPARE_CONNECTIONS);
    });

    it('serves a client on a spare connection once a regular one has closed', async (t) => {
      const { first, open, untilOpen } = await serveAtLimit(t, isTls);
      const spare = await open();
      await first.send(get('/client')).until('done');
      first.destroy();
      await untilOpen(1);
      assert.match(await spare.send(get('/client')).until('done'), /Connection: keep-alive/);
      assert.equal(listStatuses(await (await open()).send(get('/client')).closed()), '503');
    });
  });
}

it('reports the connections beyond the limit at most once a minute', async (t) => {
  const { open, reports } = await serveAtLimit(t, false);
  let now = 0;
  t.mock.method(performance, 'now', () => now);
  for (now of [0, 1, REPORT_INTERVAL_MS - 1, REPORT_INTERVAL_MS]) await open();
  assert.deepEqual(reports, [1, 3]);
});
