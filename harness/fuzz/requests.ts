/**
 * Sends generated requests to real nodes. The reference model predicts the allowed statuses, and a
 * rejected request must append nothing.
 */
import assert from 'node:assert/strict';
import http, { type IncomingHttpHeaders } from 'node:http';
import * as fc from 'fast-check';
import { health, request, setFaults } from '../support/http/client.ts';
import { EventReader, type ServerEvent } from '../support/http/events.ts';
import { FAST, type NodeProcess, processes } from '../support/nodes/processes.ts';
import { waitFor } from '../support/wait.ts';
import { deepJson, halfValid, json, mostly, text, weighted } from './arbitraries.ts';
import { exchange, type Received } from './exchange.ts';
import { onProcesses, type Property } from './property.ts';
import {
  ACCEPTS,
  DUPLICATE_FIELD_BODY,
  EVENTS,
  expectedStatuses,
  FOREIGN_ID,
  type Input,
  MASTER_PATHS,
  MESSAGE_BYTES_MAX,
  NODES,
  SECONDARY_PATHS,
  TYPES,
  tailStart,
  typeOf,
} from './reference-model.ts';

const NO_FAULTS = { delayMs: 0, errorRate: 0, errorAfterApplyRate: 0 };

const position = fc.oneof(
  fc.integer({ min: 1, max: 5 }).map(String),
  fc.constantFrom('0', '-1', '1.5', '01', '9007199254740993', '%31', 'x', ''),
);
const parameterText = text.map((value) => encodeURIComponent(value.toWellFormed()));
const message = fc.string({ unit: 'grapheme', maxLength: 10 });
const w = fc.oneof(fc.constantFrom('all', 'majority'), fc.integer({ min: -1, max: NODES + 1 }));
const appendBody = weighted<unknown>(
  [5, halfValid({ message, w })],
  [3, halfValid({ messages: fc.array(message, { maxLength: 4 }), w })],
  [1, json],
  [1, fc.constant({ message: 'x'.repeat(MESSAGE_BYTES_MAX + 1) })],
);
const faultsBody = halfValid({
  delayMs: fc.nat(9),
  errorRate: fc.constant(0),
  errorAfterApplyRate: fc.constant(0),
});
const body = weighted<string | Uint8Array>(
  [8, appendBody.map((value) => JSON.stringify(value))],
  [2, faultsBody.map((value) => JSON.stringify(value))],
  [1, deepJson],
  [1, fc.constantFrom('', '{', 'hello', '\ufeff{"message":"bom"}', DUPLICATE_FIELD_BODY)],
  [1, fc.uint8Array({ maxLength: 20 })],
);

/** A header value: usually the first value, sometimes one of the others. Null omits the header. */
const header = (...values: [usual: string | null, ...others: (string | null)[]]) =>
  mostly(6, ...values);

const headers = fc.record({
  'content-type': header(
    'application/json',
    null,
    'text/plain',
    'application/json; charset=utf-8',
    'application/json;charset=latin1',
    'application/x-ndjson',
    '',
  ),
  'content-encoding': header(null, 'gzip', 'identity'),
  accept: mostly(2, null, ...Object.keys(ACCEPTS)),
  prefer: header(
    null,
    'wait=0',
    'respond-async',
    'wait=1',
    'wait=x',
    'return=minimal, wait="0"',
    'wait=10ms',
  ),
  'idempotency-key': header(null, 'k1', '"k1"', 'k2', '""', 'k\xe9', '"a', 'x'.repeat(256)),
  'if-none-match': header(null, '*', '"x"', 'W/"'),
  authorization: header(null, 'Bearer x', 'Basic \xff'),
  'last-event-id': weighted(
    [2, header(null, '0', '3', ' 2 ', '', '-1', 'x', '9007199254740991', '1e3')],
    [1, header(FOREIGN_ID, `${FOREIGN_ID}1`, FOREIGN_ID.replace('.1.0', '.4.0'))],
  ),
  'x-request-id': header(null, 'mine-1', 'two words', '', 'x'.repeat(129), '"\\{}'),
  traceparent: header(
    null,
    `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`,
    `00-${'0'.repeat(32)}-${'b'.repeat(16)}-01`,
    `ff-${'a'.repeat(32)}-${'b'.repeat(16)}-00`,
    `cc-${'a'.repeat(32)}-${'b'.repeat(16)}-01-more`,
    '00-\xff',
    '',
  ),
  'x-noise': header(null, 'x'.repeat(3000), ''),
});

