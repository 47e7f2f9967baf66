/** The parts of the `large-log` scenario that need no NATS server. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import test, { type TestContext } from 'node:test';
import { requireDiskSpace, scatteredSeqs } from '../../bench/large-log/plan.ts';
import { NatsConnection, NatsParser } from '../../bench/load/nats-connection.ts';

test('too little disk space fails with the amount and the setting to change', () => {
  requireDiskSpace(tmpdir(), 0);
  assert.throws(
    () => requireDiskSpace(tmpdir(), 2 ** 50),
    /not enough disk space: .* needs 262144000\.0 GiB; set BENCH_DIR/,
  );
});

test('random reads visit each hundredth of the log once, never two neighbours in a row', () => {
  const parts = scatteredSeqs(5_000_000).map((seq) => Math.floor((seq - 1) / 50_000));
  assert.deepEqual(
    parts.toSorted((a, b) => a - b),
    Array.from({ length: 100 }, (_, part) => part),
  );
  for (let i = 1; i < parts.length; i += 1) {
    assert.ok(Math.abs((parts[i] as number) - (parts[i - 1] as number)) > 1);
  }
});

test('the NATS parser returns the same messages wherever the input is split', () => {
  const text = 'PING\r\nMSG a 1 4\r\nx\r\ny\r\nHMSG log 1 $JS.ACK 12 14\r\nNATS/1.0\r\n\r\nhi\r\n';
  for (let at = 0; at <= text.length; at += 1) {
    const parser = new NatsParser();
    assert.deepEqual(
      [...parser.push(text.slice(0, at)), ...parser.push(text.slice(at))],
      [
        'PING',
        { subject: 'a', headers: '', payload: 'x\r\ny' },
        { subject: 'log', headers: 'NATS/1.0\r\n\r\n', payload: 'hi' },
      ],
    );
  }
});

/** Connects to a mock server that responds to the first request and closes the connection. */
async function connectTo(t: TestContext, respond: (inbox: string) => string) {
  const server = createServer((socket) => {
    let received = '';
    socket.on('error', () => {});
    socket.on('data', (chunk) => {
      received += chunk;
      const inbox = /PUB \S+ (\S+) /.exec(received)?.[1];
      if (inbox !== undefined && !socket.writableEnded) socket.end(respond(inbox));
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const connection = new NatsConnection((server.address() as AddressInfo).port);
  t.after(() => {
    connection.close();
    server.close();
  });
  return connection;
}

test('a NATS request resolves with the payload of its response', async (t) => {
  const connection = await connectTo(t, (inbox) => `MSG ${inbox} 1 2\r\nok\r\n`);
  assert.equal(await connection.request('log', 'x', 'key'), 'ok');
});

test('a NATS status message rejects the request', async (t) => {
  const connection = await connectTo(
    t,
    (inbox) => `HMSG ${inbox} 1 16 16\r\nNATS/1.0 503\r\n\r\n\r\n`,
  );
  await assert.rejects(connection.request('log', 'x'), /503/);
});

test('a NATS pull succeeds only if all messages arrive', async (t) => {
  const twoMessages = () => 'MSG log 1 $JS.ACK 1\r\nx\r\n'.repeat(2);
  await (await connectTo(t, twoMessages)).pull('next', 2);
  await assert.rejects((await connectTo(t, twoMessages)).pull('next', 3), /closed/);
});
