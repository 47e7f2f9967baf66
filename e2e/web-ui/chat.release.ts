/** The chat page of docs/build/streams.md, served by its documented command, against a real gateway. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import type { Page } from 'playwright-core';
import { startGateway } from '../../harness/streams/gateway.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { launch, skip } from '../../harness/ui/browser/browser.ts';

const SERVER = join(import.meta.dirname, '../../examples/serve-chat.mjs');

async function startChat(t: TestContext) {
  const { master } = await startCluster(t);
  const server = new CommandRun(t, [process.execPath, SERVER, '0'], {});
  const origin = await waitFor('the page server', () => /(http:\S+)\n/.exec(server.output)?.[1]);
  const args = ['--port', `${await freePort()}`];
  const start = () => startGateway(t, [master], args, { STREAMS_CORS: origin });
  const gateway = await start();
  const stream = `${gateway.url}/chats/1`;
  const context = await (await launch()).newContext();
  t.after(() => context.close());
  context.setDefaultTimeout(DEADLINE_MS);
  const problems: string[] = [];
  context.on('weberror', (error) => problems.push(String(error.error())));
  context.on('request', (request) => {
    if (!/^(?:http:\/\/127\.0\.0\.1:|data:)/.test(request.url())) problems.push(request.url());
  });
  const openTab = async () => {
    const page = await context.newPage();
    await page.goto(`${origin}/?stream=${stream}`);
    await page.locator('#status', { hasText: 'Live.' }).waitFor();
    return page;
  };
  return { gateway, start, stream, openTab, problems };
}

async function send(page: Page, text: string) {
  await page.fill('#text', text);
  await page.click('#send');
}

/** Waits for the last of these messages, and checks that the page shows exactly these. */
async function untilShown(page: Page, texts: readonly string[]) {
  const lines = page.locator('#messages p');
  await lines.getByText(`Anna: ${texts.at(-1)}`).waitFor();
  assert.deepEqual(
    await lines.allTextContents(),
    texts.map((text) => `Anna: ${text}`),
  );
}

describe('examples/chat.html', { skip }, () => {
  it('runs twice, and survives a reload and a killed gateway each time', async (t) => {
    const chat = await startChat(t);
    let { gateway } = chat;
    const texts: string[] = [];
    for (const run of [1, 2]) {
      const [writer, reader] = [await chat.openTab(), await chat.openTab()];
      texts.push(`<i>Hello</i> ${run}`);
      await send(writer, `<i>Hello</i> ${run}`);
      await untilShown(reader, texts);
      await writer.reload();
      await untilShown(writer, texts);

      gateway.run.child.kill('SIGKILL');
      await gateway.run.ended;
      texts.push(`Still there? ${run}`);
      await send(writer, `Still there? ${run}`);
      await writer.locator('#note', { hasText: 'Retrying' }).waitFor();
      gateway = await chat.start();
      for (const page of [writer, reader]) {
        await untilShown(page, texts);
        await page.close();
      }
    }
    assert.deepEqual(chat.problems, []);
  });

  it('stores a message once if its response is lost, and restarts a deleted chat', async (t) => {
    const { openTab, stream, problems } = await startChat(t);
    const page = await openTab();
    let isLost = false;
    await page.route(stream, async (route) => {
      if (isLost || route.request().method() !== 'POST') return route.continue();
      isLost = true;
      await route.fetch();
      return route.abort();
    });
    await send(page, 'first');
    await send(page, 'second');
    await untilShown(page, ['first', 'second']);
    assert.equal((await fetch(stream, { method: 'DELETE' })).status, 204);
    await send(page, 'third');
    await untilShown(page, ['third']);
    assert.deepEqual([isLost, problems], [true, []]);
  });
});
