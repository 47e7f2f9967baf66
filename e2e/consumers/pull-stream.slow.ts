/** The master's side of a pull stream. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { describe, it, type TestContext } from 'node:test';
import {
  assertStatus,
  type HasUrl,
  mustAppend,
  post,
  request,
  setFaults,
} from '../../harness/support/http/client.ts';
import { ConsumerAt, type Delivery, idsOf, seqsOf } from '../../harness/support/http/consumers.ts';
import { startCluster, startMembers } from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { PULL_LINE_BYTES_MAX } from '../../src/lib/protocol/consumers/pull-stream.ts';
import {
  PULL_LINES_MAX,
  PULL_OFFER_BYTES_MAX,
  PULL_RESULT_BYTES_MAX,
} from '../../src/lib/server/api/limits.ts';
import { memoryBudget, sizeMemoryBudget } from '../../src/lib/server/http/memory-budget.ts';

const NDJSON = { 'content-type': 'application/x-ndjson' };
const OFFER = ['pull-stream', '1'];
const NO_OFFER = ['pull-stream', '0'];

interface Result {
  readonly at: number;
  readonly status: number;
  readonly headers: readonly string[];
  readonly body: { readonly messages: Delivery[]; readonly type?: string };
}

/** A cluster with a consumer, these messages, and an open pull stream. */
async function start(t: TestContext, messages: readonly string[] = []) {
  const cluster = await startCluster(t);
  return { ...cluster, ...(await openStream(t, cluster.master, messages)) };
}

async function openStream(t: TestContext, master: HasUrl, messages: readonly string[]) {
  for (const message of messages) await mustAppend(master, { message, w: 'all' });
  const mailer = await new ConsumerAt(master).create();
  const req = httpRequest(`${mailer.url}/pull-stream`, { method: 'POST', headers: NDJSON });
  t.after(() => req.destroy());
  req.on('error', () => {}).write('{"left":0}\n');
  const [response] = (await once(req, 'response')) as [IncomingMessage];
  const results: Result[] = [];
  const lines = createInterface({ input: response }).on('error', () => {});
  lines.on('line', (line) => results.push(JSON.parse(line)));
  let sent = 0;
  /** Sends a line, and resolves with its result. */
  const pull = async (line: object) => {
    const index = sent++;
    req.write(`${JSON.stringify(line)}\n`);
    const find = () => results.find(({ at }) => at === index);
    await waitFor(`result ${index}`, () => req.destroyed || find() !== undefined);
    return find() as Result;
  };
  return { mailer, req, response, pull };
}

function postLines(consumer: ConsumerAt, body: string) {
  return request(`${consumer.url}/pull-stream`, { method: 'POST', headers: NDJSON, body });
}

