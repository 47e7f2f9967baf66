import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { messages, request } from '../support/http/client.ts';
import { startCluster } from '../support/nodes/local.ts';
import { waitFor } from '../support/wait.ts';
import { browserTest, open, skip } from './browser.ts';

const TEXTS = ['Msg1', 'Msg2', 'Msg3', 'Msg4'];

const WITH_FAULTS = { master: { FAULT_INJECTION: true } };

describe('the self-check in the web UI', { skip, concurrency: 3 }, () => {
  browserTest('passes all 9 steps on one screen and restores the faults', async (t) => {
    const { master, s2 } = await startCluster(t, WITH_FAULTS);
    const faults = `${master.url}/secondaries/s2/faults`;
    const page = await open(t, master, { mode: 'ok', viewport: { width: 1280, height: 800 } });
    await page.untilShownBy(/Msg3\s+w=3 waits for s2/, () => page.click('#self-check-start'));
    await page.until('.step', /^✓Msg3, w=3: blocks/);
    const isSeen = `[...document.querySelectorAll('#mode, th, #rows tr, .step, #append')].every((one) => {
      const { top, bottom } = one.getBoundingClientRect();
      return top >= 0 && bottom <= innerHeight;
    })`;
    assert.equal(await page.evaluate(isSeen), true, 'everything fits on the screen');
    await page.getByText('Passed: all 9 steps.').waitFor();
    assert.equal(await page.locator('.step[data-state="passed"]').count(), 9);
    assert.deepEqual(await messages(s2), TEXTS);
    assert.equal((await request(faults)).body.delayMs, 0);
  });

  browserTest('restores the faults when cancelled or when the tab is closed', async (t) => {
    const { master } = await startCluster(t, WITH_FAULTS);
    const faults = `${master.url}/secondaries/s2/faults`;
    const isDelayed = async () => (await request(faults)).body.delayMs > 0;
    const page = await open(t, master, { mode: 'ok' });
    const focused = () => page.evaluate('document.activeElement.id');
    await page.focus('#self-check-start');
    await page.keyboard.press('Enter');
    await waitFor('s2 to be delayed', isDelayed);
    assert.equal(await focused(), 'self-check-stop');
    await page.keyboard.press('Escape');
    await page.getByText('Cancelled.').waitFor();
    await waitFor('the focus to return', async () => (await focused()) === 'self-check-start');
    await waitFor('the delay of s2 to be removed', async () => !(await isDelayed()));
    await page.click('#self-check-start');
    await waitFor('s2 to be delayed again', isDelayed);
    await page.goto('about:blank');
    await waitFor('the delay of s2 to be removed', async () => !(await isDelayed()));
  });

  browserTest('is hidden, like all advice to stop a node, without fault injection', async (t) => {
    const { master, s2 } = await startCluster(t);
    const page = await open(t, master, { mode: 'ok' });
    const panel = await page.openNode('s2');
    await panel.getByText('Start the nodes with FAULT_INJECTION=true').waitFor();
    assert.doesNotMatch(await page.innerText('body'), /Try it|self-check|stop (this )?node/);
    await s2.stop();
    await panel.getByText('To start this node').waitFor();
    assert.ok(!page.requests.some((line) => line.includes('/faults')));
  });
});
