import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { mustAppend, put, request } from '../../harness/support/http/client.ts';
import {
  FAST,
  type RunningNode,
  startCluster,
  startRecovered,
} from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { SHORT_HEARTBEAT_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';

const WITH_FAULTS = { master: { FAULT_INJECTION: true } };

describe('the cluster status in the web UI', { skip, concurrency: 2 }, () => {
  browserTest('shows every node as in sync when the cluster is ok', async (t) => {
    const { master } = await startCluster(t);
    for (const message of ['a', 'b', 'c']) await mustAppend(master, { message });
    const page = await open(t, master);
    await page.untilStatus(/All 3 nodes are up.*3 messages.*quorum size 2.*epoch 1/s);
    assert.equal(await page.title(), 'All 3 nodes are up – replicated log');
    await page.untilHeader('master', /^master(?!not )writable.*in sync/);
    for (const id of ['s1', 's2']) await page.untilHeader(id, /Healthy(?!was).*in sync/);
    await page.getByRole('img', { name: 's1: visible' }).nth(2).waitFor();
    await page.compose('timed', 'all', 'acked');
    await page.click('#charts-open');
    await page.until('#panel', /by all clients.*last .* median .*s1: 0s2: 0/);
    const rate = page.locator('.chart', { hasText: 'Append rate messages/s' });
    assert.match((await rate.locator('.tick-y').allTextContents()).join(), /^0,\d+,\d+$/);
    assert.match((await rate.locator('.tick-x').allTextContents()).join(), /^(\d\d:\d\d:\d0,?)+$/);
  });

  browserTest(
    'shows faults set by other clients, but does not move a slider during a drag',
    async (t) => {
      const { master } = await startCluster(t, WITH_FAULTS);
      const page = await open(t, master);
      await page.click('[data-card="s2"] .node-name');
      const slider = page.locator('#delayMs-s2');
      await slider.waitFor();
      const set = (delayMs: number) => put(`${master.url}/secondaries/s2/faults`, { delayMs });
      const shown = page.locator('.fault-value').first();
      await set(3000);
      await shown.filter({ hasText: '3 s' }).waitFor();
      assert.equal(await slider.inputValue(), '3000');
      await set(5000);
      await page.locator('[aria-label="Delay, s2: 5 s"][aria-pressed="true"]').waitFor();
      await slider.scrollIntoViewIfNeeded();
      const { x, y, width, height } = (await slider.boundingBox()) ?? assert.fail();
      await page.mouse.move(x + width / 2, y + height / 2);
      await page.mouse.down();
      await shown.filter({ hasText: '4 s' }).waitFor();
      const nextPoll = () =>
        page.waitForResponse(
          (got) => got.request().method() === 'GET' && got.url().endsWith('s2/faults'),
        );
      await waitFor('the delay to be set', async () => {
        return (await request(`${master.url}/secondaries/s2/faults`)).body.delayMs === 4000;
      });
      await set(7000);
      await nextPoll();
      await nextPoll();
      assert.equal(await slider.inputValue(), '4000');
      await page.mouse.up();
      await shown.filter({ hasText: '7 s' }).waitFor();
    },
  );

  browserTest('enables reordering, and reverts the checkbox if the node rejects it', async (t) => {
    const { master } = await startCluster(t, WITH_FAULTS);
    const page = await open(t, master, { tolerated: /400/ });
    const untilSet = (id: string, expected: object) =>
      waitFor('the faults to be set', async () => {
        const { body } = await request(`${master.url}/secondaries/${id}/faults`);
        return isDeepStrictEqual(body, { errorRate: 0, errorAfterApplyRate: 0, ...expected });
      });
    const order = page.getByLabel('Deliver messages out of order');
    await page.openNode('s1');
    await order.check();
    await page.getByText('the second is buffered until the first arrives').waitFor();
    await untilSet('s1', { delayMs: 5000, reorder: true });
    assert.equal(await order.isChecked(), true);
    await page.button('Clear faults on s1').click();
    await untilSet('s1', { delayMs: 0 });

    await page.route('**/s2/faults', (route) => {
      if (route.request().postDataJSON()?.reorder !== true) return route.fallback();
      return route.fulfill({
        status: 400,
        headers: { [MOCKED]: 'true' },
        json: { type: '/problems/invalid-request', title: 'Rejected' },
      });
    });
    await put(`${master.url}/secondaries/s2/faults`, { delayMs: 1000 });
    await page.openNode('s2');
    // `check()` would fail if the rejection reverted the checkbox before it verified the state.
    await order.click();
    await page.getByText('Not applied: Rejected').waitFor();
    await waitFor('the checkbox to revert', async () => !(await order.isChecked()));
    await page.button('Clear faults on s2').click();
    await untilSet('s2', { delayMs: 0 });
  });

  browserTest(
    'shows read-only with its cause, and clears it when the quorum returns',
    async (t) => {
      const stopped: RunningNode[] = [];
      // Registered before the hooks that stop the nodes: a paused process would not exit.
      t.after(() => {
        for (const node of stopped) node.resume();
      });
      const { master, secondaries } = await startCluster(t, { master: SHORT_HEARTBEAT_TIMEOUT });
      stopped.push(...secondaries);
      const page = await open(t, master, { mode: 'ok', tolerated: /503/ });
      await page.evaluate(`{
      globalThis.announced = [];
      new MutationObserver(() => globalThis.announced.push(announcer.textContent))
        .observe(announcer, { childList: true, characterData: true, subtree: true });
    }`);
      for (const node of secondaries) node.pause();
      await page.untilMode('read-only');
      await page.untilStatus('The quorum is 2 of 3 nodes, and 1 is up');
      await page.untilHeader('master', 'not writable');
      await page.submit('refused');
      await page.getByText(/Nothing was appended. Read-only/).waitFor();
      // Screen readers announce the mode and its cause, not each heartbeat.
      const announced = await waitFor('the mode to be announced', async () => {
        const all = (await page.evaluate('globalThis.announced')) as string[];
        return all.some((text) => text.includes('Writes are unavailable')) ? all : undefined;
      });
      for (const text of ['s1 is down', 's2 is down', 'the quorum is 2 of 3 nodes, and 1 is up']) {
        assert.ok(announced.join().includes(text), `${text} in ${announced.join('; ')}`);
      }
      assert.ok(announced.length <= 8, announced.join('; '));
      for (const node of secondaries) node.resume();
      await page.untilMode('ok');
      // The error disappears once its cause is gone.
      await page.getByText('Nothing was appended').waitFor({ state: 'hidden' });
    },
  );

  browserTest(
    'switches to a secondary while a fixed master is down, and back when it returns',
    async (t) => {
      const { master, secondaries } = await processes.startCluster(t);
      await mustAppend(master, { message: 'kept', w: 'all' });
      const page = await open(t, master, { mode: 'ok', tolerated: /ERR_|Failed to load/ });
      await master.stop('SIGKILL');
      await page.untilStatus(/master is unreachable · writes unavailable.*live from s[12]/s);
      await page.locator('#rows [data-shown="visible"]').waitFor();
      assert.equal(await page.isDisabled('#append'), true);
      const ports = secondaries.map(({ port }) => port);
      await processes.startMaster(t, ports, { ...FAST, PORT: master.port });
      await page.untilMode('ok');
      await page.untilStates('kept', 'visible', 'visible', 'visible');
      await page.until('#history', 'Reconnected to node master.');
    },
  );

  browserTest('shows fenced after a newer master has started', async (t) => {
    const { master, secondaries } = await startCluster(t);
    const page = await open(t, master, { mode: 'ok' });
    const ports = secondaries.map(({ port }) => port);
    await startRecovered(t, ports, FAST);
    await page.untilMode('fenced');
    await page.untilStatus('A newer master was started in epoch 2');
  });

  browserTest('shows a hung master as unreachable, and reconnects', async (t) => {
    const master = await processes.startRecovered(t, []);
    // A process paused by SIGSTOP would not exit.
    t.after(() => master.resume());
    const page = await open(t, master, {
      tolerated: /ERR_|Failed to load|Content Security Policy/,
    });
    await page.untilMode('ok');
    await page.untilStatus('Node master is a standalone master');
    master.pause();
    await page.untilMode('no-contact');
    master.resume();
    await page.untilMode('ok');
  });
});
