/** `POST /reads` on real nodes. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { clientOf } from '../../../../../harness/sdk/client/support.ts';
import {
  assertStatus,
  mustAppend,
  request,
  setFaults,
} from '../../../../../harness/support/http/client.ts';
import { openReadStream } from '../../../../../harness/support/http/read-stream.ts';
import { startElected, startMaster } from '../../../../../harness/support/nodes/local.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../../../../harness/support/nodes/timeouts.ts';
import { range } from '../../../../../harness/support/range.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import {
  OPEN_READ_LINES_MAX,
  READ_RESULT_BYTES_MAX,
} from '../../../../../src/lib/protocol/reads/read-lines.ts';
import { MatchEncoder } from '../../../../../src/lib/server/api/read/encoders.ts';
import { RUNNING_READ_LINES_MAX } from '../../../../../src/lib/server/api/read/limits.ts';
import {
  memoryBudget,
  sizeMemoryBudget,
} from '../../../../../src/lib/server/http/memory-budget.ts';

const LIST = 'application/json';
const LINES = 'application/x-ndjson';
const WAITING = { path: '/messages?minSeq=2', prefer: 'wait=600' };
const LINEARIZABLE = { path: '/messages?readConcern=linearizable', prefer: 'wait=30' };

async function setUp(t: TestContext, messages = ['a'], environment = {}) {
  const master = await startMaster(t, [], environment);
  await mustAppend(master, { messages, tags: messages.map(() => ['t']) });
  const postLines = (body: string, type = LINES) =>
    request(`${master.url}/reads`, { method: 'POST', headers: { 'content-type': type }, body });
  return { master, postLines, stream: openReadStream(t, master) };
}

const withoutRequestId = (text = '') => text.replace(/"requestId":"[^"]*"/, '');

describe('a line of POST /reads', () => {
  it('has the status, the headers and the body of its GET', async (t) => {
    const { master, stream } = await setUp(t, ['gone', 'é\n"\\\u2028😀', 'ї'.repeat(9000), 'z']);
    await request(`${master.url}/messages?before=2`, { method: 'DELETE' });
    const queries = [
      '',
      'tags=t',
      'tags=none',
      'last=1',
      'from=1',
      'from=x',
      'nope=1',
      'minSeq=9',
      'readConcern=linearizable',
    ];
    const reads = [
      ...queries.flatMap((query) =>
        [LIST, LINES].map((accept) => ({ path: `/messages?${query}`, accept })),
      ),
      ...['1', '2', '3', '9', 'x', '4?readConcern=linearizable'].map((seq) => ({
        path: `/messages/${seq}`,
        accept: LIST,
      })),
    ];
    const statuses = new Set<number>();
    for (const { path, accept } of reads) {
      const plain = await fetch(master.url + path, { headers: { accept, prefer: 'wait=0' } });
      const { status, headers = [], body } = await stream.read({ path, accept, prefer: 'wait=0' });
      assert.deepEqual(
        [status, withoutRequestId(body.text)],
        [plain.status, withoutRequestId(await plain.text())],
        path,
      );
      const ofLine = new Headers(
        range(1, headers.length / 2).map(
          (n) => headers.slice(2 * n - 2, 2 * n) as [string, string],
        ),
      );
      for (const [name, value] of plain.headers)
        if (/^(log-|content-type|etag|retry-after|preference)/.test(name))
          assert.equal(ofLine.get(name), value, `${name} of ${path}`);
      statuses.add(status);
    }
    assert.deepEqual(statuses, new Set([200, 400, 404, 410, 503]));
  });

  it('waits without holding up a later line, also after the end of the body', async (t) => {
    const { master, stream } = await setUp(t);
    const waiting = stream.send(WAITING);
    assert.equal((await stream.read({ path: '/messages' })).body.text, '["a"]\n');
    stream.req.end();
    await mustAppend(master, { message: 'b' });
    assert.equal((await stream.resultAt(waiting)).body.text, '["a","b"]\n');
    await stream.ended;
  });

  it('gets no result after its cancellation', async (t) => {
    const { stream } = await setUp(t);
    stream.send({ left: stream.send(WAITING) });
    stream.req.end();
    await stream.ended;
    assert.equal(stream.results.size, 0);
  });

  it('gets 400 for w, however it is encoded', async (t) => {
    const { stream } = await setUp(t);
    for (const path of ['/messages/1?w=1', '/messages/1?%77=1'])
      assert.match(`${(await stream.read({ path })).body.text}`, /unknown query parameter 'w'/);
  });

  it('takes its own read index, so a deposed master with an open stream serves no stale result', async (t) => {
    const [, master, other] = await startElected(t, SHORT_ELECTION_TIMEOUT);
    await mustAppend(master, { message: 'one', w: 3 });
    const stream = openReadStream(t, master);
    assert.equal((await stream.read(LINEARIZABLE)).body.text, '["one"]\n');
    await setFaults(master, { partitionMs: 600_000 });
    await clientOf([other]).append('two', { w: 'majority' });
    const { status, body } = await stream.read({ ...LINEARIZABLE, prefer: 'wait=0' });
    assert.equal(status, 503, body.text);
  });

  it('includes each earlier acknowledged append at a member that lags', async (t) => {
    const [, master, member] = await startElected(t);
    await setFaults(member, { delayMs: 50 });
    const stream = openReadStream(t, member);
    for (const count of range(1, 3)) {
      await mustAppend(master, { message: 'm', w: 2 });
      assert.equal(JSON.parse(`${(await stream.read(LINEARIZABLE)).body.text}`).length, count);
    }
  });
});

describe('a node declines a line', () => {
  it('whose body exceeds 64 KiB, and serves one of that size', async (t) => {
    const fitting = 'x'.repeat(READ_RESULT_BYTES_MAX - '[""]\n'.length);
    const { stream } = await setUp(t, [fitting, `${fitting}x`]);
    for (const filter of ['', '&tags=t']) {
      const { body } = await stream.read({ path: `/messages?limit=1${filter}` });
      assert.equal(body.text?.length, READ_RESULT_BYTES_MAX);
      for (const accept of [LIST, LINES]) {
        const declined = await stream.read({ path: `/messages?from=2${filter}`, accept });
        assert.deepEqual([declined.status, declined.body], [0, { reason: 'too-large' }]);
      }
    }
    assert.equal((await stream.read({ path: '/messages/2' })).body.reason, 'too-large');
    assert.equal(memoryBudget.responses.used, 0);
  });

  it('without searching for the matches beyond that size', async (t) => {
    const { stream } = await setUp(t, Array(500).fill('x'.repeat(1000)));
    const { mock } = t.mock.method(MatchEncoder.prototype, 'add');
    assert.equal((await stream.read({ path: '/messages?tags=t' })).body.reason, 'too-large');
    assert.equal(mock.callCount(), Math.ceil(READ_RESULT_BYTES_MAX / 1003));
  });

  it('beyond 1,024 open ones, until one of those is cancelled', async (t) => {
    const { stream } = await setUp(t);
    stream.send(...Array(OPEN_READ_LINES_MAX).fill(WAITING));
    assert.deepEqual((await stream.read({ path: '/messages' })).body, { reason: 'overloaded' });
    stream.send({ left: 0 });
    assert.equal((await stream.read({ path: '/messages' })).status, 200);
  });

  it('if the unsent results of its request have used the allowance of one response', async (t) => {
    const { stream } = await setUp(t, ['x'.repeat(6000)]);
    memoryBudget.responses.bytesMax = 0;
    t.after(() => sizeMemoryBudget(Number.POSITIVE_INFINITY, 0));
    stream.send(...Array(200).fill({ path: '/messages' }));
    await waitFor('all results', () => stream.results.size === 200);
    const outcomes = stream.results.values().map(({ status, body }) => body.reason ?? status);
    assert.deepEqual(new Set(outcomes), new Set([200, 'overloaded']));
    await waitFor('the budget to be released', () => memoryBudget.responses.used === 0);
  });
});

it('lines that are cancelled while they await their read index stop counting at the node', async (t) => {
  const [, master] = await startElected(t);
  await setFaults(master, { partitionMs: 600_000 });
  const stream = openReadStream(t, master);
  const indexes = range(0, RUNNING_READ_LINES_MAX);
  stream.send(...indexes.flatMap((left) => [LINEARIZABLE, { left }]));
  await waitFor(
    'a served line',
    async () => (await stream.read({ path: '/messages' })).status === 200,
  );
});

describe('POST /reads', () => {
  const INVALID_LINES = [
    {},
    null,
    { path: '/metrics' },
    { path: '/messages/1/x' },
    { path: 'http://example.test/messages' },
    { path: '/messages', accept: 'text/event-stream' },
    { path: '/messages/1', accept: LINES },
    { path: '/messages', prefer: 1 },
    { path: '/messages', 'if-none-match': '*' },
  ];

  it('returns 400 if its first line is not a read, 413 if it is too long, and 415 for another content type', async (t) => {
    const { postLines } = await setUp(t);
    for (const line of INVALID_LINES)
      await assertStatus('400 bad-request', postLines(JSON.stringify(line)));
    await assertStatus('400 bad-json', postLines('{'));
    await assertStatus(
      '413 content-too-large',
      postLines(JSON.stringify({ path: `/messages?${'x'.repeat(17_000)}` })),
    );
    await assertStatus('415 unsupported-media-type', postLines('{"path":"/messages"}', LIST));
  });

  it('ends at a later invalid line, after the results of the earlier ones', async (t) => {
    const { stream } = await setUp(t);
    stream.send({ path: '/messages' }, { path: '/health' }, { path: '/messages' });
    await stream.ended;
    const statuses = [0, 1, 2].map((at) => stream.results.get(at)?.status);
    assert.deepEqual(statuses, [200, 400, undefined]);
  });

  it('accepts READ_TOKEN, and returns 401 without a token', async (t) => {
    const tokens = {
      API_TOKEN: 'a'.repeat(32),
      READ_TOKEN: 'r'.repeat(32),
      CLUSTER_TOKEN: 'c'.repeat(32),
    };
    const { url } = await startMaster(t, [], tokens);
    const post = (token: string) =>
      request(`${url}/reads`, {
        method: 'POST',
        headers: { 'content-type': LINES, authorization: `Bearer ${token}` },
        body: '{"path":"/messages"}',
      });
    assert.equal((await post(tokens.READ_TOKEN)).status, 200);
    await assertStatus('401 unauthorized', post('none'));
  });
});
