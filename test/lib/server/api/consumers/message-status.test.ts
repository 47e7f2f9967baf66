/** `GET /consumers/{name}/messages/{seq}` on one in-process node. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { assertStatus, mustAppend, request } from '../../../../../harness/support/http/client.ts';
import { ConsumerAt, idsOf } from '../../../../../harness/support/http/consumers.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';

const HOUR_MS = 3_600_000;

function getStatus(consumer: ConsumerAt, seq: number) {
  return assertStatus('200 ok', consumer.get(`/messages/${seq}`));
}

it('returns the fields of the pending list, or waiting or finished', async (t) => {
  const master = await startRecovered(t, []);
  const tags = ['k:a', 'k:b', 'k:c', 'k:d', 'k:e', 'k:a', 'k:c', 'k:f'].map((key) => [key]);
  await mustAppend(master, { messages: tags.flat(), tags });
  const mailer = await new ConsumerAt(master).create({ orderBy: 'k:' });
  const [first, second, third, fourth] = idsOf(await mailer.take({ max: 5 }));
  const nack = [
    { id: first, error: 'busy', retryMs: HOUR_MS },
    { id: second, error: 'gone', permanent: true },
  ];
  await mailer.take({ nack, ack: [third], snooze: [{ id: fourth, retryMs: HOUR_MS }], max: 0 });
  const { messages } = (await mailer.get('/pending')).body;
  const [retrying, , snoozed] = messages;
  for (const expected of [
    { seq: 1, state: 'retrying', attempt: 1, key: 'k:a', error: 'busy', dueAt: retrying.dueAt },
    { seq: 2, state: 'dead', attempt: 1, key: 'k:b', error: 'gone' },
    { seq: 3, state: 'finished', key: 'k:c' },
    { seq: 4, state: 'snoozed', attempt: 0, key: 'k:d', dueAt: snoozed.dueAt },
    { seq: 5, state: 'in-flight', attempt: 1, key: 'k:e' },
    { seq: 6, state: 'blocked', attempt: 0, key: 'k:a' },
    { seq: 8, state: 'waiting', attempt: 0, key: 'k:f' },
  ])
    assert.deepEqual(await getStatus(mailer, expected.seq), expected);
});

it('returns the end of delayMs as the due time of a waiting message', async (t) => {
  const master = await startRecovered(t, []);
  await mustAppend(master, { message: 'm1' });
  const mailer = await new ConsumerAt(master).create({ delayMs: HOUR_MS });
  const { time } = (await request(`${master.url}/messages/1`)).body;
  const dueAt = new Date(Date.parse(time) + HOUR_MS).toISOString();
  assert.deepEqual(await getStatus(mailer, 1), { seq: 1, state: 'waiting', attempt: 0, dueAt });
});

it('returns a problem for a message that has no status, and for a bad request', async (t) => {
  const master = await startRecovered(t, []);
  await mustAppend(master, { messages: ['m1', 'm2', 'm3'], tags: [['job'], ['job'], ['other']] });
  const mailer = await new ConsumerAt(master).create({ tags: ['job'] });
  await assertStatus('200 ok', request(`${master.url}/messages?before=2`, { method: 'DELETE' }));
  assert.equal((await assertStatus('410 trimmed', mailer.get('/messages/1'))).start, 2);
  assert.equal((await assertStatus('404 not-matched', mailer.get('/messages/3'))).name, 'mailer');
  assert.equal((await assertStatus('404 not-found', mailer.get('/messages/4'))).length, 3);
  await assertStatus('404 no-such-consumer', new ConsumerAt(master, 'other').get('/messages/2'));
  for (const seq of ['0', '-1', '1.5', '02', 'x', '9007199254740992', '2?key=a'])
    await assertStatus('400 bad-request', mailer.get(`/messages/${seq}`));
  for (const path of ['/messages', '/messages/', '/messages/2/', '/messages/2/3'])
    assert.match((await assertStatus('404 not-found', mailer.get(path))).detail, /no route/);
});
