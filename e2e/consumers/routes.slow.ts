/** The routes under `/consumers` on in-process nodes with a fixed master. */

import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { TABLE } from '../../harness/server/consumers/consumer-table.ts';
import {
  append,
  assertStatus,
  frameOf,
  type HasUrl,
  health,
  messages,
  mustAppend,
  replicate,
  request,
  setFaults,
  untilHealth,
} from '../../harness/support/http/client.ts';
import { ConsumerAt, idsOf, LONG_POLL, seqsOf } from '../../harness/support/http/consumers.ts';
import {
  FAST,
  startCluster,
  startMaster,
  startRecovered,
  startSecondary,
} from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { CONSUMERS_MAX, DEAD_MAX } from '../../src/lib/protocol/consumers/limits.ts';
import { memoryBudget, sizeMemoryBudget } from '../../src/lib/server/http/memory-budget.ts';

const JSON_TYPE = { 'content-type': 'application/json' };

const numbered = (count: number) => Array.from({ length: count }, (_, i) => `m${i + 1}`);

/** A cluster with the consumer `mailer` and this many messages. */
async function start(t: TestContext, settings: object = {}, count = 0) {
  const cluster = await startCluster(t);
  if (count > 0) await mustAppend(cluster.master, { messages: numbered(count), w: 'all' });
  return { ...cluster, mailer: await new ConsumerAt(cluster.master).create(settings) };
}

function trim(node: HasUrl, before: number, headers = {}) {
  return request(`${node.url}/messages?before=${before}`, { method: 'DELETE', headers });
}

describe('PUT /consumers/{name}', () => {
  it('returns 201 with the defaults, then 200, and resets omitted limits', async (t) => {
    const { master } = await startCluster(t);
    const mailer = new ConsumerAt(master);
    const limits = { ackTimeoutMs: 30_000, maxAttempts: 5, maxInFlight: 1000 };
    const counts = {
      backlog: 0,
      inFlight: 0,
      dead: 0,
      skipped: 0,
      lagMs: 0,
      oldestUnfinishedMs: 0,
    };
    const fixed = { name: 'mailer', tags: null, from: null, orderBy: null };
    const delays = { delayMs: 0, retryMs: 1000, delayed: 0, acked: 0, paused: false };
    const rates = { maxPerMinute: 0, maxPerKeyPerMinute: 0, rateLimited: false };
    const workers = {
      readyLagMs: 0,
      retrying: 0,
      retentionUsed: 0,
      retentionWaits: false,
      ...rates,
    };
    const described = {
      ...fixed,
      ...limits,
      holdRetention: false,
      ...counts,
      ...delays,
      ...workers,
    };
    const read = async (...expected: Parameters<typeof assertStatus>) => {
      const { lastPullAgoMs: _, ...status } = await assertStatus(...expected);
      return status;
    };
    assert.deepEqual(await read('201 ok', request(mailer.url, { method: 'PUT' })), described);
    const changed = await read('200 ok', mailer.put({ maxAttempts: 2 }));
    assert.deepEqual(changed, { ...described, maxAttempts: 2 });
    assert.deepEqual(await read('200 ok', mailer.put()), described);
    assert.deepEqual(await read('200 ok', mailer.get()), described);
  });

  it('returns 409 for other tags, from or orderBy, but not for the same filter in another order', async (t) => {
    const settings = { tags: [['b', 'a'], ['c']], from: 'end', orderBy: 'order:' };
    const { mailer } = await start(t, settings);
    for (const [setting, value] of Object.entries({ tags: ['a'], from: 1, orderBy: null })) {
      const response = mailer.put({ ...settings, [setting]: value });
      const problem = await assertStatus('409 consumer-differs', response);
      assert.equal(problem.setting, setting);
      assert.match(String(problem.detail), /Unless 'from' is set, a new consumer starts over/);
    }
    const same = await assertStatus(
      '200 ok',
      mailer.put({ ...settings, tags: [['c'], ['a', 'b']] }),
    );
    assert.deepEqual(same.tags, [['a', 'b'], ['c']]);
  });

  it('returns 409 for the 257th consumer, and lists the others by name', async (t) => {
    const master = await startRecovered(t, []);
    const names = numbered(CONSUMERS_MAX);
    for (const name of names) await new ConsumerAt(master, name).create();
    const last = new ConsumerAt(master, 'last');
    assert.equal((await assertStatus('409 too-many-consumers', last.put())).limit, 256);
    const { consumers } = (await request(`${master.url}/consumers`)).body;
    assert.deepEqual(
      consumers.map(({ name }: { name: string }) => name),
      names.toSorted(),
    );
    await assertStatus('200 ok', new ConsumerAt(master, 'm1').delete());
    await assertStatus('201 ok', last.put());
  });

  it('starts at `from`, or with the next message for "end"', async (t) => {
    const { master } = await start(t, {}, 3);
    const consumers = await Promise.all(
      [2, 'end', 5].map((from) => new ConsumerAt(master, `from-${from}`).create({ from })),
    );
    await mustAppend(master, { messages: ['m4', 'm5'], w: 'all' });
    const taken = await Promise.all(consumers.map((consumer) => consumer.take({ max: 9 })));
    assert.deepEqual(taken.map(seqsOf), [[2, 3, 4, 5], [4, 5], [5]]);
  });
});

