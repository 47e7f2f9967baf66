import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { type HasUrl, health, messages } from '../../harness/support/http/client.ts';
import { startCluster, startDegraded } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';

const TEXTS = ['Msg1', 'Msg2', 'Msg3', 'Msg4'];

const WITH_FAULTS = { master: { FAULT_INJECTION: true } };

/** The secondaries are stopped or have no fault injection, so their faults cannot be read. */
const NO_FAULTS = /(503|404).*\/faults/;
const LAPTOP = { width: 1366, height: 768 };
const PASSED = 'Passed: all 8 steps.';
const IS_ON_SCREEN = `[...document.querySelectorAll('#mode, .node-card, th, #rows tr, .step, #verdict, #append')]
  .every((one) => {
    const { top, bottom } = one.getBoundingClientRect();
    return top >= 0 && bottom <= innerHeight;
  })`;

const isPartitioned = async (node: HasUrl) => (await health(node)).partitionedUntil !== undefined;

describe('the self-check in the web UI', { skip, concurrency: 3 }, () => {
  browserTest(
    'takes s2 down and back, and shows all steps and the verdict on a laptop',
    async (t) => {
      const { master, s2 } = await startCluster(t, WITH_FAULTS);
      const page = await open(t, master, { mode: 'ok', viewport: LAPTOP });
      await page.untilShownBy(/Msg3\s+w=3 waits for s2/, () => page.click('#self-check-start'));
      await page.until('#verdict', PASSED);
      assert.equal(await page.evaluate(IS_ON_SCREEN), true);
      assert.equal(await page.locator('.step[data-state="passed"]').count(), 8);
      assert.deepEqual(await messages(s2), TEXTS);
      assert.equal(s2.events('fault-partition').length, 1);
      assert.equal(await isPartitioned(s2), false);
    },
  );

  browserTest('begins with s2 stopped, and asks for it at step 6', async (t) => {
    const { master, startSecond } = await startDegraded(t, {
      FAULT_INJECTION: true,
      STARTED_BY: 'make',
    });
    const page = await open(t, master, {
      mode: 'degraded',
      viewport: LAPTOP,
      tolerated: NO_FAULTS,
    });
    await page.click('#self-check-start');
    await page.until('#verdict', 'Now start s2: make start NODE=s2');
    await page.until('.step[data-state="running"]', '6. s2 comes back');
    await page.untilAppend('Msg3', 'waiting');
    assert.equal(await page.evaluate(IS_ON_SCREEN), true);
    const s2 = await startSecond();
    await page.until('#verdict', PASSED);
    assert.deepEqual(await messages(s2), TEXTS);
  });

  browserTest(
    'uses the secondary that is already taken down, and does not run with two',
    async (t) => {
      const { master, s1 } = await startCluster(t, WITH_FAULTS);
      const page = await open(t, master, { mode: 'ok' });
      await page.button('Take down s1').click();
      await page.button('Take down s2').click();
      await page.untilMode('read-only');
      await page.click('#self-check-start');
      await page.until('#verdict', 'Not run: only one secondary may be down. Bring back s1 first.');
      await page.button('Bring back s2').click();
      await page.untilCard('s2', /Healthy/);
      await page.click('#self-check-start');
      await page.until('#verdict', PASSED);
      await page.until('.step', 's1 has all four');
      assert.deepEqual(await messages(s1), TEXTS);
    },
  );

  browserTest('brings s2 back when cancelled or when the tab is closed', async (t) => {
    const { master, s2 } = await startCluster(t, WITH_FAULTS);
    const page = await open(t, master, { mode: 'ok' });
    const focused = () => page.evaluate('document.activeElement.id');
    await page.focus('#self-check-start');
    await page.keyboard.press('Enter');
    await waitFor('s2 to be down', () => isPartitioned(s2));
    assert.equal(await focused(), 'self-check-stop');
    await page.keyboard.press('Escape');
    await page.getByText('Cancelled.').waitFor();
    await waitFor('the focus to return', async () => (await focused()) === 'self-check-start');
    await waitFor('s2 to be back', async () => !(await isPartitioned(s2)));
    await page.click('#self-check-start');
    await waitFor('s2 to be down again', () => isPartitioned(s2));
    await page.goto('about:blank');
    await waitFor('s2 to be back', async () => !(await isPartitioned(s2)));
  });

  browserTest('is hidden, like all advice to stop a node, without fault injection', async (t) => {
    const { master, s2 } = await startCluster(t);
    const page = await open(t, master, { mode: 'ok' });
    const panel = await page.openNode('s2');
    await panel.getByText('Start the nodes with FAULT_INJECTION=true').waitFor();
    assert.doesNotMatch(
      await page.innerText('body'),
      /Try it|self-check|Take down|stop (this )?node/,
    );
    await s2.stop();
    await panel.getByText('To start this node').waitFor();
    assert.ok(!page.requests.some((line) => line.includes('/faults')));
  });
});
