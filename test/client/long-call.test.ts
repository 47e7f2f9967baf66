/** Programs that append all the time: over one long call, where there is one. */
import assert from 'node:assert/strict';
import { createServer, request } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { FaultyProxy } from '../chaos/proxy.ts';
import { listen } from '../lib/http/listen.ts';
import { messages } from '../support/client.ts';
import { type RunningNode, startCluster } from '../support/local.ts';
import { startMembers } from '../support/members.ts';
import { range } from '../support/range.ts';
import { waitFor } from '../support/wait.ts';
import { clientOf } from './support.ts';

const MESSAGES = range(1, 200).map((n) => `m${n}`);

interface Proxy {
  readonly url: string;
  /** Of the requests that came: their bodies' types. */
  readonly types: string[];
  /** Long calls whose bodies have not ended. */
  open: number;
}

/** A proxy that passes each part of a body on at once, or `holds` it until it has the whole. */
async function proxyOf(t: TestContext, node: RunningNode, holds = false): Promise<Proxy> {
  const server = createServer((req, res) => {
    const { method, url, headers } = req;
    const type = `${headers['content-type']}`;
    proxy.types.push(type);
    if (type === 'application/x-ndjson') proxy.open += 1;
    const passed = request(node.url + url, { method, headers }, (answer) => {
      res.writeHead(answer.statusCode ?? 500, answer.headers);
      res.flushHeaders();
      answer.pipe(res);
    });
    // The node may stop while a call is still being passed on.
    passed.on('error', () => res.destroy());
    const held: Buffer[] = [];
    req.on('data', (chunk: Buffer) => (holds ? held.push(chunk) : passed.write(chunk)));
    req.on('end', () => {
      if (type === 'application/x-ndjson') proxy.open -= 1;
      passed.end(Buffer.concat(held));
    });
  });
  const proxy: Proxy = { url: `http://127.0.0.1:${await listen(t, server)}`, types: [], open: 0 };
  return proxy;
}

describe('a program that appends all the time', () => {
  it('makes one call for most appends, and ends it when it rests', async (t) => {
    const { master } = await startCluster(t);
    const proxy = await proxyOf(t, master);
    const client = clientOf([proxy]);
    const sent: string[] = [];
    // Without a pause, which would be a rest.
    for (let inCall = 0; inCall < 20; ) {
      assert(sent.length < 10_000, 'it makes a request for each append');
      const { length: before } = proxy.types;
      let isSent = false;
      const onSent = () => {
        isSent = true;
      };
      const { seq, w, isDuplicate } = await client.append(`${sent.length}`, { w: 2, onSent });
      assert.deepEqual(
        [seq, w, isDuplicate, isSent],
        [sent.push(`${sent.length}`), 2, false, true],
      );
      inCall = proxy.types.length === before ? inCall + 1 : 0;
    }
    assert.deepEqual(await messages(master), sent);
    await waitFor('the end of the call', () => proxy.open === 0);
  });

  it('goes on by requests where a proxy holds bodies back', async (t) => {
    const { master } = await startCluster(t);
    const proxy = await proxyOf(t, master, true);
    const client = clientOf([proxy]);
    for (const message of MESSAGES) await client.append(message);
    assert.deepEqual(await messages(master), MESSAGES);
    await waitFor('the end of the call', () => proxy.open === 0);
  });

  it('appends each message once, in order, while the call is cut', async (t) => {
    const { master } = await startCluster(t);
    const proxy = await new FaultyProxy(Number(new URL(master.url).port)).listen();
    t.after(() => proxy.close());
    const client = clientOf([{ url: `http://127.0.0.1:${proxy.port}` }]);
    for (const [index, message] of MESSAGES.entries()) {
      const appending = client.append(message);
      if (index % 40 === 39) {
        proxy.disturb('cut');
        proxy.heal();
      }
      await appending;
    }
    assert.deepEqual(await messages(master), MESSAGES);
  });

  it('follows the master when that hands over', async (t) => {
    const members = await startMembers(t);
    const client = clientOf(members.list);
    for (const [index, message] of MESSAGES.entries()) {
      const appending = client.append(message);
      if (index === 100) await client.handOver();
      await appending;
    }
    assert.deepEqual((await client.read({ afterMyWrites: true })).messages, MESSAGES);
  });
});
