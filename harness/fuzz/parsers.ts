/**
 * Fuzzes the parsers of bodies, headers, queries and peer replies. A parser must throw only
 * `HttpProblem`, accept exactly the valid inputs, coerce nothing, and return the values that were
 * sent.
 */
import assert from 'node:assert/strict';
import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import * as fc from 'fast-check';
import { HttpProblem } from '../../src/lib/protocol/problems.ts';
import {
  matchesEtag,
  parseIdempotencyKey,
  parsePrefer,
  preferredType,
  requireContentType,
} from '../../src/lib/server/http/headers.ts';
import {
  parsePosition,
  parseQuery,
  timeParameter,
} from '../../src/lib/server/http/inbound/query.ts';
import { parseAck } from '../../src/lib/server/wire/ack.ts';
import { parseAppend, parseW, parseWText } from '../../src/lib/server/wire/append-body.ts';
import { parseEventId } from '../../src/lib/server/wire/event-id.ts';
import { parseFaults } from '../../src/lib/server/wire/faults.ts';
import { parseJson } from '../../src/lib/server/wire/fields.ts';
import { parseHeartbeat } from '../../src/lib/server/wire/heartbeat.ts';
import { textOf } from '../server/support.ts';
import { deepJson, halfValid, json, mutated, number, text } from './arbitraries.ts';
import { type Property, pure } from './property.ts';

const MESSAGE_BYTES_MAX = 30;

/**
 * Returns the result of `work`, or null if it throws a problem with one of these statuses. Any
 * other error fails the test.
 */
export function tryParse<Value>(work: () => Value, ...statuses: number[]): { value: Value } | null {
  try {
    return { value: work() };
  } catch (error) {
    assert(error instanceof HttpProblem, `expected an HttpProblem, got ${error}`);
    assert(statuses.includes(error.status), `status ${error.status}`);
    assert.equal(JSON.parse(error.body('r1')).status, error.status);
    return null;
  }
}

const bytesOf = (value: unknown) => Buffer.from(JSON.stringify(value));

function request(headers: Record<string, string | string[]>): IncomingMessage {
  const req = new IncomingMessage(new Socket());
  for (const [name, value] of Object.entries(headers)) {
    req.headers[name] = [value].flat().join(', ');
    req.headersDistinct[name] = [value].flat();
  }
  return req;
}

const isMessage = (value: unknown) =>
  typeof value === 'string' &&
  value.isWellFormed() &&
  Buffer.byteLength(value) <= MESSAGE_BYTES_MAX;
const isW = (value: unknown) =>
  value === 'all' || value === 'majority' || (Number.isSafeInteger(value) && Number(value) > 0);
const isCount = (value: unknown) => Number.isSafeInteger(value) && Number(value) >= 0;
const isName = (value: unknown) =>
  typeof value === 'string' && value !== '' && value.length <= 255 && value.isWellFormed();

const w = fc.oneof(fc.constantFrom('all', 'majority'), fc.integer({ min: 1, max: 5 }));
const message = fc.string({ unit: 'grapheme', maxLength: 5 });

const append = fc.oneof(
  halfValid({ message, w }),
  halfValid({ messages: fc.array(message, { minLength: 1, maxLength: 4 }), w }),
  json,
);

function checkAppend(body: unknown): void {
  const parsed = tryParse(
    () => parseAppend(JSON.parse(JSON.stringify(body)), MESSAGE_BYTES_MAX),
    400,
    413,
  );
  const sent = JSON.parse(JSON.stringify(body));
  const isObject = typeof sent === 'object' && sent !== null && !Array.isArray(sent);
  const has = (name: string) => isObject && Object.hasOwn(sent, name);
  const list = has('message') ? [sent.message] : has('messages') ? sent.messages : null;
  const isValid =
    Object.keys(sent ?? {}).every((name) => ['message', 'messages', 'w'].includes(name)) &&
    has('message') !== has('messages') &&
    Array.isArray(list) &&
    list.length > 0 &&
    list.every(isMessage) &&
    (!has('w') || isW(sent.w));
  assert.equal(parsed !== null, isValid);
  if (parsed === null) return;
  const { messages, isBatch } = parsed.value;
  assert.deepEqual(JSON.parse(`[${textOf(messages.bytes).slice(0, -1)}]`), list);
  assert.equal(messages.ends.length, list.length);
  assert.equal(isBatch, has('messages'));
  assert.equal(parsed.value.w, has('w') ? sent.w : null);
}

const position = fc.integer({ min: 1, max: 20 });
const replyFields = {
  nodeId: fc.constantFrom('s1', '漢'),
  bootId: fc.constantFrom('B', 'x'.repeat(256)),
  logId: fc.constantFrom('L', null),
  epoch: position,
  length: fc.oneof(position, number),
};

function checkReplies(line: Buffer): void {
  const ack = parseAck(line);
  const heartbeat = parseHeartbeat(line);
  if (ack === null && heartbeat === null) return;
  const sent = JSON.parse(new TextDecoder().decode(line));
  for (const reply of [ack, heartbeat]) {
    if (reply === null) continue;
    const { bootId, logId, epoch, length } = reply;
    const sentValues = [sent.bootId, sent.logId, sent.epoch, sent.length];
    assert.deepEqual([bootId, logId, epoch, length], sentValues);
    assert(isName(bootId) && isCount(epoch) && isCount(length));
    assert(isName(logId) || (logId === null && reply === heartbeat));
  }
}