/** Bounds the wait of a `minSeq` read, which leaves time for more cases. */
function shortWait(query: Input['query'], prefer: string | null): { prefer?: string } {
  const isBounded = /wait="?\d|respond-async/.test(prefer ?? '');
  return isBounded || !query.some(([name]) => name === 'minSeq') ? {} : { prefer: 'wait=0' };
}

const parameterPair = weighted<[name: string, value: string]>(
  [
    5,
    fc.tuple(
      fc.constantFrom('from', 'limit', 'minSeq', 'minSeq', 'w', 'x', ''),
      fc.oneof(position, parameterText),
    ),
  ],
  [
    1,
    fc.tuple(
      fc.constant('readConcern'),
      fc.constantFrom('local', 'local', 'loc%61l', 'Local', 'linearisable', ''),
    ),
  ],
);
const UNUSUAL_PATHS = ['/', '/message', '/messages/', '/messages/1/2', '//', '/replicate2', '/%00'];
const RARE_METHODS = 'HEAD PUT DELETE PATCH OPTIONS TRACE PROPFIND SOURCE'.split(' ');

const input = (paths: readonly string[]): fc.Arbitrary<Input> =>
  fc
    .record({
      route: weighted([9, fc.constantFrom(...paths)], [1, fc.constantFrom(...UNUSUAL_PATHS)]),
      method: weighted(
        [3, fc.constantFrom('GET', 'POST', 'POST')],
        [1, fc.constantFrom(...RARE_METHODS)],
      ),
      parameter: fc.oneof(position, parameterText, fc.constantFrom('s1', '%731', 's2')),
      query: weighted<[string, string][]>(
        [3, fc.constant([])],
        [1, fc.array(parameterPair, { maxLength: 3 })],
      ),
      headers,
      body,
    })
    .map(({ route, method, parameter, query, headers, body }) => {
      const sent = { ...headers, ...shortWait(query, headers.prefer) };
      const given = Object.entries(sent).filter(
        (pair): pair is [string, string] => pair[1] !== null,
      );
      const search = query.map(([name, value]) => `${name}=${value}`).join('&');
      return {
        ...{ route, parameter, method, query },
        path: route.replace('{}', parameter) + (query.length === 0 ? '' : `?${search}`),
        headers: Object.fromEntries(given),
        body: method === 'HEAD' || method === 'TRACE' ? null : body,
      };
    });

/** The number of newly appended messages that a response reports. */
export function appendedBy({ status, body }: Received): number {
  if (status !== 201 && status !== 202) return 0;
  const receipt = JSON.parse(body);
  return receipt.duplicate === true || receipt.message !== undefined ? 0 : (receipt.count ?? 1);
}

/**
 * Stops the nodes after a run, and checks that they were alive, logged no internal error and exit
 * with code 0.
 */
export async function stopAndCheck(...nodes: NodeProcess[]): Promise<void> {
  for (const node of nodes) assert.equal((await request(`${node.url}/livez`)).status, 200);
  for (const node of nodes) assert.equal(await node.stop(), 0);
  for (const node of nodes) {
    assert.deepEqual([...node.events('defect'), ...node.events('handler-failed')], []);
    assert.equal(node.stderr, '');
  }
}

