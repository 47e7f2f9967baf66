import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { listen } from '../../harness/server/http/listen.ts';
import { serveSecondary } from '../../harness/server/replication/secondary-server.ts';
import { openRaw, type RawConnection } from '../../harness/support/http/raw.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { FRAME_LINE_BYTES_MAX } from '../../src/lib/protocol/limits.ts';
import type { NodePort } from '../../src/lib/server/api/ports.ts';
import { listRoute } from '../../src/lib/server/api/read/messages.ts';
import { Log } from '../../src/lib/server/core/log/log.ts';
import { packMessages } from '../../src/lib/server/core/log/messages.ts';
import { readBody } from '../../src/lib/server/http/inbound/body.ts';
import {
  type RequestContext,
  sendJson,
} from '../../src/lib/server/http/inbound/request-context.ts';
import {
  createServer,
  JSON_ONLY,
  type Route,
  route,
} from '../../src/lib/server/http/inbound/server.ts';
import {
  BODIES_BYTES_MAX,
  BODY_TIMEOUT_MS,
  CLIENT_STALL_MS,
  DISCARD_MS,
} from '../../src/lib/server/http/limits.ts';
import { FRAME_LINE_STALL_MS } from '../../src/lib/server/replication/limits.ts';
import { Logger } from '../../src/lib/server/runtime/logging/logger.ts';

const realSetTimeout = setTimeout;
const logger = new Logger('n', 'error', 'json', (line) => assert.fail(line));
const BODY_BYTES_MAX = 60 * 1024 * 1024;

/** Reads the body, and responds with its length. */
const ECHO = route('POST', '/length', 'open', JSON_ONLY, (context) => {
  readBody(context, BODY_BYTES_MAX, ({ length }) => {
    sendJson(context.res, 200, JSON.stringify({ length }));
  });
});

/** Never responds. */
const NEVER = route('GET', '/never', 'open', JSON_ONLY, () => {});

async function serve(t: TestContext, routes: readonly Route[]) {
  const options = { routes, apiToken: null, clusterToken: null, logger };
  const { server, connections } = createServer(options);
  const port = await listen(t, server);
  const open = (bytes: string, allowHalfOpen = false) =>
    openRaw(t, connect({ port, host: '127.0.0.1', allowHalfOpen })).send(bytes);
  const count = promisify(server.getConnections.bind(server));
  return { server, open, count, connections };
}

const post = (length: number, path = '/length') =>
  `POST ${path} HTTP/1.1\r\nHost: x\r\nContent-Length: ${length}\r\n\r\n`;
const CHUNKED = 'POST /length HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n';

describe('a response that closes its connection', () => {
  it('prevents later pipelined requests from being handled', async (t) => {
    let handled = 0;
    const handle: Route['handle'] = ({ res }) => {
      handled += 1;
      sendJson(res, 200, '{}');
    };
    const { open } = await serve(t, [{ ...ECHO, path: '/taken', handle }]);
    const withoutHost = post(0, '/taken').replace('Host: x\r\n', '');
    const responses = await open(post(0, '/taken') + withoutHost + post(0, '/taken')).closed();
    assert.deepEqual(responses.match(/HTTP\/1.1 \d+/g), ['HTTP/1.1 200', 'HTTP/1.1 400']);
    assert.equal(handled, 1);
  });

  it('has Connection: close while the server shuts down', async (t) => {
    const waiting: RequestContext[] = [];
    const handle = (context: RequestContext) => void waiting.push(context);
    const { open, connections } = await serve(t, [{ ...NEVER, handle }]);
    const connection = open('GET /never HTTP/1.1\r\nHost: x\r\n\r\n');
    await waitFor('the request', () => waiting.length === 1);
    const idle = connections.idle();
    sendJson((waiting[0] as RequestContext).res, 200, '{}');
    await idle;
    assert.match(await connection.closed(), /\r\nConnection: close\r\n/);
  });
});

