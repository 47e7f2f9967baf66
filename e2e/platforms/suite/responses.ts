/** Every response that a node or a gateway streams arrives whole, at a size that fills the socket's buffers. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { range } from '../../../harness/support/range.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { appendAll, assertMessages, buildMessages, check, start, startCommand } from './support.ts';

const JSON_TYPE = 'application/json';
const NDJSON = 'application/x-ndjson';
const EVENTS = 'text/event-stream';
const MIB = 2 ** 20;
const STALL_MS = 30_000;

/** Reads a response to its end, and pauses before each MiB. */
async function download(url: string, init: RequestInit, pauseMs = 0): Promise<string> {
  const response = await fetch(url, { ...init, signal: AbortSignal.timeout(STALL_MS) });
  let text = '';
  let pauseAt = 0;
  try {
    for await (const chunk of response.body ?? []) {
      text += Buffer.from(chunk).toString('latin1');
      if (text.length < pauseAt) continue;
      pauseAt += MIB;
      await sleep(pauseMs);
    }
  } catch (cause) {
    throw new Error(`${url} stopped after ${text.length} bytes`, { cause });
  }
  assert(response.ok, text);
  return text;
}

/** Requests a URL with a fast and a slow reader at once. */
async function assertWhole(url: string, accept: string, expected: readonly string[]) {
  const reads = [0, 100].map((pauseMs) => download(url, { headers: { accept } }, pauseMs));
  for (const text of await Promise.all(reads)) {
    assertMessages(text, expected);
    if (accept === JSON_TYPE) JSON.parse(text);
  }
}

function post(url: string, type: string, body: string, pauseMs = 0): Promise<string> {
  return download(url, { method: 'POST', headers: { 'content-type': type }, body }, pauseMs);
}

const parseLines = (text: string) => (text.match(/.+/g) ?? []).map((line) => JSON.parse(line));

check('sends lists, lines, tails, backups and recovery fetches of 8 MiB', async (t) => {
  const log = await start(t, { nodes: 2 });
  const messages = buildMessages(8192, 1024);
  await appendAll(log.client, messages);
  const master = await log.master();
  const secondary = log.nodes.find((node) => node !== master);
  const reads = ['', '&tags=job'].flatMap((filter) =>
    [JSON_TYPE, NDJSON, EVENTS].map((accept) =>
      assertWhole(`${master.url}/messages?limit=${messages.length}${filter}`, accept, messages),
    ),
  );
  await Promise.all([
    ...reads,
    assertWhole(`${master.url}/backup`, NDJSON, messages),
    assertWhole(`${secondary?.url}/replicate`, NDJSON, messages),
  ]);
  const tailed: string[] = [];
  for await (const { message } of log.client.tail())
    if (tailed.push(message) === messages.length) break;
  assertMessages(tailed.join(), messages);
});

check('sends one entry of 4 MiB', async (t) => {
  const { client, url } = await start(t, { env: { MAX_MESSAGE_BYTES: 4 * MIB } });
  const messages = buildMessages(1, 4 * MIB);
  await client.append(messages);
  await assertWhole(`${url}/messages/1`, JSON_TYPE, messages);
});

check('sends and forwards pulls and dead letters of 4 MiB', async (t) => {
  const { client, urls } = await start(t, { nodes: 2 });
  const messages = buildMessages(800, 5 * 1024);
  await appendAll(client, messages);
  await client.createConsumer('jobs', { maxAttempts: 1 });
  const pulled: string[] = [];
  for (let round = 0; pulled.length < messages.length; round += 1) {
    const pull = (body: object) =>
      post(`${urls[round % 2]}/consumers/jobs/pull`, JSON_TYPE, JSON.stringify(body), 100);
    const batch: { id: string; message: string }[] = JSON.parse(await pull({ max: 400 })).messages;
    pulled.push(...batch.map(({ message }) => message));
    await pull({ max: 0, nack: batch.map(({ id }) => ({ id, error: 'no luck' })) });
  }
  assertMessages(pulled.join(), messages);
  // The limits vary the size of the last chunk.
  const lists = [20, 25, 800].flatMap((limit) =>
    urls.map((url) =>
      assertWhole(`${url}/consumers/jobs/dead?limit=${limit}`, JSON_TYPE, messages.slice(0, limit)),
    ),
  );
  await Promise.all(lists);
});

check('sends 2 MiB of results on a bulk stream', async (t) => {
  const { client, url } = await start(t);
  const messages = buildMessages(15_000, 100);
  const lines = messages.map((message) => JSON.stringify({ messages: [message], keys: [message] }));
  const results = parseLines(await post(`${url}/appends`, NDJSON, `${lines.join('\n')}\n`, 100));
  assert.deepEqual(
    results.map(({ body }) => body.seq),
    range(1, messages.length),
  );
  assertMessages((await client.read()).messages.join(), messages);
});

check('sends 4 MiB of messages on a pull stream', async (t) => {
  const { client, url } = await start(t);
  const messages = buildMessages(4000, 1024);
  await appendAll(client, messages);
  await client.createConsumer('jobs', {});
  const { readable, writable } = new TransformStream<Uint8Array>();
  const writer = writable.getWriter();
  const pull = (ack: string[]) =>
    writer.write(Buffer.from(`${JSON.stringify({ pull: { ack, max: 100 } })}\n`));
  pull([]);
  const { body } = await fetch(`${url}/consumers/jobs/pull-stream`, {
    method: 'POST',
    headers: { 'content-type': NDJSON },
    body: readable,
    duplex: 'half',
  });
  const pulled: string[] = [];
  let text = '';
  for await (const chunk of body ?? []) {
    text += Buffer.from(chunk);
    if (!text.endsWith('\n')) continue;
    const batch = parseLines(text).flatMap((line) => line.body?.messages ?? []);
    text = '';
    if (batch.length === 0) continue;
    pulled.push(...batch.map(({ message }) => message));
    await (pulled.length < messages.length ? pull(batch.map(({ id }) => id)) : writer.close());
  }
  assertMessages(pulled.join(), messages);
});

check('sends a durable stream of 4 MiB through the gateway', async (t) => {
  const { url } = await start(t);
  const gateway = startCommand(t, ['streams', '--nodes', url, '--port', '0']);
  const findUrl = () => /listening.*?(http:[\d./:]+)/.exec(gateway.output)?.[1];
  const stream = `${await waitFor('the gateway', findUrl)}/v1/stream/chat`;
  const messages = buildMessages(32, 128 * 1024);
  await download(stream, { method: 'PUT', headers: { 'content-type': JSON_TYPE } });
  for (const message of messages) await post(stream, JSON_TYPE, JSON.stringify(message));
  await download(stream, { method: 'POST', headers: { 'stream-closed': 'true' } });
  await Promise.all([
    assertWhole(stream, JSON_TYPE, messages),
    assertWhole(`${stream}?offset=-1&live=sse`, EVENTS, messages),
  ]);
});

check('serves the web UI', async (t) => {
  assert.match(await download((await start(t)).url, {}), /<\/html>\s*$/);
});