describe('a bad request to a consumer', () => {
  it('gets a 4xx that names the cause, and changes nothing', async (t) => {
    const { master, mailer } = await start(t, {}, 2);
    const [id] = idsOf(await mailer.take());
    const describeAll = async () =>
      JSON.stringify((await request(`${master.url}/consumers`)).body).replace(
        /"(lag|readyLag|lastPullAgo|oldestUnfinished)Ms":\d+/g,
        '',
      );
    const before = await describeAll();
    const ack = `"ack":["${id}"]`;
    const cases: [target: string, body: string | null, status: string, detail: RegExp][] = [
      ['PUT /a%20b', '{}', '400 bad-request', /name must be 1 to 100/],
      [`GET /${'a'.repeat(101)}`, null, '400 bad-request', /name must be 1 to 100/],
      ['PUT /new', '{', '400 bad-json', /JSON/],
      ['PUT /new', '[]', '400 bad-request', /object/],
      ['PUT /new', '{"max":1}', '400 bad-request', /'max' is for POST \/consumers\/{name}\/pull/],
      ['PUT /new', '{"tags":["a b"]}', '400 bad-tag', /space/],
      ['PUT /new?tags=a', '{}', '400 bad-request', /query parameter 'tags'/],
      ['PUT /mailer', '{"maxAttempts":0}', '400 bad-request', /'maxAttempts'/],
      ['POST /mailer/pull', `{${ack},"max":-1}`, '400 bad-request', /'max'/],
      ['POST /mailer/pull', `{${ack},"extend":["1"]}`, '400 bad-request', /'extend'/],
      [
        'POST /mailer/pull',
        `{${ack}}`.padEnd(2 ** 22 + 1),
        '413 content-too-large',
        /4194304|4 MiB/,
      ],
      ['POST /mailer/retry', '{"seqs":[0]}', '400 bad-request', /'seqs'/],
      ['PUT /mailer', '{"delayMs":-1}', '400 bad-request', /'delayMs'/],
      ['PUT /mailer', '{"delayMs":"30m"}', '400 bad-request', /'delayMs'/],
      ['PUT /mailer', '{"delayMs":31622400001}', '400 bad-request', /'delayMs'/],
      ['PUT /mailer', '{"retryMs":0.5}', '400 bad-request', /'retryMs'/],
      ['POST /mailer/pull', `{${ack},"snooze":["${id}"]}`, '400 bad-request', /'snooze'.*object/],
      [
        'POST /mailer/pull',
        `{${ack},"snooze":[{"id":"${id}"}]}`,
        '400 bad-request',
        /'retryMs'.*got nothing/,
      ],
      [
        'POST /mailer/pull',
        `{"nack":[{"id":"${id}","permanent":1}]}`,
        '400 bad-request',
        /'permanent' must be true or false/,
      ],
      ['POST /mailer/pause', '{"for":"1h"}', '400 bad-request', /unknown field 'for'/],
      ['POST /mailer/reset', null, '400 bad-request', /either 'from'/],
      ['POST /mailer/reset', '{"from":1,"since":"1h"}', '400 bad-request', /either 'from'/],
      ['POST /mailer/reset', '{"from":0}', '400 bad-request', /'from' must be a seq/],
      ['POST /mailer/reset', '{"from":4}', '400 bad-request', /beyond the end.*length is 2/],
      ['POST /mailer/reset', '{"since":1}', '400 bad-request', /'since' must be a string/],
      ['POST /mailer/reset', '{"since":"2026-12-24T18:00"}', '400 bad-request', /time zone/],
      ['POST /mailer/reset', '{"from":1,"newKeys":"no"}', '400 bad-request', /'newKeys'/],
      ['POST /mailer/reset?from=1', '{"from":1}', '400 bad-request', /query parameter 'from'/],
      ['GET /mailer/reset-preview', null, '400 bad-request', /either 'from'/],
      ['GET /mailer/reset-preview?from=first', null, '400 bad-request', /'from' must be a seq/],
      ['GET /mailer/dead?limit=0', null, '400 bad-range', /limit/],
      ['GET /mailer/pull', null, '405 method-not-allowed', /POST/],
      ['GET /mailer/other', null, '404 not-found', /./],
      ['GET /other', null, '404 no-such-consumer', /PUT \/consumers\/other creates it/],
      ['GET /other/dead', null, '404 no-such-consumer', /other/],
      ['DELETE /other', null, '404 no-such-consumer', /other/],
      ['POST /other/pull', '{}', '404 no-such-consumer', /other/],
      ['POST /other/retry', '{}', '404 no-such-consumer', /other/],
      ['POST /other/pause', '{}', '404 no-such-consumer', /other/],
      ['POST /other/reset', '{"from":1}', '404 no-such-consumer', /other/],
      ['GET /other/reset-preview?from=1', null, '404 no-such-consumer', /other/],
    ];
    for (const [target, body, status, detail] of cases) {
      const [method, path] = target.split(' ') as [string, string];
      const options = { method, ...(body !== null && { headers: JSON_TYPE, body }) };
      const response = request(`${master.url}/consumers${path}`, options);
      assert.match((await assertStatus(status, response)).detail, detail, target);
    }
    await assertStatus('400 bad-request', mailer.pull({ ack: [id] }, { prefer: 'wait=soon' }));
    const pull = (options: object) => request(`${mailer.url}/pull`, { method: 'POST', ...options });
    await assertStatus('415 unsupported-media-type', pull({ body: `{${ack}}` }));
    // Any web page can send this request.
    const origin = 'https://example.org';
    await assertStatus('415 unsupported-media-type', pull({ headers: { origin } }));
    assert.equal(await describeAll(), before);
  });

  it('gets 401 without the API token', async (t) => {
    const master = await startRecovered(t, [], { API_TOKEN: 'sesame' });
    const mailer = new ConsumerAt(master);
    const all = [mailer.put(), mailer.get(), mailer.get('/dead'), mailer.pull(), mailer.retry()];
    for (const response of [...all, mailer.delete(), request(`${master.url}/consumers`)])
      await assertStatus('401 unauthorized', response);
  });
});

