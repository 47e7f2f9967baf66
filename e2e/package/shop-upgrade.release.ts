/** The shop takes over the log, the consumers and the unfinished jobs of the shop of 0.5.0. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { ROOT } from '../../harness/manual/pages.ts';
import { missingHistory, releasedFolder } from '../../harness/releases/history.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';

const RECEIPT = 'Your receipt';
const REMINDER = 'Please pay your order';

/** Starts the shop of the checkout at `root`, with that checkout's client and node. */
async function startShop(t: TestContext, root: string, SHOP_DIR: string, remindAfterMs: number) {
  const line = [process.execPath, '--import', 'tsx', join(root, 'examples/shop/src/main.ts')];
  const run = new CommandRun(t, line, {
    TSX_TSCONFIG_PATH: join(root, 'tsconfig.json'),
    SHOP_DIR,
    SHOP_PORT: '0',
    REMIND_AFTER_MS: `${remindAfterMs}`,
  });
  const findUrls = () => /The shop is at (\S+), and its log at (\S+)\n/.exec(run.output);
  const [, url, node = ''] = await waitFor('the shop', findUrls, 3 * DEADLINE_MS);
  const log = new ReplicatedLogClient({ nodes: [node], signal: t.signal });
  // The request id names the order or the customer.
  const send = async (method: string, path: string, body = {}) => {
    const headers = { 'x-request-id': path.split('/')[2] as string };
    const response = await fetch(url + path, { method, headers, body: JSON.stringify(body) });
    assert.equal(response.status, 200, path);
  };
  const place = (order: string) => send('PUT', `/orders/${order}`, { customer: 'c1', item: 'tea' });
  return {
    log,
    run,
    send,
    place,
    buy: (order: string) => place(order).then(() => send('PUT', `/orders/${order}/payment`)),
    untilIdle: (name: string) =>
      waitFor(`the ${name} to finish`, async () => {
        const consumer = (await log.consumers()).find((each) => each.name === name);
        return consumer && consumer.backlog + consumer.inFlight + consumer.dead === 0;
      }),
    stop() {
      run.child.kill('SIGINT');
      return run.succeeded();
    },
  };
}

/** Removes the mails, so that the outbox cannot hide a repeat. Returns their orders and subjects. */
function takeMails(outbox: string): string[] {
  const mails = fs.readdirSync(outbox).map((name) => {
    const text = fs.readFileSync(join(outbox, name), 'utf8');
    return text.replace(/.*Subject: (.+)\nX-Request-Id: (.+)\n/s, '$2: $1');
  });
  fs.rmSync(outbox, { recursive: true });
  return mails.sort();
}

it('finishes each job of the shop of 0.5.0 once', { skip: missingHistory }, async (t) => {
  const paths = ['examples/shop', 'src', 'package.json', 'tsconfig.json'];
  const released = releasedFolder(t, '0.5.0', ...paths);
  fs.symlinkSync(join(ROOT, 'node_modules'), join(released, 'node_modules'));
  const data = newDirectory(t);
  const outbox = join(data, 'outbox');

  const older = await startShop(t, released, data, 3_600_000);
  for (const id of ['c1', 'c2']) await older.send('PUT', `/customers/${id}`, { email: `${id}@x` });
  await older.buy('finished');
  await older.untilIdle('mailer');
  assert.deepEqual(takeMails(outbox), [`finished: ${RECEIPT}`]);
  // A file in place of the outbox makes each mail fail.
  fs.writeFileSync(outbox, '');
  await older.buy('failing');
  await waitFor('a failed mail', () => /the mail of request failing failed/.test(older.run.errors));
  for (const name of ['mailer', 'eraser']) await older.log.pauseConsumer(name);
  await older.buy('waiting');
  await older.place('unpaid');
  await older.send('DELETE', '/customers/c2');
  await older.stop();
  fs.rmSync(outbox);
  const countKeys = () => fs.readdirSync(join(data, 'keys')).length;
  const keys = countKeys();

  const current = await startShop(t, ROOT, data, 0);
  for (const name of ['mailer', 'eraser']) await current.log.resumeConsumer(name);
  for (const name of ['reminder', 'mailer', 'eraser']) await current.untilIdle(name);
  const unfinished = [`failing: ${RECEIPT}`, `unpaid: ${REMINDER}`, `waiting: ${RECEIPT}`];
  assert.deepEqual(takeMails(outbox), unfinished);
  assert.equal(countKeys(), keys - 1);
  assert.equal((await current.log.read({ tags: ['mail-sent'] })).messages.length, 4);
  assert.match(current.run.errors, /lacks the filter to:mailer/);
  await current.stop();

  await t.test('and can be rolled back', async (t) => {
    const shop = await startShop(t, released, data, 3_600_000);
    await shop.buy('later');
    await shop.untilIdle('mailer');
    await shop.stop();
    assert.deepEqual(takeMails(outbox), [`later: ${RECEIPT}`]);
  });

  await t.test('and moves to the tag to:mailer without a repeat', async (t) => {
    const first = await startShop(t, ROOT, data, 3_600_000);
    await waitFor('the warning', () => /lacks the filter/.test(first.run.errors));
    // A worker that has not started yet would be rejected after the change.
    await first.buy('before');
    await first.untilIdle('mailer');
    assert.deepEqual(takeMails(outbox), [`before: ${RECEIPT}`]);
    await first.log.setConsumerFilter('mailer', { tags: ['to:mailer'] });
    await first.stop();
    const second = await startShop(t, ROOT, data, 3_600_000);
    await second.buy('tagged');
    await second.untilIdle('mailer');
    await second.stop();
    assert.deepEqual(takeMails(outbox), [`tagged: ${RECEIPT}`]);
    assert.doesNotMatch(second.run.errors, /lacks the filter/);
  });
});
