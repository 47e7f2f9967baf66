/** The closed loop against a real server: it counts every response and fails on the first error. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import test, { type TestContext } from 'node:test';
import { ClosedLoop } from '../../bench/load/closed-loop.ts';
import { Latencies } from '../../bench/load/latencies.ts';
import { HttpProtocol } from '../../bench/load/protocol.ts';
import { sendOnce } from '../../bench/load/send-once.ts';
import { listen } from '../../harness/server/http/listen.ts';
import { Authority } from '../../harness/support/http/certificates.ts';
import { waitFor } from '../../harness/support/wait.ts';

const newProtocol = () => new HttpProtocol('GET / HTTP/1.1\r\nHost: x\r\n\r\n');

function serve(t: TestContext, handle: http.RequestListener): Promise<number> {
  return listen(t, http.createServer(handle));
}

test('opens 150 connections in stages and counts every response', async (t) => {
  let served = 0;
  const sockets = new Set();
  const port = await serve(t, (req, res) => {
    served += 1;
    sockets.add(req.socket);
    // Write in two chunks, so that responses are split.
    res.writeHead(200, { 'Content-Length': 4 }).write('ab');
    setImmediate(() => res.end('cd'));
  });
  const loop = new ClosedLoop({ port, connections: 150, newProtocol });
  const latencies = new Latencies();
  loop.recordIn(latencies);
  await loop.started;
  await waitFor('1000 responses', () => latencies.count > 1000);
  loop.end();
  await loop.finished;
  assert.equal(sockets.size, 150);
  assert.equal(latencies.count, served);
});

test('supports TLS', async (t) => {
  const { certFile, keyFile } = new Authority(t).issue();
  const pair = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
  const handler: http.RequestListener = (_, res) =>
    res.writeHead(204, { 'Content-Length': 0 }).end();
  const port = await listen(t, https.createServer(pair, handler));
  const loop = new ClosedLoop({ port, isTls: true, connections: 3, newProtocol });
  const latencies = new Latencies();
  loop.recordIn(latencies);
  await waitFor('10 responses', () => latencies.count > 10);
  loop.end();
  await loop.finished;
});

test('fails on the first error response', async (t) => {
  let served = 0;
  const port = await serve(t, (_, res) => {
    served += 1;
    res.writeHead(served < 10 ? 200 : 503, { 'Content-Length': 0 }).end();
  });
  const loop = new ClosedLoop({ port, connections: 2, newProtocol });
  await assert.rejects(loop.finished, /503/);
});

test('fails if the server closes a connection', async (t) => {
  const port = await serve(t, (req) => req.socket.destroy());
  const loop = new ClosedLoop({ port, connections: 1, newProtocol });
  await assert.rejects(loop.finished);
});

test('sendOnce returns the response, or rejects on timeout', async (t) => {
  const port = await serve(t, (_, res) => res.writeHead(200, { 'Content-Length': 2 }).end('hi'));
  assert.match((await sendOnce(port, newProtocol())).toString(), /\r\n\r\nhi$/);
  const silent = await serve(t, () => {});
  await assert.rejects(sendOnce(silent, newProtocol(), 20), /no response/);
});