describe('POST /consumers/{name}/pull', () => {
  it('delivers one message by default, and writes nothing to the log', async (t) => {
    const { master, mailer } = await start(t, {}, 3);
    const { body } = await request(`${mailer.url}/pull`, { method: 'POST' });
    const { id, idempotencyKey } = body.messages[0];
    const { seq, time, message } = (await request(`${master.url}/messages/1`)).body;
    const delivery = { id, seq, time, message, attempt: 1, idempotencyKey };
    assert.deepEqual(body, { messages: [delivery], expired: [] });
    await mailer.until({ backlog: 2, inFlight: 1 });
    for (const _ of ['ack', 'repeated ack'])
      assert.deepEqual((await mailer.pull({ ack: [id], max: 0 })).body, {
        messages: [],
        expired: [],
      });
    await mailer.take({ ack: idsOf(await mailer.take({ max: 9 })) });
    await mailer.until({ backlog: 0, inFlight: 0, lagMs: 0 });
    assert.deepEqual(await messages(master), numbered(3));
  });

  it('delivers only matches, and one message per key at a time', async (t) => {
    const { master, mailer } = await start(t, { tags: ['paid'], orderBy: 'order:' });
    const tags = ['order:1,paid', 'order:1', 'order:1,paid', 'order:2,paid', 'paid'];
    const lists = tags.map((text) => text.split(','));
    await mustAppend(master, { messages: numbered(5), tags: lists, w: 'all' });
    const first = await mailer.take({ max: 9 });
    assert.deepEqual(seqsOf(first), [1, 4, 5]);
    await mailer.until({ tags: ['paid'], backlog: 1, inFlight: 3 });
    assert.deepEqual(seqsOf(await mailer.take({ ack: idsOf(first), max: 9 })), [3]);
  });

  it('counts an attempt for a nack but not for a release, and reports stale ids as expired', async (t) => {
    const { mailer } = await start(t, {}, 1);
    const first = await mailer.take();
    const second = await mailer.take({ release: idsOf(first) });
    const third = await mailer.take({ nack: [{ id: second[0]?.id, retryMs: 0 }] });
    const all = [...first, ...second, ...third];
    assert.deepEqual(
      all.map(({ attempt }) => attempt),
      [1, 1, 2],
    );
    assert.equal(new Set(all.map(({ idempotencyKey }) => idempotencyKey)).size, 1);
    const { body } = await mailer.pull({ extend: idsOf(all) }, LONG_POLL);
    assert.deepEqual(body, { messages: [], expired: idsOf([...first, ...second]) });
  });

  it('gives a result one place in the log, and a successor of the consumer other keys and ids', async (t) => {
    const { master, mailer } = await start(t, {}, 1);
    const [first] = await mailer.take();
    const headers = { 'idempotency-key': first?.idempotencyKey };
    const result = (message: string) => append(master, { message, w: 'majority' }, headers);
    await assertStatus('201 ok', result('mailed'));
    await assertStatus('200 ok', result('mailed'));
    await assertStatus('422 idempotency-key-reused', result('mailed again'));

    assert.deepEqual((await mailer.delete()).body, { name: 'mailer', deleted: true });
    await mailer.create();
    const { body } = await mailer.pull({ ack: [first?.id] });
    assert.deepEqual([seqsOf(body.messages), body.expired], [[1], [first?.id]]);
    assert.notEqual(body.messages[0].idempotencyKey, first?.idempotencyKey);
  });

  it('takes no further message after 1 MiB', async (t) => {
    const { master, mailer } = await start(t);
    for (let i = 0; i < 3; i += 1) await mustAppend(master, { message: 'x'.repeat(600_000), w: 3 });
    assert.deepEqual(seqsOf(await mailer.take({ max: 9 })), [1, 2]);
    assert.deepEqual(seqsOf(await mailer.take({ max: 9 })), [3]);
  });

  it('takes one large message at a time while the memory budget is exhausted', async (t) => {
    const { master, mailer } = await start(t, { maxAttempts: 1 });
    const large = ['a', 'ї'].map((letter) => letter.repeat(100_000));
    await mustAppend(master, { messages: large, w: 3 });
    memoryBudget.responses.bytesMax = 0;
    t.after(() => sizeMemoryBudget(Number.POSITIVE_INFINITY, 0));
    const textsOf = (items: readonly { message: string }[]) => items.map(({ message }) => message);
    for (const message of large) {
      const taken = await mailer.take({ max: 9 });
      assert.deepEqual(textsOf(taken), [message]);
      await mailer.take({ max: 0, nack: taken.map(({ id }) => ({ id, error: 'failed' })) });
    }
    assert.deepEqual(textsOf((await mailer.get('/dead')).body.messages), large);
  });

  it('finds a message behind more blocked messages than one step examines', async (t) => {
    const { master, mailer } = await start(t, { orderBy: 'k' });
    for (let i = 0; i < 2; i += 1)
      await mustAppend(master, { messages: numbered(10_000), tags: ['k1'], w: 'all' });
    await mustAppend(master, { message: 'other', tags: ['k2'], w: 'all' });
    assert.deepEqual(seqsOf(await mailer.take({ max: 9 })), [1, 20_001]);
    await mailer.until({ backlog: 19_999 });
  });
});

