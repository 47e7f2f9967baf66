/** Response framing: complete, split at every offset, after another response, and errors. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { NatsProtocol } from '../../bench/load/nats.ts';
import { HttpProtocol, type Protocol } from '../../bench/load/protocol.ts';
import { createProtocol } from '../../bench/load/protocols.ts';
import { RedisProtocol, redisCommand } from '../../bench/load/redis.ts';

const http = new HttpProtocol('');

const RESPONSES: [name: string, protocol: Protocol, response: string][] = [
  ['http', http, 'HTTP/1.1 201 Created\r\nContent-Length: 12\r\nX: y\r\n\r\n{"seq":1234}'],
  [
    'http, lower-case content-length as the last header',
    http,
    'HTTP/1.1 200 OK\r\nX: y\r\ncontent-length: 2\r\n\r\n{}',
  ],
  ['redis, a bulk string and an integer', new RedisProtocol('', 2), '$5\r\n1-\r\n2\r\n:2\r\n'],
  ['redis, a status', new RedisProtocol('', 1), '+OK\r\n'],
  [
    'nats, after INFO and PING',
    new NatsProtocol('log', 'x'),
    'INFO {"a":1}\r\nPING\r\nMSG _INBOX.1 1 22\r\n{"stream":"l","seq":1}\r\n',
  ],
];

for (const [name, protocol, response] of RESPONSES) {
  test(`finds the end of a response: ${name}`, () => {
    const bytes = Buffer.from(response);
    assert.equal(protocol.responseEnd(bytes, 0, bytes.length), bytes.length);
    for (let end = 0; end < bytes.length; end += 1) {
      assert.equal(protocol.responseEnd(bytes, 0, end), -1, `${end} bytes of a larger buffer`);
      assert.equal(protocol.responseEnd(bytes.subarray(0, end), 0, end), -1, `${end} bytes`);
    }
    const second = Buffer.concat([bytes, bytes, Buffer.from('more')]);
    const start = bytes.length;
    assert.equal(
      protocol.responseEnd(second, start, second.length),
      2 * start,
      'the second of two',
    );
  });
}

const FAILURES: [response: string, protocol: Protocol, reason: RegExp][] = [
  ['HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n', http, /503/],
  ['HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n', http, /no Content-Length/],
  ['$3\r\n1-1\r\n-ERR no\r\n', new RedisProtocol('', 2), /-ERR no/],
  ['$-1\r\n', new RedisProtocol('', 1), /null reply/],
  ["INFO {}\r\n-ERR 'Maximum Payload Violation'\r\n", new NatsProtocol('log', 'x'), /Payload/],
  ['MSG _INBOX.1 1 21\r\n{"error":{"code":503}}\r\n', new NatsProtocol('log', 'x'), /503/],
];

for (const [response, protocol, reason] of FAILURES) {
  test(`throws on an error response: ${JSON.stringify(response)}`, () => {
    const bytes = Buffer.from(response);
    assert.throws(() => protocol.responseEnd(bytes, 0, bytes.length), reason);
  });
}

test('skips a PING or an INFO that NATS sends right after a response', () => {
  for (const lines of ['PING\r\n', 'INFO {"a":1}\r\nPING\r\n']) {
    const bytes = Buffer.from(`MSG _INBOX.1 1 9\r\n{"seq":1}\r\n${lines}`);
    assert.equal(new NatsProtocol('log', 'x').responseEnd(bytes, 0, bytes.length), bytes.length);
  }
});

test('encodes requests in the wire format of each protocol', () => {
  const text = (protocol: Protocol) => Buffer.from(protocol.request).toString();
  assert.equal(redisCommand('SET', 'ö', ''), '*3\r\n$3\r\nSET\r\n$2\r\nö\r\n$0\r\n\r\n');
  assert.equal(text(createProtocol({ protocol: 'http', text: 'GET / ö' })), 'GET / ö');
  assert.equal(
    text(createProtocol({ protocol: 'redis', text: 'PING\r\n', replies: 1 })),
    'PING\r\n',
  );
  const nats = createProtocol({ protocol: 'nats', subject: 'log', text: 'ö' });
  assert.match(text(nats), /^PUB log _INBOX\.bench\.\S+ 2\r\nö\r\n$/);
  const [, inbox] = /SUB (\S+) 1/.exec(Buffer.from(nats.greeting).toString()) ?? [];
  assert.ok(
    inbox !== undefined && text(nats).includes(` ${inbox} `),
    'subscribes to its reply subject',
  );
});
