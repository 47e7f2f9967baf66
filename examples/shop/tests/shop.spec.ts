/** Tests the shop over HTTP, each test with a real log of its own. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { ReplicatedLogClient } from 'replicated-log';
import { type StartLogOptions, startLog } from 'replicated-log/testing';
import { type ShopOptions, startShop } from '../src/shop.ts';

const ANN = { email: 'ann@example.org' };
const TEA = { customer: 'c1', item: 'tea' };

const root = fs.mkdtempSync(join(tmpdir(), 'shop-'));
process.once('exit', () => fs.rmSync(root, { recursive: true }));
const newDirectory = () => fs.mkdtempSync(join(root, 'data-'));

/** Starts a log and a shop, in which the customer `c1` is registered. */
async function setUp(t: TestContext, options: StartLogOptions & Partial<ShopOptions> = {}) {
  const { nodes, env, directory = newDirectory() } = options;
  const server = await startLog({ nodes, env });
  const log = new ReplicatedLogClient({ nodes: server.urls });
  const shop = await startShop({ log, directory, port: 0, remindAfterMs: 3_600_000, ...options });
  const stop = () => shop.stop().then(server.stop);
  t.after(stop);

  const request = (method: string, path: string, body?: unknown) => {
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    return fetch(shop.url + path, { method, body: text, headers: { 'x-request-id': 'r1' } });
  };
  const put = async (path: string, body?: unknown) => (await request('PUT', path, body)).status;
  const view = async () => JSON.parse(await (await request('GET', '/orders')).text());
  const buy = async (order: string) => {
    assert.equal(await put(`/orders/${order}`, TEA), 200);
    assert.equal(await put(`/orders/${order}/payment`), 200);
  };
  const untilIdle = (name: string) =>
    eventually(async () => {
      const { backlog, inFlight } = await log.consumer(name);
      assert.equal(backlog + inFlight, 0);
    });
  const untilRevenue = (cents: number) =>
    eventually(async () => assert.equal((await view()).revenueCents, cents));
  assert.equal(await put('/customers/c1', ANN), 200);
  return { server, log, shop, directory, stop, request, put, view, buy, untilIdle, untilRevenue };
}

/** Repeats a check until it passes, for up to 30 s. */
async function eventually(check: () => unknown): Promise<void> {
  for (const end = Date.now() + 30_000; ; await sleep(20)) {
    try {
      await check();
      return;
    } catch (error) {
      if (Date.now() > end) throw error;
    }
  }
}

function readOutbox(directory: string): string[] {
  const outbox = join(directory, 'outbox');
  return fs.readdirSync(outbox).map((name) => fs.readFileSync(join(outbox, name), 'utf8'));
}

test('an address has one owner, until that customer is erased', async (t) => {
  const { put, request } = await setUp(t);
  const bob = { email: 'bob@example.org' };
  const statuses = await Promise.all(['c2', 'c3', 'c4'].map((id) => put(`/customers/${id}`, bob)));
  assert.deepEqual(statuses.sort(), [200, 409, 409]);
  assert.equal(await put('/customers/c5', { email: 'ANN@example.org' }), 409);
  await request('DELETE', '/customers/c1');
  assert.equal(await put('/customers/c1', ANN), 409, 'an id is never reused');
  assert.equal(await put('/customers/c5', ANN), 200);
  await request('DELETE', '/customers/c1');
  assert.equal(await put('/customers/c6', ANN), 409, 'a repeated erasure frees nothing');
});

test('an order is paid or cancelled, never both', async (t) => {
  const { put, log } = await setUp(t);
  await put('/orders/o1', TEA);
  const statuses = await Promise.all([put('/orders/o1/payment'), put('/orders/o1/cancellation')]);
  assert.deepEqual(statuses.sort(), [200, 409]);
  const { messages } = await log.read({ tags: [['order-paid'], ['order-cancelled']] });
  assert.equal(messages.length, 1);
});

test('a receipt has the request id, and is sent once despite a repeat and a replay', async (t) => {
  const { buy, log, directory, untilIdle } = await setUp(t);
  await buy('o1');
  await buy('o1');
  await untilIdle('mailer');
  await log.resetConsumer('mailer', { from: 1 });
  await untilIdle('mailer');
  assert.equal((await log.consumer('mailer')).acked, 2);
  const receipt = 'To: ann@example.org\nSubject: Your receipt\nX-Request-Id: r1\n';
  assert.deepEqual(readOutbox(directory), [receipt]);
  assert.equal((await log.read({ tags: ['mail-sent'] })).messages.length, 1);
});

test('an unpaid order gets a reminder, which never follows a payment', async (t) => {
  const { put, buy, log, view, untilIdle } = await setUp(t, { remindAfterMs: 0 });
  await put('/orders/unpaid', TEA);
  await Promise.all(Array.from({ length: 20 }, (_, index) => buy(`o${index}`)));
  await untilIdle('reminder');
  await eventually(async () => {
    const [unpaid, ...paid] = (await view()).orders.reverse();
    assert.deepEqual(unpaid.mails, ['Please pay your order']);
    for (const { mails } of paid) assert.equal(mails.at(-1), 'Your receipt');
  });
  for (let index = 0; index < 20; index += 1) {
    const tags = ['order-paid', 'order-reminded'].map((type) => [type, `order:o${index}`]);
    assert.match((await log.read({ tags, last: 1 })).messages.join(), /order-paid/);
  }
});