/** Reads only the head and, if one is due, the first event of an endless event stream. */
async function peekEventStream(node: NodeProcess, input: Input, start: number, hasEvent: boolean) {
  const reader = new EventReader(node.url + input.path, input.headers);
  try {
    if (hasEvent) checkFirstEvent(input, (await reader.until(1)).events[0] as ServerEvent, start);
    else await waitFor(`a response to ${input.path}`, () => reader.status > 0);
    return { status: reader.status, headers: reader.headers as IncomingHttpHeaders, body: '' };
  } finally {
    reader.close();
  }
}

function checkFirstEvent({ route, headers }: Input, event: ServerEvent, start: number): void {
  if (route === '/health') return;
  const { seq, from, reason } = JSON.parse(event.data);
  const actual = [Number.parseInt(event.id, 10), event.type, seq ?? from, reason];
  const isForeign = headers['last-event-id'] === FOREIGN_ID;
  assert.deepEqual(
    actual,
    isForeign ? [0, 'reset', 1, 'other-log'] : [start, 'message', start, undefined],
  );
}

/** Checks `Vary`, `Content-Type` and `X-Request-Id`. */
function checkHeaders(input: Input, { status, headers, body }: Received): void {
  const isNegotiated = status !== 404 && status !== 405;
  const types = TYPES[`${input.method === 'HEAD' ? 'GET' : input.method} ${input.route}`] ?? [];
  if (isNegotiated) assert.equal(headers.vary, types.length > 1 ? 'Accept' : undefined);
  if (status < 300 && types.length > 0) {
    assert.equal(headers['content-type']?.split(';')[0], typeOf(input));
  }
  if (status < 400) return;
  const sentId = input.headers['x-request-id'] ?? '';
  const id = headers['x-request-id'] as string;
  if (/^[\x21-\x7e]{1,128}$/.test(sentId)) assert.equal(id, sentId);
  else assert.match(id, /^[0-9a-f]{8}-[0-9a-z]+$/);
  if (input.method !== 'HEAD') assert.equal(JSON.parse(body).requestId, id);
}

function checker(node: NodeProcess, isMaster: boolean, faultyNode: NodeProcess) {
  const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
  let length = 0;
  return async (input: Input) => {
    const allowed = expectedStatuses(input, isMaster, length);
    const { method, route } = input;
    const isStream = method === 'GET' && allowed.includes(200) && typeOf(input) === EVENTS;
    const start = tailStart(input) ?? 0;
    const hasEvent = route === '/health' || start <= length;
    const response = await (isStream
      ? peekEventStream(node, input, start, hasEvent)
      : exchange(agent, node.port, input));
    assert(
      allowed.includes(response.status),
      `got ${response.status}, expected one of ${allowed}: ${response.body}`,
    );
    checkHeaders(input, response);
    if (method === 'POST') length += appendedBy(response);
    // Clear the faults that this request has set, or they would block later requests.
    if (method === 'PUT' && response.status === 200) await setFaults(faultyNode, NO_FAULTS);
    assert.equal((await health(node)).length, length, 'a rejected request must append nothing');
  };
}

export const requestProperties: readonly Property[] = [
  onProcesses('requests to a master', 0.08, input(MASTER_PATHS), async () => {
    const s1 = await processes.startSecondary(null, { NODE_ID: 's1', FAULT_INJECTION: true });
    const limits = { MAX_MESSAGE_BYTES: MESSAGE_BYTES_MAX, DEFAULT_W: 1, FAULT_INJECTION: true };
    const master = await processes.startMaster(null, [s1.port], { ...FAST, ...limits });
    await waitFor('the cluster to be ok', async () => (await health(master)).status === 'ok');
    return { check: checker(master, true, s1), stop: () => stopAndCheck(master, s1) };
  }),
  onProcesses('requests to a secondary', 0.03, input(SECONDARY_PATHS), async () => {
    const node = await processes.startSecondary(null, { FAULT_INJECTION: true });
    return { check: checker(node, false, node), stop: () => stopAndCheck(node) };
  }),
];
