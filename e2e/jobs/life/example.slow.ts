/** `examples/converter/` from the installed package, started with the command of docs/build/job-life.md. */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { copyProject, installedProject } from '../../../harness/deploy/tarball.ts';
import { examplesOf } from '../../../harness/manual/examples.ts';
import { textOf } from '../../../harness/manual/pages.ts';
import { CommandRun } from '../../../harness/support/command.ts';
import { newDirectory } from '../../../harness/support/directory.ts';
import { setFaults } from '../../../harness/support/http/client.ts';
import { startElected } from '../../../harness/support/nodes/local.ts';
import { DEADLINE_MS, waitFor } from '../../../harness/support/wait.ts';
import { launch, skip } from '../../../harness/ui/browser/browser.ts';

const COMMAND = examplesOf(textOf('docs/build/job-life.md'))[0]?.text ?? assert.fail('no command');

async function start(t: TestContext, project: string, command: string, env = {}) {
  const line = ['sh', '-c', `cd "$0" && exec ${command}`, project];
  const run = new CommandRun(t, line, { PORT: '0', ...env });
  const url = await waitFor('the converter', () => /is at (\S+)\n/.exec(run.output)?.[1]);
  return { run, url };
}

async function openPage(t: TestContext, url: string) {
  const context = await (await launch()).newContext();
  t.after(() => context.close());
  context.setDefaultTimeout(DEADLINE_MS);
  const page = await context.newPage();
  await page.goto(url);
  const click = (name: string) => page.getByRole('button', { name }).click();
  const awaitStatus = (text: string | RegExp) => page.getByRole('status').getByText(text).waitFor();
  const readProgress = async () =>
    Number(await page.getByRole('progressbar').getAttribute('value'));
  return { page, click, awaitStatus, readProgress };
}

describe('the converter', { concurrency: true }, () => {
  it('converts a document over HTTP with its own log, and exits with 0 on SIGINT', async (t) => {
    const { run, url } = await start(t, await installedProject(), COMMAND);
    const send = async (method: string, path: string) =>
      (await fetch(`${url}/documents/${path}`, { method })).status;
    const watch = async (id: string) => (await fetch(`${url}/documents/${id}`)).text();
    for (const status of [201, 200])
      assert.equal(await send('PUT', 'a?queue=bulk&pages=2'), status);
    assert.match(
      await watch('a'),
      /"status":"done".*"texts":{"1":"Text of page 1.","2":"Text of page 2."},"result":"Text of page 1.\\nText of page 2."}\n\n$/,
    );
    assert.match(await watch('b'), /^data: {"status":"unknown".*\n\n$/);
    for (const id of ['a', 'b']) assert.equal(await send('DELETE', id), 409);
    for (const path of [
      'b',
      'b?queue=bulk&pages=0',
      'b?queue=other&pages=1',
      'b%20c?queue=bulk&pages=1',
    ])
      assert.equal(await send('PUT', path), 400, path);
    await send('PUT', 'c?queue=bulk&pages=2');
    await (await fetch(`${url}/documents/c`)).body?.cancel();
    assert.equal(await send('DELETE', 'c'), 204);
    run.child.kill('SIGINT');
    const { code, errors } = await run.ended;
    assert.deepEqual([code, errors], [0, '']);
  });

  it('runs from a copy of its folder, and cancels in a browser', { skip }, async (t) => {
    const project = await copyProject(newDirectory(t));
    const folder = join(project, 'node_modules/replicated-log/examples/converter');
    cpSync(folder, join(project, 'converter'), { recursive: true });
    const { url } = await start(t, project, 'node converter/main.mts');
    const { page, click, awaitStatus } = await openPage(t, url);
    // These fill the queue, so that a busy machine cannot finish the next document before the click.
    for (const id of 'abc')
      await fetch(`${url}/documents/${id}?queue=bulk&pages=99`, { method: 'PUT' });
    await click('bulk');
    await awaitStatus(/queued|running/);
    await click('Cancel');
    await awaitStatus('cancelled');
    await page.reload();
    await awaitStatus('cancelled');
  });

  it('shows progress in a browser through a failover and its own restart', { skip }, async (t) => {
    const [, master, lagging, inSync] = await startElected(t);
    await setFaults(lagging, { delayMs: 25 });
    const REPLICATED_LOG_NODES = [lagging, inSync, master].map(({ url }) => url).join();
    const startCopy = async (PORT = '0') =>
      start(t, await installedProject(), COMMAND, { REPLICATED_LOG_NODES, PORT });
    const { run, url } = await startCopy();
    const { page, click, awaitStatus, readProgress } = await openPage(t, url);
    // More pages than its buttons upload, so that a busy machine cannot finish them early.
    await fetch(`${url}/documents/a?queue=urgent&pages=40`, { method: 'PUT' });
    await page.goto(`${url}/#a`);
    await waitFor('progress', async () => (await readProgress()) > 0);

    await master.kill();
    // The running handlers have 4 of the 40 pages.
    const beyondRunning = (await readProgress()) + 0.15;
    await waitFor(
      'progress after the failover',
      async () => (await readProgress()) > beyondRunning,
    );
    assert.equal(await page.getByRole('status').textContent(), 'running');

    run.child.kill('SIGKILL');
    await awaitStatus('reconnecting');
    await Promise.all([startCopy(new URL(url).port), startCopy()]);
    await awaitStatus('done');
    assert.equal((await page.locator('pre').textContent())?.split('\n').length, 40);
    await click('urgent');
    await awaitStatus('running');
  });
});
