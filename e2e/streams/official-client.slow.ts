/**
 * What docs/build/streams.md states about the protocol's client and about `EventSource`, and the
 * page's program, against a real gateway.
 */
import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { it, type TestContext } from 'node:test';
import { BackoffDefaults, DurableStream } from '@durable-streams/client';
import { textOf } from '../../harness/manual/pages.ts';
import { type GatewayRun, senderTo, startGateway } from '../../harness/streams/gateway.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { LOSSES, startLossyProxy } from './official-proxy.ts';

const JSON_TYPE = { 'content-type': 'application/json' };
const PAGE_STREAM = 'http://127.0.0.1:8090/chats/1';

let streamCount = 0;

function generatePath(): string {
  streamCount += 1;
  return `/chats/${streamCount}`;
}

async function start(t: TestContext, args: readonly string[]): Promise<GatewayRun> {
  const { master } = await startCluster(t, { count: 1 });
  return startGateway(t, [master], args);
}

async function readMessages({ url }: GatewayRun, path: string): Promise<unknown> {
  return (await fetch(url + path)).json();
}

function runModule(t: TestContext, source: string, flags: readonly string[] = []): CommandRun {
  return new CommandRun(t, [process.execPath, ...flags, '--input-type=module', '-e', source], {});
}

/** Runs the page's program with this URL in place of its stream. */
function runPageProgram(t: TestContext, url: string): CommandRun {
  const blocks = textOf('docs/build/streams.md').matchAll(/^```js\n([\s\S]*?)^```/gm);
  const program = [...blocks].find(([block]) => block.includes('@durable-streams/client'))?.[1];
  assert(program !== undefined, 'the page has no program for the client');
  assert(program.includes(PAGE_STREAM), 'the program uses another stream');
  return runModule(t, program.replaceAll(PAGE_STREAM, url));
}

it("the manual's program", async (suite) => {
  const gateway = await start(suite, ['--max-stream-bytes', '2048']);
  const send = senderTo(gateway);

  for (const [loss, lose] of Object.entries(LOSSES)) {
    await suite.test(`stores its message once and exits with 0 after ${loss}`, async (t) => {
      const path = generatePath();
      const proxy = await startLossyProxy(t, gateway, lose);

      await runPageProgram(t, proxy.url + path).succeeded();

      assert.deepEqual(await readMessages(gateway, path), [{ name: 'Bot', text: 'Hello, Anna' }]);
      assert.equal(proxy.producerIds.length, 2);
    });
  }

  await suite.test('prints the 413 and exits with 1 if the stream is full', async (t) => {
    const path = generatePath();
    await send('PUT', path, null, JSON_TYPE);
    const filler = JSON.stringify('x'.repeat(20));
    const append = async () => (await send('POST', path, filler, JSON_TYPE)).summary;
    while ((await append()) === '204');
    const before = await readMessages(gateway, path);

    const { code, errors } = await runPageProgram(t, gateway.url + path).ended;

    assert.match(errors, /413.*stream-full/);
    assert.deepEqual(await readMessages(gateway, path), before);
    assert.equal(code, 1);
  });

  await suite.test(
    'prints the 409 and exits with 1 if the stream is closed before its append',
    async (t) => {
      const path = generatePath();
      const closeAfterCreation = (res: ServerResponse) => {
        if (res.req.method !== 'PUT') return true;
        const closing = send('POST', path, null, { 'stream-closed': 'true' });
        void closing.then(() => res.writeHead(201, JSON_TYPE).end());
        return false;
      };
      const proxy = await startProxy(t, gateway, { shouldRelay: closeAfterCreation });

      const { code, errors } = await runPageProgram(t, proxy.url + path).ended;

      assert.match(errors, /409.*closed/);
      assert.deepEqual(await readMessages(gateway, path), []);
      assert.equal(code, 1);
    },
  );
});

it('other clients', async (suite) => {
  const gateway = await start(suite, ['--max-bytes', '20000']);
  const send = senderTo(gateway);

  for (const [loss, lose] of Object.entries(LOSSES)) {
    await suite.test(`DurableStream.append stores a message twice after ${loss}`, async (t) => {
      const path = generatePath();
      const proxy = await startLossyProxy(t, gateway, lose);
      const options = { url: proxy.url + path, contentType: 'application/json', signal: t.signal };
      const chat = await DurableStream.create(options);

      await chat.append('"hello"');

      assert.deepEqual(await readMessages(gateway, path), ['hello', 'hello']);
      assert.deepEqual(proxy.producerIds, [undefined, undefined]);
    });
  }

  await suite.test('DurableStream.append retries a 507 until there is room', async (t) => {
    const path = generatePath();
    const statuses: number[] = [];
    const recordingFetch: typeof fetch = async (input, init) => {
      const response = await fetch(input, init);
      if (init?.method === 'POST') statuses.push(response.status);
      return response;
    };
    const options = { url: gateway.url + path, contentType: 'application/json', signal: t.signal };
    await DurableStream.create(options);
    const chat = new DurableStream({ ...options, fetch: recordingFetch });
    assert.equal((await send('PUT', '/old', 'x'.repeat(10_000))).summary, '201');
    const message = 'y'.repeat(10_000);

    const appending = chat.append(JSON.stringify(message));
    await Promise.race([appending, waitFor('three attempts', () => statuses.length >= 3)]);
    await send('DELETE', '/old');
    await appending;

    assert.match(statuses.join(), /^(507,){3,}204$/);
    assert.deepEqual(await readMessages(gateway, path), [message]);
    assert.equal(BackoffDefaults.maxRetries, Number.POSITIVE_INFINITY);
  });

  await suite.test(
    'a plain EventSource repeats the stream from its offset when it reconnects',
    async (t) => {
      const path = generatePath();
      const { headers } = await send('PUT', path, '"before the offset"', JSON_TYPE);
      await send('POST', path, '"one"', JSON_TYPE);
      const proxy = await startProxy(t, gateway);
      const url = `${proxy.url}${path}?live=sse&offset=${headers.get('stream-next-offset')}`;
      // The timer keeps the process alive while the EventSource waits to reconnect.
      const program = `
      new EventSource('${url}').addEventListener('data', ({ data }) => {
        for (const message of JSON.parse(data)) console.log(message);
      });
      setInterval(() => {}, 1000);`;
      const reader = runModule(t, program, ['--experimental-eventsource']);
      await waitFor('the first message', () => reader.output.includes('one\n'));

      proxy.server.closeAllConnections();
      await send('POST', path, '"two"', JSON_TYPE);
      await waitFor('the second message', () => reader.output.includes('two\n'));

      assert.equal(reader.output, 'one\none\ntwo\n');
    },
  );
});
