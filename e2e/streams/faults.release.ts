/** Streams gateways under master and gateway failures, and during compaction. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { describe, it } from 'node:test';
import { DurableStream, IdempotentProducer, stream } from '@durable-streams/client';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { runStreams, startGateway, untilLogged } from '../../harness/streams/gateway.ts';
import { messages, mustAppend } from '../../harness/support/http/client.ts';
import { openRaw } from '../../harness/support/http/raw.ts';
import { startCluster, startMaster, startMembers } from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';

const TEXT = { 'content-type': 'text/plain' };
const put = (url: string, body = '', headers = {}) =>
  fetch(url, { method: 'PUT', headers: { ...TEXT, ...headers }, body });
const textAt = async (url: string) => (await fetch(url)).text();

/** Leaves 300 kB of garbage in the log. */
async function writeGarbage(url: string): Promise<void> {
  assert.equal((await put(`${url}/garbage`, 'x'.repeat(300_000))).status, 201);
  assert.equal((await fetch(`${url}/garbage`, { method: 'DELETE' })).status, 204);
}

describe('the official client', () => {
  it('writes and reads each message once, in order, while a master and a gateway are killed', async (t) => {
    const members = await startMembers(t);
    const start = () => startGateway(t, members.nodes, ['--garbage-bytes', '0']);
    const [first, second] = await Promise.all([start(), start()]);
    // Acts as a load balancer that fails over to the other gateway.
    let origin = first.url;
    const balanced: typeof fetch = (url, init) => fetch(`${url}`.replace(first.url, origin), init);
    const backoffOptions = { initialDelay: 10, maxDelay: 100, multiplier: 2 };
    const options = { url: `${first.url}/chat`, fetch: balanced, backoffOptions, signal: t.signal };
    const chat = await DurableStream.create({ ...options, contentType: 'application/json' });
    const read: number[] = [];
    const reader = await stream<number>({ ...options, offset: '-1', live: 'long-poll' });
    reader.subscribeJson(({ items }) => void read.push(...items));
    // The producer retries a request without a response only if its `fetch` does.
    const retryingFetch: typeof fetch = (...request) =>
      waitFor('a response', () => balanced(...request).catch(() => false as const));
    const producer = new IdempotentProducer(chat, 'writer', {
      fetch: retryingFetch,
      lingerMs: 0,
      onError: assert.ifError,
    });
    const numbers = range(1, 300);
    for (const number of numbers) {
      producer.append(`${number}`);
      const flushed = producer.flush();
      if (number === 100) await (await members.master()).kill();
      if (number === 150) await writeGarbage(origin);
      if (number === 200) {
        first.run.child.kill('SIGKILL');
        origin = second.url;
      }
      await flushed;
    }
    await waitFor('all messages to be read', () => read.length >= numbers.length);
    reader.cancel();
    assert.deepEqual(read, numbers);
    assert.deepEqual(await (await fetch(`${(await start()).url}/chat`)).json(), numbers);
  });

  it('appends 2,500 messages of 1 KB at once, and reads all of them with live: false', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const url = `${(await startGateway(t, [master])).url}/chat`;
    const chat = await DurableStream.create({ url, contentType: 'application/json' });
    const numbers = range(1, 2500);
    const text = 'x'.repeat(1000);
    await Promise.all(numbers.map((number) => chat.append(JSON.stringify({ number, text }))));
    await chat.append(JSON.stringify({ number: 0 }));
    const read = await (await stream<{ number: number }>({ url, live: false })).json();
    assert.equal(read.map(({ number }) => number).join(), [...numbers, 0].join());
  });
});