describe('a long poll', () => {
  /** Starts a long poll that acknowledges the only message, and resolves when it is waiting. */
  async function startWaiting(t: TestContext, settings: object = {}, signal?: AbortSignal) {
    const cluster = await start(t, settings);
    const { master, mailer, s1 } = cluster;
    await mustAppend(master, { message: 'm1', tags: ['paid'], w: 'all' });
    const ack = idsOf(await mailer.take());
    const copy = new ConsumerAt(s1);
    await copy.until({ inFlight: 1 });
    const poll = mailer.pull({ ack }, LONG_POLL, signal);
    poll.catch(() => {});
    // The ack is replicated while the request is still waiting.
    await copy.until({ inFlight: 0 });
    return { ...cluster, poll };
  }

  for (const tags of [null, ['paid']]) {
    it(`ends when a match of ${JSON.stringify(tags)} is committed, and not before`, async (t) => {
      const { master, secondaries, mailer, poll } = await startWaiting(t, { tags });
      for (const node of secondaries) node.pause();
      await mustAppend(master, { message: 'm2', tags: ['paid'], w: 1 });
      assert.equal((await mailer.get()).body.inFlight, 0);
      for (const node of secondaries) node.resume();
      const { body, headers } = await poll;
      assert.deepEqual(
        [seqsOf(body.messages), headers.get('preference-applied')],
        [[2], 'wait=120'],
      );
    });
  }

  it('returns 200 without messages when its wait ends, and applies at most 120 s', async (t) => {
    const { master, mailer } = await start(t);
    assert.deepEqual((await mailer.pull({}, { prefer: 'wait=0.05' })).body.messages, []);
    await mustAppend(master, { message: 'm1', w: 'all' });
    const { headers } = await mailer.pull({}, { prefer: 'wait=600' });
    assert.equal(headers.get('preference-applied'), 'wait=120');
  });

  for (const settings of [{ orderBy: 'k' }, { maxInFlight: 1 }]) {
    it(`ends when an ack frees the next message under ${JSON.stringify(settings)}`, async (t) => {
      const { master, mailer } = await start(t, settings);
      await mustAppend(master, { messages: numbered(3), tags: ['k'], w: 'all' });
      const ack = idsOf(await mailer.take({ max: 9 }));
      const poll = mailer.take({ max: 9 }, LONG_POLL);
      assert.deepEqual(await mailer.take({}, { prefer: 'wait=0.05' }), []);
      await mailer.take({ ack, max: 0 });
      assert.deepEqual(seqsOf(await poll), [2]);
    });
  }

  it('ends when an ack timeout or the delay of a nack has passed', async (t) => {
    const { mailer } = await start(t, { ackTimeoutMs: 50 }, 1);
    await mailer.take();
    await mailer.until({ inFlight: 0, backlog: 1 });
    await mailer.take();
    const [third] = await mailer.take({}, LONG_POLL);
    assert.equal(third?.attempt, 3);
    await mailer.create();
    await mailer.take({ release: [third.id], max: 0 });
    const [held] = await mailer.take({}, LONG_POLL);
    const [next] = await mailer.take({ nack: [{ id: held?.id, retryMs: 50 }] }, LONG_POLL);
    assert.equal(next?.attempt, (held?.attempt as number) + 1);
  });

  it('gets 404 when the consumer is deleted', async (t) => {
    const { mailer, poll } = await startWaiting(t);
    await assertStatus('200 ok', mailer.delete());
    await assertStatus('404 no-such-consumer', poll);
  });

  it('costs no message an attempt if its client disconnects', async (t) => {
    const abort = new AbortController();
    const { master, secondaries, mailer, poll } = await startWaiting(t, {}, abort.signal);
    abort.abort();
    await assert.rejects(poll);
    await mailer.take({}, { prefer: 'wait=0.05' });
    await mustAppend(master, { message: 'm2', w: 'all' });

    // This client disconnects after its message was taken, while no majority has that change.
    const second = new AbortController();
    for (const node of secondaries) node.pause();
    const pull = mailer.pull({}, LONG_POLL, second.signal);
    await mailer.until({ inFlight: 1 });
    second.abort();
    await assert.rejects(pull);
    // The master sees the closed connection before these later requests.
    for (const path of ['', '/dead']) await mailer.get(path);
    for (const node of secondaries) node.resume();
    const [delivery] = await mailer.take({}, LONG_POLL);
    assert.deepEqual([delivery?.seq, delivery?.attempt], [2, 1]);
  });
});

