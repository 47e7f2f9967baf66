/** Fuzzes raw HTTP: valid requests with bytes replaced, deleted, duplicated or inserted. */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import * as fc from 'fast-check';
import { checkValue } from '../openapi/responses.ts';
import { health } from '../support/http/client.ts';
import { rawAppend } from '../support/http/raw.ts';
import { type NodeProcess, processes } from '../support/nodes/processes.ts';
import { DEADLINE_MS } from '../support/wait.ts';
import { mutated } from './arbitraries.ts';
import type { Received } from './exchange.ts';
import { onProcesses, type Property } from './property.ts';
import { appendedBy, stopAndCheck } from './requests.ts';

const chunked = (path: string, type: string, pieces: readonly string[]) =>
  `POST ${path} HTTP/1.1\r\nHost: x\r\nContent-Type: ${type}\r\nTransfer-Encoding: chunked\r\n\r\n` +
  [...pieces, ''].map((piece) => `${piece.length.toString(16)}\r\n${piece}\r\n`).join('');

const get = (path: string) => `GET ${path} HTTP/1.1\r\nHost: x\r\nAccept: application/json\r\n\r\n`;
const frame = '{"logId":"L","epoch":1,"from":1,"messages":["a","b"],"keys":{"1":"k"}}\n';

const MASTER_REQUESTS = [
  rawAppend({ message: 'a', w: 1 }),
  rawAppend({ messages: ['a', 'b'] }) + get('/messages?from=1&limit=2'),
  chunked('/messages', 'application/json', ['{"mess', 'age":"a"', '}']),
  get('/health') + get('/messages/1?w=1'),
];
const SECONDARY_REQUESTS = [
  chunked('/replicate', 'application/x-ndjson', [frame.slice(0, 20), frame.slice(20)]),
  chunked('/replicate', 'application/x-ndjson', [frame, frame, '{"logId":']),
  get('/heartbeat') + get('/messages'),
];

/** Sends the bytes, half-closes the connection, and returns everything received. */
function sendRaw(port: number, bytes: Buffer): Promise<string> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    const socket = connect({ port, host: '127.0.0.1', timeout: DEADLINE_MS });
    socket.on('timeout', () =>
      reject(new Error('the node neither responded nor closed the connection')),
    );
    socket.on('data', (chunk: Buffer) => chunks.push(chunk));
    socket.on('error', () => {});
    socket.on('close', () => resolve(Buffer.concat(chunks).toString('latin1')));
    socket.end(bytes);
  });
}

/** Splits the received bytes into responses. The last response may be truncated. */
function parseResponses(received: string): Received[] {
  const responses: Received[] = [];
  let rest = received.replaceAll('HTTP/1.1 100 Continue\r\n\r\n', '');
  while (rest !== '') {
    const head = /^HTTP\/1\.1 (\d{3}) [^\r]*\r\n((?:[^\r\n]+\r\n)*)\r\n/.exec(rest);
    assert(head !== null, `not an HTTP response: ${rest.slice(0, 200)}`);
    const lines = (head[2] as string).trimEnd().split('\r\n');
    const headers = Object.fromEntries(
      lines.map((line) => [
        line.slice(0, line.indexOf(':')).toLowerCase(),
        line.slice(line.indexOf(':') + 2),
      ]),
    );
    rest = rest.slice(head[0].length);
    const length = headers['content-length'];
    const body = length === undefined ? rest : rest.slice(0, Number(length));
    rest = length === undefined ? '' : rest.slice(Number(length));
    responses.push({ status: Number(head[1]), headers, body });
  }
  return responses;
}

/** The statuses that a malformed request may get. 500 is never acceptable. */
const STATUSES = [
  [200, 201, 202, 204, 304],
  [400, 401, 404, 405, 406, 408, 409, 413, 415, 417, 422, 431],
  [503, 507],
].flat();

/**
 * Checks only the rules common to all responses. The mutated request is unknown, so the response
 * cannot be matched to an operation in openapi.yaml.
 */
function checkAnyResponse({ status, headers, body }: Received): void {
  assert(STATUSES.includes(status), `status ${status}: ${body}`);
  if (status === 503) assert(headers['retry-after'] !== undefined);
  if (status === 405) assert(headers.allow !== undefined);
  if (status < 400) return;
  assert.equal(headers['content-type'], 'application/problem+json');
  assert(!/ {4}at |file:\/\/|node:internal/.test(body), body);
  const problem = JSON.parse(body);
  checkValue('#/components/schemas/Problem', problem, 'a problem');
  assert.equal(problem.status, status);
}

function checker(node: NodeProcess, isMaster: boolean) {
  let length = 0;
  return async (bytes: Buffer) => {
    const responses = parseResponses(await sendRaw(node.port, bytes));
    const isHead = bytes.includes('HEAD');
    for (const response of responses) if (!isHead) checkAnyResponse(response);
    const now = (await health(node)).length;
    if (isMaster && !isHead) {
      const receipts = responses.reduce((sum, response) => sum + appendedBy(response), 0);
      assert.equal(
        now,
        length + receipts,
        'the log must grow by exactly the acknowledged messages',
      );
    }
    length = now;
  };
}

export const byteProperties: readonly Property[] = [
  onProcesses(
    'raw requests to a master',
    0.06,
    mutated(fc.constantFrom(...MASTER_REQUESTS)),
    async () => {
      const master = await processes.startMaster(null, []);
      return { check: checker(master, true), stop: () => stopAndCheck(master) };
    },
  ),
  onProcesses(
    'raw requests to a secondary',
    0.03,
    mutated(fc.constantFrom(...SECONDARY_REQUESTS)),
    async () => {
      const node = await processes.startSecondary(null);
      return { check: checker(node, false), stop: () => stopAndCheck(node) };
    },
  ),
];
