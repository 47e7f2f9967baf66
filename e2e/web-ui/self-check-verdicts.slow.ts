/** The verdict of a self-check that the user, or a proxy, disturbs. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { health, messages, setFaults } from '../../harness/support/http/client.ts';
import { startCluster, startDegraded, startElected } from '../../harness/support/nodes/local.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';
import type { LogPage } from '../../harness/ui/browser/page.ts';
import { PROXY_ERRORS, startFailingProxy } from './failing-proxy.ts';

const WITH_FAULTS = { master: { FAULT_INJECTION: true } };
const OPTIONS = { mode: 'ok', tolerated: /503|\/health/ };

/** Starts the check, and holds the request for Msg1 until `act` has ended. */
async function duringCheck(page: LogPage, act: () => Promise<unknown>) {
  let release = () => {};
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  await page.route('**/messages', (route) => released.then(() => route.fallback()));
  await Promise.all([page.waitForRequest('**/messages'), page.click('#self-check-start')]);
  await act();
  release();
}

async function verdictOf(page: LogPage) {
  await page.locator('#verdict:not(:empty)').waitFor();
  return (await page.innerText('#verdict')).replaceAll('\u00a0', ' ');
}

describe('the verdict of the self-check', { skip, concurrency: 3 }, () => {
  for (const [button, id, card, reason] of [
    ['Bring back s2', 's2', /Healthy.*Take down/, 's2 was brought back before step 6'],
    ['Take down s1', 's1', /back in/, 's1 was taken down'],
    ['Take down master', 'master', /back in/, 'master was taken down'],
  ] as const) {
    browserTest(`names the cause after a click on "${button}"`, async (t) => {
      const { master } = await startCluster(t, WITH_FAULTS);
      const page = await open(t, master, OPTIONS);
      await duringCheck(page, async () => {
        await page.button(button).click();
        await page.untilCard(id, card);
      });
      assert.equal(await verdictOf(page), `Interrupted: ${reason}`);
      assert.equal(await page.locator('.step[data-state="failed"]').count(), 0);
    });
  }

  browserTest('names a stopped node that is started too early', async (t) => {
    const { master, startSecond } = await startDegraded(t, WITH_FAULTS.master);
    const page = await open(t, master, { mode: 'degraded', tolerated: /(503|404).*\/faults/ });
    await duringCheck(page, async () => {
      await startSecond();
      await page.untilCard('s2', /Healthy/);
    });
    assert.equal(await verdictOf(page), 'Interrupted: s2 was brought back before step 6');
  });

  browserTest('names a master that stops', async (t) => {
    const [, master] = await startElected(t, SHORT_ELECTION_TIMEOUT);
    const page = await open(t, master, { mode: 'ok', tolerated: /503|ERR_/ });
    await duringCheck(page, () => master.stop());
    assert.match(await verdictOf(page), new RegExp(`^Interrupted: ${master.id} (stopped|did not)`));
  });

  browserTest('names a fault that another client sets during the check', async (t) => {
    const { master, s1 } = await startCluster(t, WITH_FAULTS);
    const page = await open(t, master, OPTIONS);
    await duringCheck(page, () => setFaults(s1, { errorRate: 1 }));
    assert.equal(await verdictOf(page), 'Interrupted: a fault was set on s1 (errors 100 %)');
  });

  browserTest('is "Not run" for as long as a fault is left on', async (t) => {
    const { master, s2 } = await startCluster(t, WITH_FAULTS);
    const page = await open(t, master, OPTIONS);
    await setFaults(s2, { errorRate: 1 });
    await page.click('#self-check-start');
    assert.match(await verdictOf(page), /^Not run: a fault was set on s2 \(errors 100 %\)/);
    assert.deepEqual(await messages(master), []);
    await setFaults(s2, { errorRate: 0 });
    await page.locator('#verdict:empty').waitFor({ state: 'attached' });
  });

  browserTest('is "Failed" if Msg3 does not block in an undisturbed cluster', async (t) => {
    const { master } = await startCluster(t, WITH_FAULTS);
    const page = await open(t, master, OPTIONS);
    await page.route('**/messages', (route) => {
      if (route.request().postDataJSON().w !== 3) return route.fallback();
      const json = { seq: 3, epoch: 1, acked: ['master', 's1'], pending: [] };
      return route.fulfill({ status: 201, headers: { [MOCKED]: 'true' }, json });
    });
    await page.click('#self-check-start');
    assert.equal(await verdictOf(page), 'Failed: Msg3 did not block although s2 is down');
  });

  for (const [what, request] of [
    ['taking down s2', /^PUT .*faults/],
    ['Msg1', /^POST \/messages/],
  ] as const) {
    browserTest(`is "not confirmed" if the response to ${what} is lost`, async (t) => {
      const { master, s2 } = await startCluster(t, WITH_FAULTS);
      const proxy = await startFailingProxy(t, master);
      const page = await open(t, proxy, { mode: 'ok', tolerated: PROXY_ERRORS });
      proxy.failNext(request, 502);
      await page.click('#self-check-start');
      assert.match(await verdictOf(page), new RegExp(`^Interrupted: ${what} is not confirmed`));
      await waitFor('s2 to be back', async () => (await health(s2)).partitionedUntil === undefined);
    });
  }

  browserTest('is not "Cancelled" after Esc in the search box or the panel', async (t) => {
    const { master } = await startCluster(t, WITH_FAULTS);
    const page = await open(t, master, OPTIONS);
    await duringCheck(page, async () => {
      await page.press('#search', 'Escape');
      await page.click('#legend-open');
      // A click on its text moves the focus out of the panel.
      await page.click('#panel .legend');
      await page.keyboard.press('Escape');
      await page.press('#panel-close', 'Escape');
    });
    await page.until('#verdict, .step[data-state="passed"]', /Cancelled|2\. Msg1/);
    assert.equal(await page.innerText('#verdict'), '');
  });
});