describe('a pull stream', () => {
  it('delivers and settles as plain pulls do', async (t) => {
    const { mailer, pull } = await start(t, ['a', 'ß\n"', 'c']);
    const first = await pull({ pull: { max: 2 } });
    assert.deepEqual([first.status, first.headers.slice(0, 2)], [200, OFFER]);
    assert.ok(first.headers.includes('Log-Id'));
    const delivered = first.body.messages;
    const again = await mailer.take({ release: idsOf(delivered), max: 2 });
    const withoutIds = (list: Delivery[]) => list.map((delivery) => ({ ...delivery, id: '' }));
    assert.deepEqual(withoutIds(delivered), withoutIds(again));
    const second = await pull({ pull: { ack: idsOf(again) } });
    assert.deepEqual(seqsOf(second.body.messages), [3]);
    await mailer.until({ acked: 2, inFlight: 1 });
  });

  it('takes up to max from a backlog, and up to maxAfterWait after a wait', async (t) => {
    const { master, mailer, pull } = await start(t, ['a', 'b', 'c']);
    const poll = { poll: 'p', maxAfterWait: 1 };
    const backlog = (await pull({ pull: { max: 9 }, ...poll })).body.messages;
    assert.deepEqual(seqsOf(backlog), [1, 2, 3]);
    // The poll ends after a second, so its clock must not run while the test waits.
    const now = performance.now();
    const clock = t.mock.method(performance, 'now', () => now);
    const waiting = pull({ pull: { max: 9, ack: idsOf(backlog) }, ...poll });
    await mailer.until({ acked: 3 });
    await mustAppend(master, { messages: ['d', 'e', 'f'], w: 'all' });
    clock.mock.restore();
    assert.deepEqual(seqsOf((await waiting).body.messages), [4]);
  });

  it('ends a long poll without messages', async (t) => {
    const { pull } = await start(t);
    assert.deepEqual((await pull({ maxAfterWait: 1 })).body, { messages: [], expired: [] });
  });

  it('withdraws its offer after a large result, and limits the size of a result', async (t) => {
    const large = 'x'.repeat(PULL_OFFER_BYTES_MAX);
    const { pull } = await start(t, [large, large, large]);
    const { headers, body } = await pull({ pull: { max: 9 } });
    assert.deepEqual([headers.slice(0, 2), seqsOf(body.messages)], [NO_OFFER, [1, 2]]);
  });

  for (const [limit, bytes] of [
    ['a result', PULL_RESULT_BYTES_MAX],
    ['the memory budget', 20_000],
  ] as const) {
    it(`leaves a message that exceeds ${limit} to a plain pull, at no attempt`, async (t) => {
      const { mailer, pull } = await start(t, ['a', 'x'.repeat(bytes)]);
      if (bytes < PULL_RESULT_BYTES_MAX) memoryBudget.responses.bytesMax = 0;
      t.after(() => sizeMemoryBudget(Number.POSITIVE_INFINITY, 0));
      const { headers, body } = await pull({ pull: { max: 9 } });
      assert.deepEqual([headers.slice(0, 2), body.messages], [NO_OFFER, []]);
      const taken = (await mailer.take({ max: 9 })).map(({ seq, attempt }) => [seq, attempt]);
      assert.deepEqual(taken, [
        [1, 1],
        [2, 1],
      ]);
    });
  }

  it('releases the messages of a pull whose connection closes before the result', async (t) => {
    const { secondaries, mailer, req, pull } = await start(t, ['a']);
    for (const secondary of secondaries) await setFaults(secondary, { delayMs: 3000 });
    const lost = pull({});
    await mailer.until({ inFlight: 1 });
    req.destroy();
    await lost;
    for (const secondary of secondaries) await setFaults(secondary, {});
    await mailer.until({ inFlight: 0 });
    assert.equal((await mailer.take())[0]?.attempt, 1);
  });

  it('releases the messages of its last named pull for lost-poll, also after it has closed', async (t) => {
    const { mailer, req, pull } = await start(t, ['a', 'b']);
    await pull({ poll: 'first' });
    await pull({ poll: 'Last' });
    req.destroy();
    assert.deepEqual(await mailer.take({}, { prefer: 'lost-poll=first' }), []);
    const [again] = await mailer.take({}, { prefer: 'lost-poll=Last' });
    assert.deepEqual([again?.seq, again?.attempt], [2, 1]);
    assert.deepEqual(await mailer.take({}, { prefer: 'lost-poll=Last' }), []);
  });

  it('is closed by lost-poll, so that its waiting pull takes no message', async (t) => {
    const { master, mailer, req, pull } = await start(t, ['a']);
    const ack = idsOf((await pull({})).body.messages);
    const waiting = pull({ pull: { ack }, poll: 'p', maxAfterWait: 1 });
    await mailer.until({ acked: 1 });
    await mailer.take({}, { prefer: 'lost-poll=p' });
    await waitFor('the stream to close', () => req.destroyed);
    await waiting;
    await mustAppend(master, { message: 'b', w: 'all' });
    assert.deepEqual(seqsOf(await mailer.take()), [2]);
  });

  it('is closed by a line that arrives after its lost-poll, and that line takes no message', async (t) => {
    const { master, mailer, req, pull } = await start(t, ['a']);
    const ack = idsOf((await pull({})).body.messages);
    await mailer.take({ ack }, { prefer: 'lost-poll=late' });
    await mustAppend(master, { message: 'b', w: 'all' });
    await pull({ pull: { ack }, poll: 'late' });
    await mailer.until({ inFlight: 0 });
    await waitFor('the stream to close', () => req.destroyed);
    const [next] = await mailer.take();
    assert.deepEqual([next?.seq, next?.attempt], [2, 1]);
  });

  it('rejects one pull, and serves the next', async (t) => {
    const { mailer, pull } = await start(t, ['a']);
    await mailer.delete();
    assert.match(`${(await pull({})).body.type}`, /no-such-consumer/);
    await mailer.create();
    assert.deepEqual(seqsOf((await pull({})).body.messages), [1]);
  });

  it('limits its waiting pulls', async (t) => {
    const { mailer } = await start(t);
    const lines = range(0, PULL_LINES_MAX + 1).map(() => '{"maxAfterWait":1}\n');
    const response = await fetch(`${mailer.url}/pull-stream`, {
      method: 'POST',
      headers: NDJSON,
      body: lines.join(''),
    });
    const results = (await response.text()).split('\n').filter((line) => line.includes('status'));
    const statuses = results.map((line) => JSON.parse(line).status);
    assert.deepEqual(statuses, [503, ...range(1, PULL_LINES_MAX).map(() => 200)]);
  });

  it('sends the result of a waiting pull before it ends with its node', async (t) => {
    const { master } = await processes.startCluster(t);
    const { mailer, response, pull } = await openStream(t, master, ['a']);
    const ack = idsOf((await pull({})).body.messages);
    const waiting = pull({ pull: { ack }, maxAfterWait: 1 });
    await mailer.until({ acked: 1 });
    await master.stop();
    await waitFor('the end of the stream', () => response.complete);
    assert.notEqual(await waiting, undefined);
  });

  it('rejects a malformed first line as a whole', async (t) => {
    const { mailer, secondaries } = await start(t);
    const lines = ['{"max":1}', '{"pull":{"max":-1}}', '{"poll":7}', '{"maxAfterWait":0}', '[]'];
    for (const line of lines) await assertStatus('400 bad-request', postLines(mailer, line));
    const long = `{"poll":"${'p'.repeat(PULL_LINE_BYTES_MAX)}"}`;
    await assertStatus('413 content-too-large', postLines(mailer, long));
    await assertStatus('415 unsupported-media-type', post(`${mailer.url}/pull-stream`, {}));
    const atSecondary = new ConsumerAt(secondaries[0] as HasUrl);
    await assertStatus('405 method-not-allowed', postLines(atSecondary, '{}'));
  });
});

describe('a plain pull', () => {
  it('offers a stream unless its response is large', async (t) => {
    const { mailer } = await start(t, ['a', 'x'.repeat(PULL_OFFER_BYTES_MAX)]);
    assert.equal((await mailer.pull()).headers.get('pull-stream'), '1');
    assert.equal((await mailer.pull()).headers.get('pull-stream'), '0');
  });

  it('takes only max-after-wait once it has waited, also through another member', async (t) => {
    const members = await startMembers(t);
    const master = await members.waitUntilHealthy();
    const mailer = await new ConsumerAt(members.others(master)[0] as HasUrl).create();
    const prefer = 'wait=120, max-after-wait=1';
    await mustAppend(master, { messages: ['a', 'b'], w: 'all' });
    const ack = idsOf(await mailer.take({ max: 9 }, { prefer }));
    const waiting = mailer.take({ max: 9, ack }, { prefer });
    await mailer.until({ acked: 2 });
    await mustAppend(master, { messages: ['c', 'd'], w: 'all' });
    assert.deepEqual(seqsOf(await waiting), [3]);
    for (const value of ['', '=0', '=x'])
      await assertStatus('400 bad-request', mailer.pull({}, { prefer: `max-after-wait${value}` }));
  });
});