describe('a timeout of a request', () => {
  /** Opens a connection. `expire` does what Node's timer does when its headers are overdue. */
  async function connectIdle(t: TestContext) {
    let handled = 0;
    const handle: Route['handle'] = (context) => {
      handled += 1;
      return ECHO.handle(context);
    };
    const { server, open } = await serve(t, [{ ...ECHO, handle }]);
    const connection = open('', true);
    const [socket] = (await once(server, 'connection')) as [Socket];
    const error = Object.assign(new Error('timed out'), { code: 'ERR_HTTP_REQUEST_TIMEOUT' });
    const expire = () => server.emit('clientError', error, socket);
    return { connection, socket, expire, countHandled: () => handled };
  }

  /** Runs `action` in the timers phase of the event loop, which precedes the reading of sockets. */
  const inTimersPhase = (action: () => void) => realSetTimeout(action, 1);

  it('prevents a request that arrives after the 408 from being handled', async (t) => {
    const { connection, socket, expire, countHandled } = await connectIdle(t);
    expire();
    await connection.until('/problems/request-timeout');
    connection.send(post(0));
    await waitFor('the server to read the request', () => socket.bytesRead > 0);
    assert.equal(countHandled(), 0);
  });

  it('does not apply to headers that arrived while the process was paused', async (t) => {
    const { connection, expire } = await connectIdle(t);
    await waitFor('the connection', () => !connection.socket.connecting);
    inTimersPhase(() => {
      connection.send(post(0));
      expire();
    });
    assert.match(await connection.until('}'), /^HTTP\/1.1 200 /);
    assert.doesNotMatch(
      await connection.send(`${post(1)}x`).until('"length":1'),
      /request-timeout/,
    );
  });

  it('does not apply to a body that arrived while the process was paused', async (t) => {
    const { connection, countHandled } = await connectIdle(t);
    t.mock.timers.enable({ apis: ['setTimeout'] });
    connection.send(post(1));
    await realWait('the headers', () => countHandled() === 1);
    inTimersPhase(() => {
      connection.send('x');
      t.mock.timers.tick(BODY_TIMEOUT_MS);
    });
    await realWait('the response', () => connection.received !== '');
    assert.match(connection.received, /^HTTP\/1.1 200 /);
  });
});

describe('an unknown path', () => {
  it('gets a suggestion, or a pointer to /openapi.json', async (t) => {
    const { open } = await serve(t, [NEVER, { ...NEVER, path: '/secondaries/{}/faults' }]);
    const detailOf = async (path: string) => {
      const response = await open(`GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`).until('"requestId"');
      return /"detail":"([^"]*)"/.exec(response)?.[1];
    };
    assert.equal(await detailOf('/Never/'), 'no route matches /Never/; did you mean /never?');
    assert.equal(
      await detailOf('/faults'),
      'no route matches /faults; did you mean /secondaries/{id}/faults?',
    );
    assert.equal(await detailOf('/ever'), 'no route matches /ever; /openapi.json lists all routes');
  });
});