describe('dead letters', () => {
  it('are listed with their error and in pages, retried, and discarded by an ack', async (t) => {
    const { s1, mailer } = await start(t, { maxAttempts: 1 }, 4);
    const nack = (await mailer.take({ max: 4 })).map(({ id, seq }) => ({ id, error: `"${seq}"` }));
    await mailer.take({ nack });
    const dead = (await mailer.get('/dead')).body.messages;
    const { seq, message, attempt, error } = dead[1];
    assert.deepEqual([dead.length, seq, message, attempt, error], [4, 2, 'm2', 1, '"2"']);
    assert.deepEqual(seqsOf((await mailer.get('/dead?from=2&limit=2')).body.messages), [2, 3]);
    const copy = new ConsumerAt(s1);
    await copy.until({ dead: 4 });
    assert.deepEqual((await copy.get('/dead')).body.messages, dead);

    const poll = mailer.take({ ack: [dead[0].id], max: 9 }, LONG_POLL);
    await mailer.until({ dead: 3 });
    assert.deepEqual((await mailer.retry({ seqs: [1, 3, 99] })).body, { retried: 1 });
    assert.deepEqual(seqsOf(await poll), [3]);
    assert.deepEqual((await mailer.retry()).body, { retried: 2 });
    assert.deepEqual(seqsOf(await mailer.take({ max: 9 })), [2, 4]);
  });

  it('are listed without their message by a secondary that lags', async (t) => {
    const node = await startSecondary(t);
    const origin = { writer: 'first', epochs: [[1, 1]], writers: ['first'] };
    await replicate(node, [{ ...frameOf(1), ...origin, consumers: JSON.stringify(TABLE) }]);
    const dead = { id: 'Zk3-Q1x8TtLm0.2.6', seq: 2, attempt: 5, error: 'no such\nmailbox' };
    assert.deepEqual((await new ConsumerAt(node).get('/dead')).body, { messages: [dead] });
  });

  it('stop the consumer at 10,000, which its responses report', async (t) => {
    const { master, mailer } = await start(t, { maxAttempts: 1, maxInFlight: DEAD_MAX }, DEAD_MAX);
    await mustAppend(master, { message: 'last', w: 'all' });
    while ((await mailer.get()).body.dead < DEAD_MAX) {
      const nack = (await mailer.take({ max: DEAD_MAX / 2 })).map(({ id }) => ({ id }));
      await mailer.take({ nack, max: 0 });
    }
    const { body } = await mailer.pull();
    assert.deepEqual(body.messages, []);
    assert.match(body.stopped, /10000 dead letters/);
    await mailer.until({ stopped: body.stopped, backlog: 1 });
    const dead = (await mailer.get('/dead')).body.messages;
    assert.equal(dead.length, DEAD_MAX);
    assert.deepEqual(seqsOf(await mailer.take({ ack: [dead[0].id] })), [DEAD_MAX + 1]);
  });
});

