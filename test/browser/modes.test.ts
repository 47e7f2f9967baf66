import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { appended, put, request } from '../support/client.ts';
import * as processes from '../support/cluster.ts';
import { FAST, type RunningNode, startCluster, startRecovered } from '../support/local.ts';
import { waitFor } from '../support/wait.ts';
import { itSees, open, PLAYED, skip } from './browser.ts';

const WITH_FAULTS = { master: { FAULT_INJECTION: true } };

describe('the page tells how the cluster is', { skip, concurrency: 2 }, () => {
  itSees('ok: every node with its log, and no lag', async (t) => {
    // A browser slows a small machine down, and slow nodes must not become Suspected.
    const { master } = await startCluster(t, { master: { HEARTBEAT_TIMEOUT_MS: 5000 } });
    for (const message of ['a', 'b', 'c']) await appended(master, { message });
    const page = await open(t, master);
    await page.untilSaid(/All 3 nodes are there.*3 messages.*quorum 2 of 3.*epoch 1/s);
    assert.equal(await page.title(), 'All 3 nodes are there – replicated log');
    await page.untilHead('master', /takes appends.*has all/);
    for (const id of ['s1', 's2']) await page.untilHead(id, /Healthy.*has all/);
    await page.getByRole('img', { name: 's1: visible' }).nth(2).waitFor();
    await page.compose('timed', 'all', 'holds');
    await page.click('#charts-open');
    await page.until('#panel', /by all clients.*last .* median .*s1 0s2 0/);
  });

  itSees('faults that others set, without taking the slider out of a hand', async (t) => {
    const { master } = await startCluster(t, WITH_FAULTS);
    const page = await open(t, master);
    await page.openNode('s2');
    const slider = page.locator('#delayMs-s2');
    await slider.waitFor();
    const set = (delayMs: number) => put(`${master.url}/secondaries/s2/faults`, { delayMs });
    const shown = page.locator('.slider').first();
    await set(3000);
    await shown.filter({ hasText: '3 s' }).waitFor();
    assert.equal(await slider.inputValue(), '3000');
    await slider.scrollIntoViewIfNeeded();
    const { x, y, width, height } = (await slider.boundingBox()) ?? assert.fail();
    await page.mouse.move(x + width / 2, y + height / 2);
    await page.mouse.down();
    await shown.filter({ hasText: /5 s5 s$/ }).waitFor();
    const held = () =>
      page.waitForResponse(
        (got) => got.request().method() === 'GET' && got.url().endsWith('s2/faults'),
      );
    await waitFor('the delay to be set', async () => {
      return (await request(`${master.url}/secondaries/s2/faults`)).body.delayMs === 5000;
    });
    await set(7000);
    await held();
    await held();
    assert.equal(await slider.inputValue(), '5000');
    await page.mouse.up();
    await shown.filter({ hasText: '7 s' }).waitFor();
  });

  itSees('messages in the wrong order, and a node that is too old for that', async (t) => {
    const { master } = await startCluster(t, WITH_FAULTS);
    const page = await open(t, master, { tolerated: /400/ });
    const untilSet = (id: string, wanted: object) =>
      waitFor('the faults to be set', async () => {
        const { body } = await request(`${master.url}/secondaries/${id}/faults`);
        return isDeepStrictEqual(body, { errorRate: 0, errorAfterApplyRate: 0, ...wanted });
      });
    const order = page.getByLabel('Messages come in the wrong order');
    await page.openNode('s1');
    await order.check();
    await page.getByText('the second waits until the first is there').waitFor();
    await untilSet('s1', { delayMs: 5000, reorder: true });
    assert.equal(await order.isChecked(), true);
    await page.button('No faults on s1').click();
    await untilSet('s1', { delayMs: 0 });

    await page.route('**/s2/faults', (route) => {
      if (route.request().postDataJSON()?.reorder === undefined) return route.fallback();
      return route.fulfill({
        status: 400,
        headers: { [PLAYED]: 'true' },
        json: { title: 'Too new' },
      });
    });
    await put(`${master.url}/secondaries/s2/faults`, { delayMs: 1000 });
    await page.openNode('s2');
    // `check()` would fail if the rejection reverted the checkbox before it verified the state.
    await order.click();
    await page.getByText('Not set: Too new').waitFor();
    await waitFor('the switch to go back', async () => !(await order.isChecked()));
    await page.button('No faults on s2').click();
    await untilSet('s2', { delayMs: 0 });
  });

  itSees('read-only, and what for; back by itself', async (t) => {
    const stopped: RunningNode[] = [];
    // Registered before the hooks that stop the nodes: a paused process would not exit.
    t.after(() => {
      for (const node of stopped) node.wake();
    });
    const { master, secondaries } = await startCluster(t);
    stopped.push(...secondaries);
    const page = await open(t, master, { mode: 'ok', tolerated: /503/ });
    await page.evaluate(`{
      globalThis.announced = [];
      new MutationObserver(() => globalThis.announced.push(announcer.textContent))
        .observe(announcer, { childList: true, characterData: true, subtree: true });
    }`);
    for (const node of secondaries) node.pause();
    await page.untilMode('read-only');
    await page.untilSaid('2 of 3 nodes must be there to append, and 1 is');
    await page.untilHead('master', 'no appends');
    await page.submit('refused');
    await page.getByText(/Nothing was appended. Read-only/).waitFor();
    // Screen readers announce the mode and its cause, not each heartbeat.
    const said = await waitFor('the mode to be announced', async () => {
      const all = (await page.evaluate('globalThis.announced')) as string[];
      return all.some((words) => words.includes('Nothing can be appended now')) ? all : undefined;
    });
    for (const words of ['s1 is gone', 's2 is gone', '2 of 3 nodes must be there, and 1 is']) {
      assert.ok(said.join().includes(words), `${words} in ${said.join('; ')}`);
    }
    assert.ok(said.length <= 8, said.join('; '));
    for (const node of secondaries) node.wake();
    await page.untilMode('ok');
    // The error disappears once its cause is gone.
    await page.getByText('Nothing was appended').waitFor({ state: 'hidden' });
  });

  itSees('a fixed master that is gone: it goes on at a secondary, and comes back', async (t) => {
    const { master, secondaries } = await processes.startCluster(t);
    await appended(master, { message: 'kept', w: 'all' });
    const page = await open(t, master, { mode: 'ok', tolerated: /ERR_|Failed to load/ });
    await master.stop('SIGKILL');
    await page.untilSaid(/master does not answer · no appends.*live from s[12]/s);
    await page.locator('#rows [data-shown="visible"]').waitFor();
    assert.equal(await page.isDisabled('#append'), true);
    const ports = secondaries.map(({ port }) => port);
    await processes.startMaster(t, ports, { ...FAST, PORT: master.port });
    await page.untilMode('ok');
    await page.untilStates('kept', 'visible', 'visible', 'visible');
    await page.until('#history', 'master answers again.');
  });

  itSees('fenced: another master has taken over', async (t) => {
    const { master, secondaries } = await startCluster(t);
    const page = await open(t, master, { mode: 'ok' });
    const ports = secondaries.map(({ port }) => port);
    await startRecovered(t, ports, FAST);
    await page.untilMode('fenced');
    await page.untilSaid('Another master has taken over under epoch 2');
  });

  itSees('no contact with a master that hangs, soon, and contact again', async (t) => {
    const master = await processes.startRecovered(t, []);
    // A process paused by SIGSTOP would not exit.
    t.after(() => master.wake());
    const page = await open(t, master, {
      tolerated: /ERR_|Failed to load|Content Security Policy/,
    });
    await page.untilMode('ok');
    await page.untilSaid('master is the master, and alone');
    master.pause();
    await page.locator('#mode[data-mode="no-contact"]').waitFor({ timeout: 15_000 });
    master.wake();
    await page.untilMode('ok');
  });
});
