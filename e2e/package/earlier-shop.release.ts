/**
 * The shop takes over the log, the consumers, the files and the unfinished jobs of earlier shops.
 *
 * Each fixture is the `SHOP_DIR` of that release's shop, by path, with the keys in hex. It has the customers c1 and
 * c2, whose erasure is waiting, and four orders: `finished` has its receipt, the receipt of `failing` has failed once,
 * that of `waiting` is undelivered, and `unpaid` is not reminded yet. The mailer and the eraser are paused.
 */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';

const RECEIPT = 'Your receipt';
const REMINDER = 'Please pay your order';

function unpackFixture(t: TestContext, release: string): string {
  const directory = newDirectory(t);
  const files: Record<string, string> = JSON.parse(
    textOf(`e2e/package/fixtures/shop-${release}.json`),
  );
  for (const [path, content] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(directory, path)), { recursive: true });
    fs.writeFileSync(join(directory, path), content, path.startsWith('keys/') ? 'hex' : 'utf8');
  }
  return directory;
}

async function startShop(t: TestContext, SHOP_DIR: string, remindAfterMs: number) {
  const line = [process.execPath, '--import', 'tsx', join(ROOT, 'examples/shop/src/main.ts')];
  const run = new CommandRun(t, line, {
    TSX_TSCONFIG_PATH: join(ROOT, 'tsconfig.json'),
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
    url,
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

for (const release of ['0.4.0', '0.5.0']) {
  describe(`the shop, with the data of the shop of ${release}`, () => {
    it('finishes each job once', async (t) => {
      const data = unpackFixture(t, release);
      const outbox = join(data, 'outbox');
      const shop = await startShop(t, data, 0);
      for (const name of ['mailer', 'eraser']) await shop.log.resumeConsumer(name);
      for (const name of ['reminder', 'mailer', 'eraser']) await shop.untilIdle(name);
      const unfinished = [`failing: ${RECEIPT}`, `unpaid: ${REMINDER}`, `waiting: ${RECEIPT}`];
      assert.deepEqual(takeMails(outbox), unfinished);
      assert.deepEqual(fs.readdirSync(join(data, 'keys')).sort(), ['customer-c1', 'email-hash']);
      assert.equal((await shop.log.read({ tags: ['mail-sent'] })).messages.length, 4);
      assert.match(shop.run.errors, /lacks the filter to:mailer/);
      await shop.stop();

      await t.test('and moves to the tag to:mailer without a repeat', async (t) => {
        const first = await startShop(t, data, 3_600_000);
        await waitFor('the warning', () => /lacks the filter/.test(first.run.errors));
        // A worker that has not started yet would be rejected after the change.
        await first.buy('before');
        await first.untilIdle('mailer');
        assert.deepEqual(takeMails(outbox), [`before: ${RECEIPT}`]);
        await first.log.setConsumerFilter('mailer', { tags: ['to:mailer'] });
        await first.stop();
        const second = await startShop(t, data, 3_600_000);
        await second.buy('tagged');
        await second.untilIdle('mailer');
        await second.stop();
        assert.deepEqual(takeMails(outbox), [`tagged: ${RECEIPT}`]);
        assert.doesNotMatch(second.run.errors, /lacks the filter/);
      });
    });

    for (const action of ['resumes', 'rebuilds']) {
      it(`knows the paid orders, and ${action} the read model`, async (t) => {
        const data = unpackFixture(t, release);
        if (action === 'rebuilds') fs.rmSync(join(data, 'orders.json'));
        const shop = await startShop(t, data, 3_600_000);
        const cancellation = { method: 'PUT', body: '{}' };
        const { status } = await fetch(`${shop.url}/orders/finished/cancellation`, cancellation);
        assert.equal(status, 409);
        await shop.log.resumeConsumer('mailer');
        await shop.buy('later');
        await waitFor('the receipts and the revenue of four orders', async () => {
          const view = await (await fetch(`${shop.url}/orders`)).text();
          return view.match(/Your receipt/g)?.length === 4 && view.includes(`:${4 * 450},`);
        });
        await shop.stop();
      });
    }
  });
}
