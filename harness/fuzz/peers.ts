/**
 * Fuzzes peer responses: a fake secondary responds to heartbeats and frames with garbage. The
 * master must keep running with bounded memory, keep serving w=1, ignore impossible acks, and
 * resume replication as soon as the secondary responds correctly.
 */
import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import * as fc from 'fast-check';
import { append, health } from '../support/http/client.ts';
import { FakeSecondary, HONEST, type SeenFrame } from '../support/http/fake-secondary.ts';
import { processes } from '../support/nodes/processes.ts';
import { residentMebibytes } from '../support/nodes/usage.ts';
import { DEADLINE_MS, waitFor } from '../support/wait.ts';
import { deepJson, halfValid, json, mutated, number, text } from './arbitraries.ts';
import { onProcesses, type Property } from './property.ts';
import { stopAndCheck } from './requests.ts';

/** The maximum growth of the master's resident memory over the whole run, in MiB. */
const GROWTH_MEBIBYTES_MAX = 150;

interface FakeResponse {
  readonly status: number;
  readonly headers: Record<string, string>;
  readonly pieces: readonly (string | Uint8Array)[];
  /**
   * What follows the pieces: `end`, `silence`, a TCP `reset`, or the last piece repeated
   * (`endless`). `bare` sends the pieces without an HTTP head.
   */
  readonly ending: string;
}

const replyLine = halfValid({
  nodeId: fc.oneof(fc.constant('fake'), text),
  bootId: fc.oneof(fc.constantFrom('incarnation-1', 'incarnation-2'), text),
  logId: fc.oneof(fc.constantFrom('L', null), text),
  epoch: fc.oneof(fc.constantFrom(0, 1), number),
  length: fc.oneof(fc.nat(5), number),
  epochs: json,
  writers: json,
}).map((value) => `${JSON.stringify(value)}\n`);

const piece = fc.oneof(
  replyLine,
  mutated(replyLine),
  deepJson,
  fc.uint8Array({ maxLength: 50 }),
  fc.constantFrom(
    '\n'.repeat(70_000),
    'x'.repeat(100_000),
    '<html>',
    '{',
    `"${'漢'.repeat(9_000)}"\n`,
  ),
  json.map((value) => JSON.stringify(value)),
);

const fakeResponse: fc.Arbitrary<FakeResponse> = fc.record({
  status: fc.oneof(
    fc.constant(200),
    fc.constantFrom(201, 204, 206, 304, 307, 400, 401, 409, 500, 503, 599),
  ),
  headers: fc.constantFrom<Record<string, string>[]>(
    {},
    { 'content-type': 'text/html' },
    { location: 'http://127.0.0.1:1/' },
    { 'content-encoding': 'gzip' },
    { 'content-length': '9007199254740991' },
    { 'x-noise': 'x'.repeat(15_000) },
    { connection: 'close' },
  ),
  pieces: fc.array(piece, { maxLength: 4 }),
  ending: fc.constantFrom('end', 'end', 'silence', 'reset', 'endless', 'bare'),
});

/** Sends the response. An endless response continues until the master stops reading. */
function sendResponse(
  { status, headers, pieces, ending }: FakeResponse,
  res: ServerResponse,
): void {
  if (res.destroyed || res.writableEnded) return;
  if (ending === 'bare') {
    // Write directly to the socket, so that the response is not valid HTTP.
    for (const piece of pieces) res.socket?.write(piece);
    res.socket?.end();
    return;
  }
  if (!res.headersSent) res.writeHead(status, headers);
  for (const piece of pieces) res.write(piece);
  if (ending === 'end') res.end();
  else if (ending === 'reset') res.socket?.resetAndDestroy();
  else if (ending === 'endless') writeForever(res, pieces.at(-1) ?? '\n');
}

function writeForever(res: ServerResponse, piece: string | Uint8Array): void {
  const bytes = Buffer.from(piece);
  const large = Buffer.concat(Array<Buffer>(Math.ceil(65_536 / (bytes.length + 1))).fill(bytes));
  // Limit the writes per event loop turn, so that the fake can still serve other requests.
  for (let i = 0; i < 8 && !res.destroyed && large.length > 0; i += 1) {
    if (res.write(large)) continue;
    res.once('drain', () => writeForever(res, piece));
    return;
  }
}

async function start() {
  let [heartbeatResponse, ack]: [FakeResponse | null, FakeResponse | null] = [null, null];
  const fake = new FakeSecondary({
    heartbeat: (res, _, headers) =>
      heartbeatResponse === null
        ? HONEST.heartbeat(res, fake, headers)
        : sendResponse(heartbeatResponse, res),
    frame: (frame: SeenFrame, res: ServerResponse) => {
      if (ack === null) HONEST.frame(frame, res, fake);
      else sendResponse(ack, res);
    },
  });
  const close = await fake.open();
  const master = await processes.startMaster(null, [fake.port], {
    QUORUM_APPEND: false,
    HEARTBEAT_INTERVAL_MS: 20,
    HEARTBEAT_TIMEOUT_MS: 60,
    REPLICATION_TIMEOUT_MS: 60,
    BACKOFF_BASE_MS: 1,
    BACKOFF_MAX_MS: 20,
    LOG_LEVEL: 'error',
  });
  await waitFor('the master to be ok', async () => (await health(master)).status === 'ok');
  const before = await residentMebibytes(master);
  let length = 0;
  const check = async (responses: [FakeResponse | null, FakeResponse | null]) => {
    [heartbeatResponse, ack] = responses;
    fake.frames.length = 0;
    const { heartbeats, streams } = fake;
    // An append that waited for the secondary would never end.
    const appended = await append(
      master,
      { message: 'm', w: 1 },
      {},
      AbortSignal.timeout(DEADLINE_MS),
    );
    assert.equal(appended.status, 201);
    length += 1;
    const wasContacted = () => {
      const hasStream = fake.streams + fake.frames.length > streams;
      // The master opens a stream only after a valid heartbeat reply, so eventually send one.
      if (!hasStream && fake.heartbeats > heartbeats + 5) heartbeatResponse = null;
      return fake.heartbeats > heartbeats && hasStream;
    };
    // After several invalid responses, the next attempt may wait for a backoff or a timeout.
    await waitFor('a heartbeat and a frame to reach the secondary', wasContacted);
    const { secondaries, length: masterLength } = await health(master);
    assert.equal(masterLength, length);
    assert(secondaries[0].length >= 0 && secondaries[0].length <= length);
  };
  const stop = async () => {
    [heartbeatResponse, ack] = [null, null];
    fake.bootId = 'an-honest-incarnation';
    const grown = (await residentMebibytes(master)) - before;
    const replicated = await append(
      master,
      { message: 'last', w: 2 },
      {},
      AbortSignal.timeout(DEADLINE_MS),
    );
    assert.equal(replicated.status, 201);
    close();
    await stopAndCheck(master);
    assert(grown < GROWTH_MEBIBYTES_MAX, `the master grew by ${grown} MiB`);
  };
  return { check, stop };
}

export const peerProperties: readonly Property[] = [
  onProcesses(
    'peer responses',
    0.01,
    fc.tuple(fc.option(fakeResponse, { freq: 3 }), fc.option(fakeResponse, { freq: 6 })),
    start,
  ),
];