describe('the server', () => {
  it('returns 408 for a slow body, and limits how long it discards a rejected body', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const { open } = await serve(t, [ECHO]);
    const slow = open(post(100));
    const unwanted = open(CHUNKED.replace('Host', 'Expect: x\r\nHost'));
    const large = open(post(BODY_BYTES_MAX + 1));
    const has = (connection: RawConnection, text: string) => () =>
      connection.received.includes(text);
    await realWait('417', has(unwanted, '/problems/expectation-failed'));
    await realWait('413', has(large, '/problems/content-too-large'));
    t.mock.timers.tick(DISCARD_MS);
    await realWait('both connections to close', () => unwanted.isClosed && large.isClosed);
    t.mock.timers.tick(BODY_TIMEOUT_MS - DISCARD_MS);
    await realWait('the slow connection to close', () => slow.isClosed);
    assert.match(slow.received, /^HTTP\/1.1 408 .*Connection: close/s);
  });

  it('closes half-open connections after a parse error or CONNECT', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const { open, count } = await serve(t, [ECHO]);
    const garbage = open('garbage\r\n\r\n', true);
    const tunnel = open('CONNECT x:1 HTTP/1.1\r\nHost: x\r\n\r\n', true);
    const received = () => garbage.received !== '' && tunnel.received !== '';
    await realWait('both responses', received);
    assert.match(garbage.received, /^HTTP\/1.1 400 /);
    assert.match(tunnel.received, /^HTTP\/1.1 405 .*Allow: /s);
    assert.equal(await count(), 2);
    t.mock.timers.tick(DISCARD_MS);
    await realWait('all connections to close', async () => (await count()) === 0);
  });

  it('closes the connection of a client that stops reading, but not of one that awaits a response', async (t) => {
    const log = new Log();
    for (let i = 0; i < 20; i += 1)
      log.append(packMessages(['x'.repeat(1_000_000)]), { epoch: 1, writer: '' });
    const core = { log, length: log.length, committed: 0, logId: 'L', logEpoch: 1 };
    const port = {
      core,
      staleness: () => null,
      now: () => 0,
      awaitVisible: () => null,
      cancelRead: () => {},
    };
    const { server, open, count } = await serve(t, [listRoute(port as unknown as NodePort), NEVER]);
    const sockets: Socket[] = [];
    server.on('request', ({ socket }) => sockets.push(socket));
    const get = (path: string) => `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`;
    const waiting = open(get('/never'));
    const reader = open(get('/messages'));
    await reader.until('HTTP/1.1 200');
    reader.pause();
    // The stall timeout is shortened only now, so that it cannot fire before a request has arrived.
    await waitFor('both requests', () => sockets.length === 2);
    for (const socket of sockets) {
      assert.equal(socket.timeout, CLIENT_STALL_MS);
      socket.setTimeout(50);
    }
    await waitFor('only the waiting connection to be open', async () => (await count()) === 1);
    reader.resume();
    assert((await reader.closed()).length < 20_000_000);
    assert(!waiting.isClosed);
  });

  it('does not mix up concurrent or consecutive bodies', async (t) => {
    const letters = route('POST', '/length', 'open', JSON_ONLY, (context) => {
      readBody(context, BODY_BYTES_MAX, (bytes) => {
        const of = String.fromCharCode(...new Set(bytes));
        sendJson(context.res, 200, JSON.stringify({ of }));
      });
    });
    const { open } = await serve(t, [letters]);
    const half = (letter: string) => letter.repeat(150_000);
    const [a, b] = [open(post(300_000) + half('a')), open(post(300_000) + half('b'))];
    await Promise.all([a.sendAll(half('a')), b.sendAll(half('b'))]);
    await Promise.all([a.until('{"of":"a"}'), b.until('{"of":"b"}')]);
    for (const letter of 'cd') {
      await a.sendAll(post(300_000) + half(letter));
      await a.sendAll(half(letter));
      await a.until(`{"of":"${letter}"}`);
    }
  });

  it('returns 503 when bodies exceed the memory budget, but still accepts small ones', async (t) => {
    const { open } = await serve(t, [ECHO]);
    const part = 'x'.repeat(32 * 1024 * 1024);
    const uploads: RawConnection[] = [];
    for (let bytes = 0; bytes < BODIES_BYTES_MAX; bytes += part.length) {
      uploads.push(open(post(BODY_BYTES_MAX) + part));
    }
    const rejected = () => uploads.filter(({ received }) => received.includes('503'));
    await waitFor('a 503', () => rejected().length > 0);
    assert.match(rejected()[0]?.received ?? '', /^HTTP\/1.1 503 .*Retry-After.*overloaded/s);
    assert.match(await open(`${post(5)}hello`).until('}'), /{"length":5}/);
    for (const connection of uploads) connection.destroy();
    const again = () => open(post(part.length) + part).until('}');
    await waitFor('the budget to be released', async () =>
      (await again()).includes(`"length":${part.length}`),
    );
  });
});

describe('a replication stream', () => {
  const head =
    'POST /replicate HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-ndjson\r\nTransfer-Encoding: chunked\r\n\r\n';
  const chunk = (text: string) => `${text.length.toString(16)}\r\n${text}\r\n`;

  async function serveStreams(t: TestContext) {
    const { url, stop } = await serveSecondary(t);
    return { open: (text: string) => openRaw(t, { url }).send(head + chunk(text)), stop };
  }

  it('gets 413 with the limit for a line that is too long', async (t) => {
    const { open } = await serveStreams(t);
    const line = 'x'.repeat(FRAME_LINE_BYTES_MAX + 1);
    const response = await open(line).until('"requestId"');
    assert.match(response, /^HTTP\/1.1 413 .*"limit":67108864,/s);
  });

  it('is closed if it stalls within a line, but not while it is idle', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const { open, stop } = await serveStreams(t);
    const line = '{"logId":"L","epoch":1,"from":1,"messages":["a"]}\n';
    const idle = open(line);
    const stuck = open(line + line.slice(0, 10));
    const isAcked = ({ received }: RawConnection) => received.includes('"length"');
    await realWait('acks', () => [idle, stuck].every(isAcked));
    t.mock.timers.tick(FRAME_LINE_STALL_MS);
    await realWait('the stalled stream to close', () => stuck.isClosed);
    assert(!idle.isClosed);
    stop();
    const late = open(line);
    await realWait('a rejection', () => late.received.includes('/problems/shutting-down'));
  });
});

/** Like `waitFor`, for tests that mock the timers. */
async function realWait(what: string, probe: () => boolean | Promise<boolean>): Promise<void> {
  const end = performance.now() + DEADLINE_MS;
  while (!(await probe())) {
    if (performance.now() > end) throw new Error(`timed out waiting for ${what}`);
    await new Promise((resolve) => realSetTimeout(resolve, 5));
  }
}
