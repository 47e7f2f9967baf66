import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { FORWARDED } from '../../../src/lib/api/forward/master-retry.ts';
import { openRaw } from '../../support/http/raw.ts';
import { waitFor } from '../../support/wait.ts';
import { FaultyProxy, type LinkFault, reset, type Strength } from './proxy.ts';

/** Starts a recording echo server and a proxy in front of it. */
async function echo(t: TestContext): Promise<{ proxy: FaultyProxy; seen: () => string }> {
  let seen = '';
  const sockets = new Set<Socket>();
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.add(socket);
    socket.on('error', () => {});
    socket.on('data', (chunk: Buffer) => {
      seen += chunk;
      socket.write(chunk);
    });
    socket.on('end', () => socket.end());
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const proxy = await new FaultyProxy((server.address() as AddressInfo).port).listen();
  t.after(async () => {
    for (const socket of sockets) socket.destroy();
    server.close();
    await proxy.close();
  });
  return { proxy, seen: () => seen };
}

/** Opens a connection, checks that it works, and then injects a fault. */
async function connectWithFault(
  t: TestContext,
  fault: LinkFault,
  strength: Partial<Strength> = {},
) {
  const { proxy, seen } = await echo(t);
  const client = openRaw(t, proxy);
  assert.equal(await client.send('before.').until('before.'), 'before.');
  proxy.inject(fault, strength);
  return { proxy, seen, client };
}

describe('the faulty proxy', () => {
  it('forwards all bytes and the FIN in order without a fault', async (t) => {
    const { proxy, seen } = await echo(t);
    const client = openRaw(t, proxy);
    const text = '0123456789'.repeat(100_000);
    client.socket.end(text);
    assert.deepEqual([await client.closed(), seen()], [text, text]);
  });

  it('delays both directions', async (t) => {
    const { client } = await connectWithFault(t, 'delay', { delayMs: 50 });
    const sentAt = performance.now();
    assert.equal(await client.send('late').until('late'), 'before.late');
    assert(performance.now() - sentAt > 95, 'the round trip is delayed twice');
  });

  for (const fault of ['cut', 'reset'] as const) {
    it(`closes existing and new connections: ${fault}`, async (t) => {
      const { proxy, client } = await connectWithFault(t, fault);
      const another = openRaw(t, proxy);
      await waitFor('both connections to close', () => client.isClosed && another.isClosed);
      assert.equal(client.error, fault === 'reset' ? 'ECONNRESET' : undefined);
    });
  }

  it('closes a half-closed connection instead of resetting it', async (t) => {
    const client = openRaw(t, (await echo(t)).proxy);
    await once(client.socket, 'connect');
    client.socket.end();
    await Promise.resolve();
    reset(client.socket);
    await waitFor('the connection to close', () => client.isClosed);
  });

  it('accepts connections and drops their data: half-open', async (t) => {
    const { proxy, seen, client } = await connectWithFault(t, 'half-open');
    const another = openRaw(t, proxy);
    await once(another.socket, 'connect');
    client.socket.write('lost');
    another.socket.write('lost');
    await waitFor('the second connection', () => proxy.connections === 2);
    proxy.heal();
    await waitFor('both connections to close', () => client.isClosed && another.isClosed);
    assert.equal(seen(), 'before.');
    assert.equal(another.received, '');
  });

  it('forwards one direction only', async (t) => {
    const there = await connectWithFault(t, 'one-way-there');
    there.client.socket.write('heard');
    await waitFor('the data to arrive', () => there.seen() === 'before.heard');
    there.proxy.heal();
    await waitFor('the connection to close', () => there.client.isClosed);
    assert.equal(there.client.received, 'before.', 'the response is dropped');

    const back = await connectWithFault(t, 'one-way-back');
    back.client.socket.write('unheard');
    back.proxy.heal();
    await waitFor('the connection to close', () => back.client.isClosed);
    assert.equal(back.seen(), 'before.');
  });

  it('trickles data without losing any', async (t) => {
    const { client } = await connectWithFault(t, 'drip', { dripBytes: 2 });
    let drops = 0;
    client.socket.on('data', () => {
      drops += 1;
    });
    const text = '0123456789'.repeat(10);
    client.socket.write(text);
    await waitFor('all data', () => client.received === `before.${text}`);
    // Some of the 50 chunks may be coalesced.
    assert(drops > 5, `the data arrived in only ${drops} chunks`);
  });

  it('inserts or substitutes bytes that are invalid UTF-8', async (t) => {
    const { proxy, client } = await connectWithFault(t, 'garbage', { garbageRate: 1 });
    const chunks: Buffer[] = [];
    client.socket.on('data', (chunk: Buffer) => chunks.push(chunk)).write('0123456789');
    await waitFor('garbage', () => Buffer.concat(chunks).includes(0xff));
    assert.throws(() => new TextDecoder('utf-8', { fatal: true }).decode(Buffer.concat(chunks)));
    proxy.heal();
    await waitFor('the connection to close', () => client.isClosed);
  });

  it('closes a connection with a forwarded request instead of corrupting it', async (t) => {
    const { seen, client } = await connectWithFault(t, 'garbage', { garbageRate: 1 });
    client.send(`${FORWARDED}: 1`);
    await waitFor('the connection to close', () => client.isClosed);
    assert.equal(seen(), 'before.');
  });

  it('forwards new connections unchanged after heal', async (t) => {
    const { proxy } = await connectWithFault(t, 'garbage', { garbageRate: 1 });
    proxy.heal();
    assert.equal(await openRaw(t, proxy).send('clean').until('clean'), 'clean');
    assert.equal(proxy.connections, 1);
  });
});
