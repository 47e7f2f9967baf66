/**
 * Sends generated lines to `POST /reads`. A result equals the response to the same `GET`, and no
 * line crashes a node.
 */
import assert from 'node:assert/strict';
import http from 'node:http';
import * as fc from 'fast-check';
import { ReplicatedLogClient } from '../../src/client.ts';
import { DECLINED_STATUS, READ_RESULT_BYTES_MAX } from '../../src/lib/protocol/reads/read-lines.ts';
import { type NodeProcess, processes } from '../support/nodes/processes.ts';
import { fillForReads } from '../support/read-kinds.ts';
import { waitFor } from '../support/wait.ts';
import { deepJson, halfValid, json, mostly, mutated, text, weighted } from './arbitraries.ts';
import { exchange, type Received } from './exchange.ts';
import { onProcesses, type Property } from './property.ts';
import { stopAndCheck } from './requests.ts';

const JSON_TYPE = 'application/json';
const NDJSON = 'application/x-ndjson';
/** The headers that describe the connection or one request, not the result. */
const OWN_HEADERS =
  /^(date|connection|content-length|keep-alive|transfer-encoding|vary|x-request-id|node-time)$/;

interface Line {
  readonly path: string;
  readonly accept: string;
  readonly prefer: string;
}

interface Result {
  readonly at: number;
  readonly status: number;
  readonly headers?: readonly unknown[];
  readonly body: { readonly text?: string };
}

const encodedText = text.map((value) => encodeURIComponent(value.toWellFormed()));
const seq = fc.constantFrom('1', '3', '4', '5', '900', '1005', '1006', '9999');
const oddNumber = fc.constantFrom('0', '-1', '1.5', '01', '9007199254740993', '%31', '%', '');
const time = fc.constantFrom('2000-01-01T00:00:00Z', '2100-01-01T00:00:00Z', '2000');
const VALUES = {
  from: seq,
  limit: seq,
  last: seq,
  before: seq,
  minSeq: seq,
  since: time,
  until: time,
  tags: fc.constantFrom('small', 'many', 'large', 'none', 'small,many'),
  readConcern: fc.constantFrom('local', 'majority', 'linearizable'),
  unknown: seq,
};
const parameter = fc.oneof(
  ...Object.entries(VALUES).map(([name, value]) =>
    weighted([10, value], [1, oddNumber], [1, encodedText]).map((each) => `${name}=${each}`),
  ),
);
const withQuery = (path: string, query: string[]) =>
  query.length === 0 ? path : `${path}?${query.join('&')}`;
/** Every line has a wait of 0, which leaves time for more cases. */
const prefer = fc.constantFrom('wait=0', 'return=minimal, wait="0"');

const pageLine = fc.record({
  path: fc.array(parameter, { maxLength: 3 }).map((query) => withQuery('/messages', query)),
  accept: fc.constantFrom(JSON_TYPE, NDJSON),
  prefer,
});
const entryLine = fc.record({
  path: fc
    .tuple(mostly(1, '3', '0', '1', '01', '1005', '9999'), fc.array(parameter, { maxLength: 1 }))
    .map(([entry, query]) => withQuery(`/messages/${entry}`, query)),
  accept: fc.constant(JSON_TYPE),
  prefer,
});
const line = weighted<Line>([3, pageLine], [1, entryLine]);

const ODD_PATHS = ['/health', '/reads', '/messages/', '/messages/x', '/messages/1/2', '//', ''];
const oddLine = weighted<string | Uint8Array>(
  [
    4,
    halfValid({
      path: fc.oneof(
        fc.constantFrom(...ODD_PATHS, '/messages/3?w=2', '/messages/3?%77=2', '/messages/3'),
        text.map((query) => `/messages?${query}`),
      ),
      accept: fc.oneof(fc.constantFrom(JSON_TYPE, NDJSON, 'text/event-stream', '*/*'), text),
      prefer: fc.oneof(prefer, text),
    }).map((value) => JSON.stringify(value)),
  ],
  // A mutation of `prefer` could make a read wait.
  [2, mutated(fc.constant('{"path":"/messages?from=3&limit=2","accept":"application/json"}'))],
  [1, halfValid({ cancel: fc.nat(3) }).map((value) => JSON.stringify(value))],
  [1, json.map((value) => JSON.stringify(value))],
  [1, deepJson],
  [1, fc.constantFrom('', '{', '\ufeff{}', `{"path":"/messages?${'x'.repeat(100_000)}"}`)],
);

/** Valid lines, and then lines that may end the request. */
const batch = fc.record({
  isMaster: mostly(2, true, false),
  lines: fc.array(line, { minLength: 1, maxLength: 6 }),
  oddLines: fc.array(oddLine, { maxLength: 2 }),
});

/** A problem has the id of its request, and only a `GET` lists `w` as a known parameter. */
const normalize = (body = '') =>
  body.replace(/"requestId":"[^"]*"/, '').replace('parameters: w, ', 'parameters: ');

function assertSame({ path }: Line, result: Result, response: Received): void {
  if (result.status === DECLINED_STATUS) {
    assert(Buffer.byteLength(response.body) > READ_RESULT_BYTES_MAX / 2, `${path} was declined`);
    return;
  }
  const pairs = (result.headers ?? []).flatMap((name, at, list) =>
    at % 2 === 0 ? [[String(name).toLowerCase(), String(list[at + 1])] as const] : [],
  );
  const keepShared = (headers: (readonly [string, unknown])[]) =>
    Object.fromEntries(headers.filter(([name]) => !OWN_HEADERS.test(name)));
  assert.deepEqual(
    [path, result.status, keepShared(pairs), normalize(result.body.text)],
    [path, response.status, keepShared(Object.entries(response.headers)), normalize(response.body)],
  );
}

async function checkBatch(
  agent: http.Agent,
  { port }: NodeProcess,
  lines: readonly Line[],
  oddLines: readonly (string | Uint8Array)[],
): Promise<void> {
  const all = [...lines.map((each) => JSON.stringify(each)), ...oddLines];
  const body = Buffer.concat(all.flatMap((each) => [Buffer.from(each), Buffer.from('\n')]));
  // After an invalid line, the node may close the connection.
  const headers = { 'content-type': NDJSON, connection: 'close' };
  const shared = await exchange(agent, port, { method: 'POST', path: '/reads', headers, body });
  assert.equal(shared.status, 200, shared.body);
  const texts = shared.body.split('\n').filter((each) => each !== '');
  const results = texts.map((each): Result => JSON.parse(each));
  for (const [index, line] of lines.entries()) {
    const { path, ...headers } = line;
    const own = results.filter(({ at }) => at === index);
    assert.equal(own.length, 1, `the results of ${path}`);
    const response = await exchange(agent, port, { method: 'GET', path, headers, body: null });
    assertSame(line, own[0] as Result, response);
  }
}

export const readLineProperties: readonly Property[] = [
  onProcesses('lines of shared reads', 0.02, batch, async () => {
    const s1 = await processes.startSecondary(null);
    const master = await processes.startMaster(null, [s1.port]);
    await fillForReads(new ReplicatedLogClient({ nodes: [master.url] }));
    const secondary = new ReplicatedLogClient({ nodes: [s1.url] });
    const readStart = async () => (await secondary.read({ readConcern: 'local' })).start;
    await waitFor('the trim', async () => (await readStart()) === 3);
    const agent = new http.Agent({ keepAlive: true, maxSockets: 1 });
    return {
      check: ({ isMaster, lines, oddLines }) =>
        checkBatch(agent, isMaster ? master : s1, lines, oddLines),
      stop: () => stopAndCheck(master, s1),
    };
  }),
];