describe('a trim', () => {
  it('counts unfinished matches as skipped, which one pull reports', async (t) => {
    const { master, s1, mailer } = await start(t, {}, 6);
    await mailer.take({ ack: idsOf(await mailer.take()) });
    await assertStatus('200 ok', trim(master, 5, LONG_POLL));
    await new ConsumerAt(s1).until({ skipped: 3, inFlight: 0, backlog: 2 });
    const [first, second] = [(await mailer.pull()).body, (await mailer.pull()).body];
    assert.deepEqual([first.skipped, seqsOf(first.messages), second.skipped], [3, [5], undefined]);
  });

  it('is reported by the next pull if the first one fails', async (t) => {
    const { master, secondaries, mailer } = await start(t, {}, 3);
    await assertStatus('200 ok', trim(master, 3, LONG_POLL));
    for (const node of secondaries) await setFaults(node, { errorRate: 1 });
    await assertStatus('503 not-replicated', mailer.pull());
    for (const node of secondaries) await setFaults(node, { errorRate: 0 });
    const { body } = await waitFor('a successful pull', async () => {
      const response = await mailer.pull();
      return response.status === 200 && response;
    });
    assert.equal(body.skipped, 2);
  });

  it('waits for a consumer with holdRetention, until it acknowledges or is deleted', async (t) => {
    const { master, mailer } = await start(t, { holdRetention: true }, 6);
    const held = await assertStatus('202 ok', trim(master, 6, { prefer: 'wait=0.2' }));
    assert.deepEqual(held, { start: 1, heldBy: ['mailer'] });
    await mailer.take({ ack: idsOf(await mailer.take({ max: 2 })), max: 0 });
    await untilHealth(master, { start: 3 });
    await mailer.until({ skipped: 0, backlog: 4 });
    await mailer.delete();
    await untilHealth(master, { start: 6 });
  });
});

