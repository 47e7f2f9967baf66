/** The examples as the package's users get them: from the tarball, outside the checkout. */

import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { checkShop, NPM_ENV, runIn } from '../../harness/deploy/shop.ts';
import { copyProject } from '../../harness/deploy/tarball.ts';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { launch, skip } from '../../harness/ui/browser/browser.ts';

const WEBHOOKS_OF_ANN = `pending for ann: retrying, blocked
/ann received created
/ann received paid
replaying ann
/ann received created
/ann received paid
`;

/** Runs the command of `npm start`, with the shop's own log. */
async function startShop(t: TestContext, directory: string) {
  const { scripts } = JSON.parse(textOf('examples/shop/package.json'));
  const line = ['sh', '-c', `cd "$0" && ${scripts.start}`, directory];
  const run = new CommandRun(t, line, { ...NPM_ENV, SHOP_PORT: '0' });
  const findUrl = () => /The shop is at (\S+),/.exec(run.output)?.[1];
  const url = await waitFor('the shop', findUrl, 3 * DEADLINE_MS);
  const stop = async () => {
    run.child.kill('SIGINT');
    assert.match(await run.succeeded(), /The shop has stopped/);
  };
  return { url, run, stop };
}

it('pins the tools of the shop to the versions of this project', () => {
  const { devDependencies: ours } = JSON.parse(textOf('package.json'));
  const shop = JSON.parse(textOf('examples/shop/package.json'));
  const { 'replicated-log': source, ...tools } = { ...shop.dependencies, ...shop.devDependencies };
  assert.match(source, /^file:/, "the name on the npm registry is not this project's");
  for (const [name, version] of Object.entries(tools)) assert.equal(version, ours[name], name);
});

it('runs the examples from an installed package', async (suite) => {
  const project = await copyProject(newDirectory(suite));
  const installed = join(project, 'node_modules/replicated-log');

  await suite.test('the small programs, with Node alone and with tsx', async (t) => {
    const { master } = await processes.startCluster(t);
    const programs = fs.readdirSync(join(ROOT, 'examples')).filter((name) => name.endsWith('.ts'));
    for (const name of programs.filter((name) => name !== 'nodes.ts')) {
      for (const command of [
        `node '${installed}/dist/examples/${name.replace(/ts$/, 'js')}'`,
        `'${ROOT}node_modules/.bin/tsx' '${installed}/examples/${name}'`,
      ]) {
        const output = await runIn(project, `NODES=${master.url} ${command} --count 2`);
        if (name === 'webhooks.ts')
          assert.equal(output.replace('/bob received created\n', ''), WEBHOOKS_OF_ANN);
        else assert.match(output, /shows 'mine' at seq|each once, in order/);
      }
    }
  });

  const directory = await checkShop(project);

  await suite.test('the shop keeps its log when it is killed, and stops on SIGINT', async (t) => {
    const register = async (url: string, id: string) => {
      const body = JSON.stringify({ email: 'bob@example.org' });
      return (await fetch(`${url}/customers/${id}`, { method: 'PUT', body })).status;
    };
    const first = await startShop(t, directory);
    assert.equal(await register(first.url, 'c1'), 200);
    first.run.child.kill('SIGKILL');
    const [, log = ''] = /its log at (\S+)/.exec(first.run.output) ?? [];
    await waitFor('its log to exit', async () => !(await fetch(`${log}/livez`).catch(() => null)));
    const second = await startShop(t, directory);
    assert.equal(await register(second.url, 'c2'), 409);
    await second.stop();
  });

  await suite.test("the shop's page shows orders live, and data as text", { skip }, async (t) => {
    const shop = await startShop(t, directory);
    const context = await (await launch()).newContext();
    t.after(() => context.close());
    context.setDefaultTimeout(DEADLINE_MS);
    const email = '<b>ann</b>@example.org';
    await fetch(`${shop.url}/customers/c3`, { method: 'PUT', body: JSON.stringify({ email }) });
    await context.addInitScript("localStorage.customer = 'c3'");
    const [buyer, watcher] = [await context.newPage(), await context.newPage()];
    for (const page of [buyer, watcher]) await page.goto(shop.url);
    await buyer.getByText(`Signed in as ${email}`).waitFor();
    for (const name of ['Order tea', 'Pay']) await buyer.getByRole('button', { name }).click();
    for (const text of ['Revenue: €4.50', 'Your receipt']) await watcher.getByText(text).waitFor();
    await buyer.getByRole('button', { name: 'Erase my data' }).click();
    await buyer.getByLabel('E-mail address').fill('bob@example.org');
    await buyer.getByRole('button', { name: 'Register' }).click();
    await buyer.getByText('the e-mail address is taken').waitFor();
    await shop.stop();
    await watcher.getByText('Reconnecting').waitFor();
  });

  /** Starts the shop, and opens its page as a new customer. */
  const openPage = async (t: TestContext, customer: string) => {
    const { url, stop } = await startShop(t, directory);
    const context = await (await launch()).newContext();
    t.after(() => context.close());
    context.setDefaultTimeout(DEADLINE_MS);
    const put = (path: string, body = {}) =>
      fetch(url + path, { method: 'PUT', body: JSON.stringify(body) });
    await put(`/customers/${customer}`, { email: `${customer}@example.org` });
    await context.addInitScript(`localStorage.customer = '${customer}'`);
    const page = await context.newPage();
    await page.goto(url);
    return { page, put, stop };
  };

  await suite.test(
    "the shop's page keeps a click and the focus in updates",
    { skip },
    async (t) => {
      const { page, put, stop } = await openPage(t, 'c4');
      await put('/orders/mug', { customer: 'c4', item: 'mug' });
      const row = page.getByRole('row', { name: 'mug' });
      await row.getByRole('button', { name: 'Pay' }).focus();
      await put('/orders/tea', { customer: 'c4', item: 'tea' });
      await page.getByRole('row', { name: /tea.*open/ }).waitFor();
      assert.equal(await row.locator(':focus').count(), 1);
      await row.getByRole('button', { name: 'Pay' }).hover();
      await page.mouse.down();
      await put('/orders/tea/cancellation');
      await page.getByText('cancelled').waitFor();
      await page.mouse.up();
      await row.getByText('paid').waitFor();
      await stop();
    },
  );

  await suite.test("the shop's page keeps the order id and user after 503", { skip }, async (t) => {
    const { page, stop } = await openPage(t, 'c5');
    const unavailable = { status: 503, json: { error: 'the outcome is unknown' } };
    const orderTea = async () => {
      const response = page.waitForResponse('**/orders/*');
      await page.getByRole('button', { name: 'Order tea' }).click();
      return (await response).url();
    };
    const notice = page.getByText(unavailable.json.error);
    await page.route('**/orders/*', (route) => route.fulfill(unavailable));
    const first = await orderTea();
    await notice.waitFor();
    await page.unroute('**/orders/*');
    assert.equal(await orderTea(), first);
    await notice.waitFor({ state: 'hidden' });
    assert.notEqual(await orderTea(), first);

    await page.route('**/customers/*', (route) => route.fulfill(unavailable));
    await page.reload();
    await notice.waitFor();
    assert(await page.getByLabel('E-mail address').isHidden());
    await page.unroute('**/customers/*');
    await page.getByText('Signed in as c5@example.org').waitFor();
    await stop();
  });
});
