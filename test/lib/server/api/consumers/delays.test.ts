/** Delays, pauses and resets over HTTP, on in-process nodes with a fixed master. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import {
  append,
  assertStatus,
  mustAppend,
  request,
} from '../../../../../harness/support/http/client.ts';
import {
  ConsumerAt,
  idsOf,
  LONG_POLL,
  seqsOf,
} from '../../../../../harness/support/http/consumers.ts';
import { startCluster, startRecovered } from '../../../../../harness/support/nodes/local.ts';

const HOUR_MS = 3_600_000;

/** A single master with three messages and the consumer `mailer`. */
async function start(t: TestContext, settings: object = {}) {
  const master = await startRecovered(t, []);
  await mustAppend(master, { messages: ['m1', 'm2', 'm3'] });
  return { master, mailer: await new ConsumerAt(master).create(settings) };
}

describe('a delayed consumer', () => {
  it('ends a long poll when a message is due, and not before', async (t) => {
    const { master, mailer } = await start(t, { from: 'end', delayMs: 150 });
    const poll = mailer.pull({}, LONG_POLL);
    await mustAppend(master, { message: 'm4' });
    const [{ seq, time }] = (await poll).body.messages;
    assert.equal(seq, 4);
    assert.ok(Date.now() >= Date.parse(time) + 150);
  });

  it('reports waiting messages as delayed and without lag, at every node', async (t) => {
    const { master, s1 } = await startCluster(t);
    await mustAppend(master, { messages: ['m1', 'm2'], tags: ['x'], w: 'all' });
    await mustAppend(master, { message: 'm3', w: 'all' });
    await new ConsumerAt(master).create({ tags: ['x'], delayMs: HOUR_MS });
    for (const node of [master, s1])
      await new ConsumerAt(node).until({ delayMs: HOUR_MS, backlog: 2, delayed: 2, lagMs: 0 });
    const metrics = (await request(`${master.url}/metrics`)).body;
    assert.match(metrics, /^replicated_log_consumer_delayed_messages\{consumer="mailer"\} 2$/m);
  });

  it('gets 400 for a delay that retention would overtake', async (t) => {
    const mailer = new ConsumerAt(await startRecovered(t, [], { RETAIN_MS: HOUR_MS }));
    const problem = await assertStatus('400 bad-request', mailer.put({ delayMs: HOUR_MS + 1 }));
    assert.match(problem.detail, /RETAIN_MS \(3600000\).*'holdRetention'/);
    await assertStatus('201 ok', mailer.put({ delayMs: HOUR_MS + 1, holdRetention: true }));
  });
});

describe('a pull', () => {
  it('snoozes a message without an attempt, or makes it a dead letter at once', async (t) => {
    const { mailer } = await start(t);
    const [soon, later, broken] = idsOf(await mailer.take({ max: 3 }));
    const snooze = [
      { id: soon, retryMs: 50 },
      { id: later, retryMs: HOUR_MS },
    ];
    const nack = [{ id: broken, error: 'not JSON', permanent: true }];
    const [again] = await mailer.take({ snooze, nack, max: 9 }, LONG_POLL);
    assert.deepEqual([again?.seq, again?.attempt], [1, 1]);
    await mailer.until({ delayed: 1, dead: 1, inFlight: 1 });
  });
});

describe('a pause', () => {
  it('holds a long poll until the consumer is resumed', async (t) => {
    const { mailer } = await start(t);
    const ack = idsOf(await mailer.take());
    assert.equal((await assertStatus('200 ok', mailer.pause())).paused, true);
    const poll = mailer.take({ ack, max: 9 }, LONG_POLL);
    await mailer.until({ acked: 1, inFlight: 0, backlog: 2 });
    const resumed = request(`${mailer.url}/resume`, { method: 'POST' });
    assert.equal((await assertStatus('200 ok', resumed)).paused, false);
    assert.deepEqual(seqsOf(await poll), [2, 3]);
  });
});

describe('a reset', () => {
  it('gives a waiting worker the messages again, whose results are then duplicates', async (t) => {
    const { master, mailer } = await start(t);
    const first = await mailer.take({ max: 3 });
    const appendResult = ([delivery]: typeof first) =>
      append(master, { message: 'result' }, { 'idempotency-key': `${delivery?.idempotencyKey}` });
    const poll = mailer.take({ ack: idsOf(first.slice(1)), max: 9 }, LONG_POLL);
    await mailer.until({ acked: 2 });
    await assertStatus('200 ok', mailer.reset({ since: '1h' }));
    const replayed = await poll;
    assert.deepEqual(seqsOf(replayed), [1, 2, 3]);
    const ack = idsOf(first.slice(0, 1));
    const { body } = await mailer.pull({ ack, max: 0 });
    assert.deepEqual(body, { messages: [], expired: ack, superseded: ack });

    await assertStatus('201 ok', appendResult(first));
    await assertStatus('200 ok', appendResult(replayed));
    await assertStatus('200 ok', mailer.reset({ from: 1, newKeys: true }));
    await assertStatus('201 ok', appendResult(await mailer.take()));
  });

  it('takes effect once for an Idempotency-Key', async (t) => {
    const { mailer } = await start(t);
    const key = { 'idempotency-key': 'replay-1' };
    await assertStatus('200 ok', mailer.reset({ since: '1h' }, key));
    await mailer.take();
    assert.equal((await assertStatus('200 ok', mailer.reset({ since: '1h' }, key))).inFlight, 1);
    await assertStatus('422 idempotency-key-reused', mailer.reset({ from: 2 }, key));
    assert.equal((await assertStatus('200 ok', mailer.reset({ since: '1h' }))).inFlight, 0);
  });

  it('has a preview, and both return 410 for a trimmed seq', async (t) => {
    const { master, mailer } = await start(t);
    await mailer.take({ ack: idsOf(await mailer.take({ max: 2 })), max: 0 });
    await request(`${master.url}/messages?before=2`, { method: 'DELETE', headers: LONG_POLL });
    const preview = async (query: string) => (await mailer.get(`/reset-preview?${query}`)).body;
    assert.deepEqual(await preview('since=1h'), { from: 2, replayed: 1, dropped: 0 });
    assert.deepEqual(await preview('from=end'), { from: 4, replayed: 0, dropped: 1 });
    for (const response of [mailer.reset({ from: 1 }), mailer.get('/reset-preview?from=1')])
      assert.equal((await assertStatus('410 trimmed', response)).start, 2);
  });
});

describe('pause, resume and reset', () => {
  it('need API_TOKEN', async (t) => {
    const tokens = { API_TOKEN: 'operator-secret', APPEND_TOKEN: 'worker-secret' };
    const mailer = new ConsumerAt(await startRecovered(t, [], tokens));
    const expected = [
      ['wrong', '401 unauthorized'],
      [tokens.APPEND_TOKEN, '403 forbidden'],
      [tokens.API_TOKEN, '404 no-such-consumer'],
    ] as const;
    for (const [token, status] of expected) {
      const headers = { authorization: `Bearer ${token}` };
      await assertStatus(status, mailer.pause(headers));
      await assertStatus(status, mailer.resume(headers));
      await assertStatus(status, mailer.reset({ from: 1 }, headers));
      await assertStatus(status, mailer.replay({ from: 1 }, headers));
      await assertStatus(status, mailer.setFilter({ tags: null }, headers));
    }
  });
});