test('erasure deletes the key, and leaves no address in tags or dead letters', async (t) => {
  const sendMail = () => Promise.reject(new Error(`unknown recipient ${ANN.email}`));
  const { buy, log, request, directory, untilIdle } = await setUp(t, { sendMail });
  await untilIdle('mailer');
  await log.createConsumer('mailer', { tags: ['to:mailer'], orderBy: 'order:', maxAttempts: 1 });
  await buy('o1');
  await eventually(async () => assert.equal((await log.deadLetters('mailer')).length, 1));
  assert.deepEqual(await (await request('GET', '/customers/c1')).json(), ANN);
  await request('DELETE', '/customers/c1');
  assert.equal((await request('GET', '/customers/c1')).status, 404);
  await untilIdle('eraser');
  assert.deepEqual(fs.readdirSync(join(directory, 'keys')), ['email-hash']);
  const stored: unknown[] = await log.deadLetters('mailer');
  for await (const entry of log.readAll()) stored.push(entry);
  assert.doesNotMatch(JSON.stringify(stored), /example\.org/);
});

test('loses and repeats nothing when the master is killed', async (t) => {
  const { server, buy, directory, untilRevenue } = await setUp(t, { nodes: 3 });
  await buy('o1');
  const master = await server.master();
  await Promise.all([buy('o2'), master.kill(), buy('o3')]);
  await buy('o4');
  await untilRevenue(4 * 450);
  await eventually(() => assert.equal(readOutbox(directory).length, 4));
});

test('the read model resumes from its last save, as after a crash', async (t) => {
  const options = { directory: newDirectory(), env: { DATA_DIR: newDirectory() } };
  const file = join(options.directory, 'orders.json');
  const first = await setUp(t, options);
  await first.buy('o1');
  await eventually(() => assert.match(fs.readFileSync(file, 'utf8'), /"revenueCents":450/));
  // The changed item shows that the next start uses the file, and does not rebuild it.
  const saved = fs.readFileSync(file, 'utf8').replace('tea', 'saved tea');
  await first.buy('o2');
  await first.stop();
  fs.writeFileSync(file, saved);
  const second = await setUp(t, options);
  await second.untilRevenue(900);
  assert.equal((await second.view()).orders[1].item, 'saved tea');
});

test('the read model is rebuilt for a restored log, and for another log', async (t) => {
  const [directory, DATA_DIR, backup] = [newDirectory(), newDirectory(), newDirectory()];
  for (const [index, order] of ['o1', 'o2', 'o3', 'o4'].entries()) {
    const { buy, untilRevenue, stop } = await setUp(t, { directory, env: { DATA_DIR } });
    await buy(order);
    await untilRevenue((index + 1) * 450);
    await stop();
    if (order === 'o1') fs.cpSync(DATA_DIR, backup, { recursive: true });
  }
  const restored = await setUp(t, { directory, env: { DATA_DIR: backup } });
  await restored.untilRevenue(450);
  await restored.stop();
  await (await setUp(t, { directory })).untilRevenue(0);
});

test('rejects bad requests, and skips the messages of other programs', async (t) => {
  const { put, buy, log, untilRevenue } = await setUp(t);
  const cases: [string, unknown, number][] = [
    ['/customers/c2', '{', 400],
    ['/customers/c2', 'null', 400],
    ['/customers/c2', { email: 'a@b\nBcc: c' }, 400],
    ['/customers/c2', { email: 'a'.repeat(5000) }, 413],
    ['/customers/ann@example.org', ANN, 400],
    ['/orders/o1', { ...TEA, item: '<b>' }, 400],
    ['/orders/o1', { ...TEA, customer: 'c2' }, 404],
    ['/orders/o1/payment', {}, 404],
    ['/orders/o1/refund', {}, 404],
  ];
  for (const [path, body, status] of cases) assert.equal(await put(path, body), status, path);
  await log.append('Hello', { tags: ['order-paid', 'to:mailer'] });
  await buy('o1');
  await untilRevenue(450);
  await eventually(async () => assert.equal((await log.consumer('mailer')).dead, 1));
});

test('a failure names its worker', async (t) => {
  const { shop, log, untilIdle } = await setUp(t);
  await untilIdle('mailer');
  const failed = assert.rejects(shop.running, /the mailer stopped: .*no-such-consumer/);
  await log.deleteConsumer('mailer');
  await failed;
});

test('stopping closes live updates, and lets a running handler finish', async (t) => {
  let finishMail: (() => void) | undefined;
  const sendMail = () => new Promise<void>((resolve) => (finishMail = resolve));
  const { shop, log, buy, request } = await setUp(t, { sendMail });
  const live = await request('GET', '/live');
  await buy('o1');
  await eventually(() => assert(finishMail));
  const stopped = shop.stop();
  await assert.rejects(live.text());
  finishMail?.();
  await stopped;
  assert.equal((await log.consumer('mailer')).acked, 1);
});