describe('the consumers of a fixed master', () => {
  it('are served for GET by a secondary, which returns 405 for the rest', async (t) => {
    const { s1, mailer } = await start(t, {}, 3);
    await mailer.take();
    const copy = new ConsumerAt(s1);
    await copy.until({ backlog: 2, inFlight: 1 });
    assert.equal((await request(`${s1.url}/consumers`)).body.consumers[0].name, 'mailer');
    const rejected = await Promise.all([copy.put(), copy.delete(), copy.pull(), copy.retry()]);
    const seen = rejected.map(({ status, headers }) => `${status} ${headers.get('allow')}`);
    assert.deepEqual(seen, ['405 GET, HEAD', '405 GET, HEAD', '405 ', '405 ']);
    await mailer.delete();
    await copy.until({ status: 404 });
  });

  it('return 503 and deliver nothing until a majority has a change, including a deletion', async (t) => {
    const { master, secondaries, mailer } = await start(t, {}, 1);
    const other = await new ConsumerAt(master, 'other').create();
    for (const node of secondaries) await setFaults(node, { errorRate: 1 });
    const deletion = other.delete();
    await other.until({ status: 404 });
    const responses = [deletion, other.delete(), mailer.pull()];
    await Promise.all(responses.map((response) => assertStatus('503 not-replicated', response)));
    for (const node of secondaries) await setFaults(node, { errorRate: 0 });
    await other.until({ status: 404 });
    await mailer.until({ inFlight: 0, backlog: 1 });
  });

  it('are recovered by a master without a disk, and sent to a secondary without one', async (t) => {
    const { master, s1, s2, mailer } = await start(t, {}, 4);
    const taken = await mailer.take({ max: 3 });
    await mailer.take({ ack: idsOf(taken.slice(0, 2)), max: 0 });
    await new ConsumerAt(s1).until({ inFlight: 1 });
    await s2.stop();
    const empty = await startSecondary(t, { NODE_ID: 's2', PORT: s2.port });
    // This process may still have connections to the previous s2.
    await waitFor('s2 to be complete', async () => (await health(empty).catch(() => {}))?.complete);
    await new ConsumerAt(empty).until({ inFlight: 1, backlog: 1 });

    await master.stop();
    const next = await startRecovered(t, [s1.port, s2.port], FAST);
    const recovered = new ConsumerAt(next);
    await untilHealth(next, { status: 'ok' });
    const { body } = await recovered.pull({ ack: idsOf(taken.slice(2)), max: 9 }, LONG_POLL);
    assert.deepEqual([seqsOf(body.messages), body.expired], [[4], []]);
  });

  it('get 503 while the master is recovering, even for GET', async (t) => {
    const master = await startMaster(t, [await freePort(), await freePort()]);
    const mailer = new ConsumerAt(master);
    for (const response of [request(`${master.url}/consumers`), mailer.put(), mailer.pull()])
      await assertStatus('503 recovering', response);
  });

  it('report the share of RETAIN_MS that an unfinished message has used', async (t) => {
    const retainMs = 3_600_000;
    const master = await startMaster(t, [], { RETAIN_MS: String(retainMs) });
    const mailer = await new ConsumerAt(master).create();
    const startedAt = performance.now();
    await mustAppend(master, { message: 'm1' });
    const readUsedMs = async () => (await mailer.get()).body.retentionUsed * retainMs;
    await waitFor('the share to grow', async () => (await readUsedMs()) >= 50);
    assert((await readUsedMs()) <= performance.now() - startedAt);
  });

  it('have metrics at the master only', async (t) => {
    const { master, s1, mailer } = await start(t, { maxAttempts: 1 }, 7);
    await trim(master, 2, LONG_POLL);
    await mailer.take({ nack: [{ id: (await mailer.take({ max: 3 }))[0]?.id }], max: 0 });
    const samplesOf = async ({ url }: HasUrl) => {
      const text: string = (await request(`${url}/metrics`)).body;
      const samples = text.matchAll(/^replicated_log_consumer_(\w+)\{consumer="mailer"\} (.+)$/gm);
      return Object.fromEntries([...samples].map(([, name, value]) => [name, Number(value)]));
    };
    const { lag_seconds, ready_lag_seconds, last_pull_age_seconds, ...counts } = await waitFor(
      'the ages to grow',
      async () => {
        const samples = await samplesOf(master);
        const ages = [
          samples.lag_seconds,
          samples.ready_lag_seconds,
          samples.last_pull_age_seconds,
        ];
        return ages.every((age) => age > 0) && samples;
      },
    );
    const expected = { backlog_messages: 3, in_flight_messages: 2, dead_letters: 1 };
    const zeros = { delayed_messages: 0, acked_messages_total: 0, paused: 0 };
    const workers = { stopped: 0, retrying_messages: 0, rate_limited: 0 };
    const { oldest_unfinished_seconds, ...exact } = counts;
    assert(oldest_unfinished_seconds >= lag_seconds);
    const retention = { retention_used_ratio: 0, holds_retention: 0 };
    assert.deepEqual(exact, {
      ...expected,
      ...zeros,
      ...workers,
      ...retention,
      skipped_messages_total: 1,
    });
    await new ConsumerAt(s1).until({ dead: 1 });
    assert.deepEqual(await samplesOf(s1), {});
  });
});