const headerText = fc.oneof(
  fc.string({ maxLength: 30 }),
  fc.string({
    unit: fc.constantFrom('"', '\\', ',', ';', '=', 'q', '0', '1', ' ', 'wait', '*', '/'),
    maxLength: 30,
  }),
  mutated(fc.constantFrom('3-otherLog.2.other.2.1.owner', '17')).map((bytes) =>
    bytes.toString('latin1'),
  ),
  mutated(
    fc.constantFrom('wait=5', 'respond-async, wait="7"; x="a,b"', 'application/json;q=0.5, */*'),
  ).map((bytes) => bytes.toString('latin1')),
);

function checkHeaders(header: string): void {
  const preference = tryParse(() => parsePrefer(header), 400)?.value ?? null;
  if (preference !== null) {
    assert(Number.isSafeInteger(preference.waitMs) && preference.waitMs >= 0);
    assert.deepEqual(parsePrefer(preference.applied), preference);
  }
  const start = tryParse(() => parseEventId(header), 400)?.value;
  if (typeof start === 'object') assert(start.firstSeq >= 1 && start.firstSeq <= start.seq);
  else if (start !== undefined) assert(Number.isSafeInteger(start) && start >= 1);
  const types = ['application/json', 'text/event-stream', null];
  assert(types.includes(preferredType(header, ['application/json', 'text/event-stream'])));
  assert.equal(typeof matchesEtag(header, '"L.1.1-2"'), 'boolean');
  tryParse(() => requireContentType(request({ 'content-type': header }), 'application/json'), 415);
  const read = (value: string) => parseIdempotencyKey(request({ 'idempotency-key': value }));
  const key = tryParse(() => read(header), 400)?.value;
  if (key === undefined) return;
  assert.match(key ?? '', /^[\x20-\x7e]{1,255}$/);
  const quoted = `"${key?.replace(/["\\]/g, '\\$&')}"`;
  if (quoted.length <= 255) assert.equal(read(quoted), key);
}

const query = fc.oneof(
  fc.webQueryParameters(),
  fc
    .array(fc.tuple(fc.constantFrom('from', 'limit', 'w', 'from%00', ''), text))
    .map((pairs) =>
      pairs.map(([name, value]) => `${name}=${encodeURIComponent(value.toWellFormed())}`).join('&'),
    ),
  text,
);

const time = fc
  .array(
    fc.oneof(
      fc.constantFrom('today', 'yesterday', '2026-12-24', '2026-02-30', '23:59:60', '9:05', ' ago'),
      fc.constantFrom('T', ' ', 'Z', '+', '-', '@', 'h', 'm', 'w', '99:99', '+05:30', '-99:99'),
      fc.nat().map(String),
    ),
    { maxLength: 4 },
  )
  .map((parts) => parts.join(''));

function checkTime(text: string): void {
  const read = tryParse(() => timeParameter(new Map([['since', text]]), 'since'), 400);
  if (read !== null) assert(Number.isFinite(read.value), text);
}

function checkQuery(query: string): void {
  const values = tryParse(() => parseQuery(query, ['from', 'limit']), 400)?.value;
  if (values !== undefined) {
    assert.deepEqual([...new URLSearchParams(query)], [...values]);
    assert([...values.keys()].every((name) => name === 'from' || name === 'limit'));
  }
  const at = parsePosition(query);
  if (at !== null) assert.equal(String(at), query);
  const parsed = tryParse(() => parseWText(query), 400)?.value;
  if (typeof parsed === 'number') assert.match(query, /^[0-9]{1,15}$/);
}

const SHARE = 0.57;
export const parserProperties: readonly Property[] = [
  pure(
    'JSON documents',
    SHARE * 0.2,
    fc.oneof(
      mutated(json.map((value) => JSON.stringify(value))),
      deepJson.map((text) => Buffer.from(text)),
      fc.uint8Array().map((bytes) => Buffer.from(bytes)),
    ),
    (bytes) => {
      const parsed = tryParse(() => parseJson(bytes), 400);
      if (parsed === null) return;
      const text = new TextDecoder('utf-8', { fatal: true }).decode(bytes);
      // Compare as strings, because deepEqual cannot handle deeply nested values.
      assert.equal(JSON.stringify(parsed.value), JSON.stringify(JSON.parse(text)));
    },
  ),
  pure('append bodies', SHARE * 0.4, append, checkAppend),
  pure(
    'acks and heartbeats',
    SHARE * 0.1,
    fc.oneof(
      halfValid(replyFields).map(bytesOf),
      mutated(halfValid(replyFields).map((value) => JSON.stringify(value))),
    ),
    checkReplies,
  ),
  pure(
    'write concerns and faults',
    SHARE * 0.1,
    fc.oneof(
      json,
      halfValid({
        delayMs: number,
        errorRate: number,
        errorAfterApplyRate: fc.constantFrom(0, 1, 0.5),
      }),
    ),
    (value) => {
      const sent = JSON.parse(JSON.stringify(value));
      assert.equal(tryParse(() => parseW(sent), 400)?.value, isW(sent) ? sent : undefined);
      const faults = tryParse(() => parseFaults(sent), 400)?.value;
      if (faults !== undefined) assert.deepEqual(faults, sent);
    },
  ),
  pure('headers', SHARE * 0.1, headerText, checkHeaders),
  pure('queries', SHARE * 0.05, query, checkQuery),
  pure('times', SHARE * 0.05, time, checkTime),
];
