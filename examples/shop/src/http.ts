/** The HTTP server: the routes, the page and its live updates. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { addAbortSignal } from 'node:stream';
import { type Context, Rejection } from './commands.ts';
import type { ReadModel } from './read-model.ts';
import { ROUTES, requireId } from './routes.ts';

const PAGE = readFileSync(new URL('page.html', import.meta.url));
const BODY_BYTES_MAX = 4096;
/** The client retries without limit, so each request needs a deadline. It outlasts a failover. */
const REQUEST_TIMEOUT_MS = 15_000;
const UPDATE_EVERY_MS = 100;

export async function serve(
  port: number,
  parts: Pick<Context, 'events' | 'orders' | 'vault'>,
  model: ReadModel,
) {
  const running = new Set<Promise<unknown>>();
  const server = createServer((request, response) => {
    const [path = ''] = (request.url ?? '').split('?');
    const target = `${request.method} ${path}`;
    if (!server.listening) return send(response, 503, { error: 'the shop is stopping' });
    if (target === 'GET /') return response.setHeader('content-type', 'text/html').end(PAGE);
    if (target === 'GET /orders') return send(response, 200, model.view());
    if (target === 'GET /live') return streamView(model, response);
    const closed = new Promise((resolve) => response.once('close', resolve));
    const done = Promise.all([runRoute(parts, target, request, response), closed]);
    running.add(done);
    return done.then(() => running.delete(done));
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    /** Finishes the running requests. Live updates never finish, so their connections are closed. */
    async close() {
      server.close();
      await Promise.all(running);
      server.closeAllConnections();
    },
  };
}

async function runRoute(
  parts: Pick<Context, 'events' | 'orders' | 'vault'>,
  target: string,
  request: IncomingMessage,
  response: ServerResponse,
) {
  const given = String(request.headers['x-request-id'] ?? '');
  const requestId = /^[\w-]{1,64}$/.test(given) ? given : randomUUID();
  response.setHeader('x-request-id', requestId);
  const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
  try {
    const [start, collection, id, ...rest] = target.split('/');
    const route = ROUTES[[start, collection, ':id', ...rest].join('/')];
    if (!route) throw new Rejection(404, 'no such route');
    const body = await readBody(addAbortSignal(signal, request));
    const result = await route({ ...parts, requestId, signal }, requireId(id), body);
    send(response, 200, result ?? { ok: true });
  } catch (error) {
    if (error instanceof Rejection) return send(response, error.status, { error: error.message });
    console.error(`Request ${requestId} failed: ${error}`);
    send(response, 503, { error: 'the outcome is unknown; repeat the request' });
  }
}

async function readBody(request: IncomingMessage): Promise<Record<string, unknown>> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request) {
    bytes += chunk.length;
    if (bytes <= BODY_BYTES_MAX) chunks.push(chunk);
  }
  if (bytes > BODY_BYTES_MAX) throw new Rejection(413, `the body exceeds ${BODY_BYTES_MAX} bytes`);
  try {
    return { ...JSON.parse(Buffer.concat(chunks).toString() || '{}') };
  } catch {
    throw new Rejection(400, 'the body must be JSON');
  }
}

function send(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { 'content-type': 'application/json' });
  response.end(`${JSON.stringify(body)}\n`);
}

/** Sends the whole view after a change, so a slow or reconnecting browser can skip updates. */
function streamView(model: ReadModel, response: ServerResponse): void {
  response.writeHead(200, { 'content-type': 'text/event-stream' });
  let sentVersion = -1;
  const timer = setInterval(() => {
    if (sentVersion === model.version || response.writableNeedDrain) return;
    sentVersion = model.version;
    response.write(`data: ${JSON.stringify(model.view())}\n\n`);
  }, UPDATE_EVERY_MS);
  response.once('close', () => clearInterval(timer));
}