describe('a gateway', () => {
  it('coalesces concurrent writes into one message, and responds to each separately', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const { url } = await startGateway(t, [master]);
    const requests = ['PUT /a', 'POST /a', 'POST /none', 'PUT /b', 'POST /a'].map((line, at) => {
      return `${line} HTTP/1.1\r\nHost: x\r\nContent-Type: text/plain\r\nContent-Length: 1\r\n\r\n${at}`;
    });
    const connection = openRaw(t, { url }).send(requests.join(''));
    const statuses = () => connection.received.match(/(?<=HTTP\/1.1 )\d+/g) ?? [];
    await waitFor('all responses', () => statuses().length === requests.length);
    assert.equal(statuses().join(), '201,204,404,201,204');
    assert.deepEqual([await textAt(`${url}/a`), (await messages(master)).length], ['014', 1]);
  });

  it('compacts the log, and a gateway started afterwards has the same streams', async (t) => {
    const { master, secondaries } = await startCluster(t);
    const nodes = [...secondaries, master];
    const start = () => startGateway(t, nodes, ['--garbage-bytes', '1000']);
    const first = await start();
    const bytes = Buffer.from(range(1, 50_000).map((n) => n % 251));
    const producer = { 'producer-id': 'p', 'producer-epoch': '0', 'producer-seq': '0' };
    const post = ({ url }: { url: string }) =>
      fetch(`${url}/kept`, { method: 'POST', headers: { ...TEXT, ...producer }, body: bytes });
    const offset = (await put(`${first.url}/kept`, 'before')).headers.get('stream-next-offset');
    assert.equal((await post(first)).status, 200);
    await put(`${first.url}/brief`, 'x'.repeat(300_000), { 'stream-ttl': '1' });
    await waitFor(
      'the log to be trimmed',
      async () => (await clientOf([master]).read({ last: 0 })).start > 3,
    );
    for (const gateway of [first, await start()]) {
      assert.equal((await post(gateway)).status, 204, 'the producer state survives compaction');
      const response = await fetch(`${gateway.url}/kept?offset=${offset}`);
      assert.deepEqual(Buffer.from(await response.arrayBuffer()), bytes);
      assert.equal((await fetch(`${gateway.url}/brief`)).status, 404);
    }
  });

  it('trims foreign messages only with --drop-foreign', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    await mustAppend(master, { message: 'Hello' });
    const careful = await startGateway(t, [master], ['--garbage-bytes', '0']);
    await writeGarbage(careful.url);
    await waitFor('the streams-foreign-message warning', () =>
      careful.run.output.includes('streams-foreign-message'),
    );
    assert.equal((await clientOf([master]).get(1)).message, 'Hello');
    const status = async () => JSON.parse(await textAt(`${careful.url}/readyz`)).status;
    assert.equal(await status(), 'degraded');
    await startGateway(t, [master], ['--garbage-bytes', '0', '--drop-foreign']);
    await waitFor('the warning to end', async () => (await status()) === 'ok');
    await waitFor(
      'the log to be trimmed',
      async () => (await clientOf([master]).read({ last: 0 })).start > 1,
    );
  });

  it('returns 503 for a log trimmed without a snapshot, and exits with 1 on a newer format', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const first = await startGateway(t, [master]);
    await put(`${first.url}/a`);
    // A running gateway would replace the missing snapshot.
    first.run.child.kill('SIGTERM');
    await first.run.succeeded();
    assert.equal(await clientOf([master]).trim(2), 2);
    const port = await freePort();
    const run = runStreams(t, [master], ['--port', `${port}`]);
    await untilLogged({ run }, 'streams-no-snapshot');
    await waitFor('the "no snapshot" error', async () =>
      /no snapshot/.test(await textAt(`http://127.0.0.1:${port}/a`)),
    );
    await waitFor('the failed request to be logged', () =>
      /streams-request-failed.*503/.test(run.output),
    );
    await mustAppend(master, { message: 'streams/9 ["id",2,{}]\n' });
    const { code, errors } = await run.ended;
    assert.deepEqual(
      [code, errors],
      [1, 'replicated-log: the log uses the newer format streams/9: upgrade this gateway\n'],
    );
  });

  it('drops its streams when the cluster has a different log', async (t) => {
    const port = await freePort();
    const alone = () => startMaster(t, [], { PORT: port });
    const master = await alone();
    const { url } = await startGateway(t, [master]);
    await put(`${url}/a`, 'old');
    await master.stop();
    await alone();
    await waitFor('the new log', async () => {
      const { status } = await fetch(`${url}/a`);
      assert.notEqual(status, 200);
      return status === 404;
    });
    assert.equal((await put(`${url}/a`, 'new')).status, 201);
    assert.equal(await textAt(`${url}/a`), 'new');
  });

  it('logs only JSON while no node responds', async (t) => {
    const run = runStreams(t, [{ url: `http://127.0.0.1:${await freePort()}` }]);
    await untilLogged({ run }, 'streams-retrying');
    assert.equal(run.errors, '');
  });

  it('survives 100 stalled SSE readers with a heap of 96 MiB', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const heap = { NODE_OPTIONS: '--max-old-space-size=96' };
    const { url } = await startGateway(t, [master], [], heap);
    await put(`${url}/a`);
    const body = `${'x'.repeat(63)}\n`.repeat(16 * 1024);
    for (const _ of range(1, 12)) await fetch(`${url}/a`, { method: 'POST', headers: TEXT, body });
    const stall = async () => {
      const [response] = await once(get(`${url}/a?offset=-1&live=sse`), 'response');
      t.after(() => response.destroy());
      return response.on('error', () => {}) as IncomingMessage;
    };
    const [first] = await Promise.all(range(1, 100).map(stall));
    assert.equal((await textAt(`${url}/a`)).length, 12 * body.length);
    assert.equal(first?.statusCode, 200);
  });

  it('ends live reads cleanly on SIGTERM, so that clients can resume at another gateway', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const { url, run } = await startGateway(t, [master]);
    await put(`${url}/a`, ' indented');
    const events = await fetch(`${url}/a?offset=-1&live=sse`);
    run.child.kill('SIGTERM');
    assert.match(await events.text(), /^event: data\ndata: {2}indented\n\nevent: control\n/);
    await run.succeeded();
  });
});
