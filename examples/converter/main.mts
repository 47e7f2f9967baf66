/** One copy of the converter: its HTTP server and its workers. */
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { ReplicatedLogClient } from 'replicated-log';
import { startLog } from 'replicated-log/testing';
import { isActive, openConverter } from './converter.mts';

const PAGE = readFileSync(new URL('page.html', import.meta.url));
const DOCUMENT = /^\/documents\/([\w-]{1,64})(?:\?queue=(urgent|bulk)&pages=([1-9]\d?))?$/;
const { REPLICATED_LOG_NODES: nodes, APPEND_TOKEN: token, PORT = '3000' } = process.env;
const log = nodes
  ? new ReplicatedLogClient({ nodes: nodes.split(','), token })
  : (await startLog({ env: { RETAIN_MS: '1h' } })).client;
const converter = openConverter(log, {
  convertPage: (_id, page, signal) => sleep(1000, `Text of page ${page}.`, { signal }),
  merge: (texts, signal) => sleep(1000, texts.join('\n'), { signal }),
});

async function route({ method, url = '' }: IncomingMessage, response: ServerResponse) {
  const [, id, queue, pages] = DOCUMENT.exec(url) ?? [];
  const reply = (status: number, text = '') => response.writeHead(status).end(text);
  if (url === '/') return response.writeHead(200, { 'content-type': 'text/html' }).end(PAGE);
  if (id && queue && method === 'PUT')
    return reply((await converter.upload(id, Number(pages), queue)) ? 201 : 200);
  if (id && method === 'DELETE')
    return (await converter.cancel(id)) ? reply(204) : reply(409, 'not queued or running');
  if (!id || method !== 'GET')
    return reply(400, 'use /documents/ID, and for a PUT add ?queue=urgent|bulk&pages=1..99');
  const closed = new AbortController();
  response.on('close', () => closed.abort());
  response.setHeader('content-type', 'text/event-stream');
  for await (const state of converter.watch(id, closed.signal)) {
    const texts = Object.fromEntries(state.texts); // JSON.stringify turns a Map into {}
    response.write(`data: ${JSON.stringify({ ...state, texts })}\n\n`);
    if (!isActive(state)) break;
  }
  return response.end();
}

const server = createServer((request, response) =>
  route(request, response).catch((error) => {
    console.error(error);
    response.destroy();
  }),
).listen(Number(PORT), '127.0.0.1', () =>
  console.log(`The converter is at http://127.0.0.1:${(server.address() as AddressInfo).port}`),
);
const stop = new AbortController();
for (const name of ['SIGTERM', 'SIGINT']) process.once(name, () => stop.abort());
await converter.runWorkers(stop.signal); // An error such as a wrong token ends the process.
process.exit();
