import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { mustAppend, put } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import { assertAccessible } from './axe.ts';

/** More messages than fit on screen, each too long for one line. */
const MESSAGES = Array(300).fill('x'.repeat(300));
/**
 * The web UI's CSP would correctly block axe. On a busy machine axe stalls the page, which then
 * takes the master for hung and probes secondaries that do not allow its origin.
 */
const OPTIONS = {
  bypassCSP: true,
  hasTouch: true,
  tolerated: /401|503|ERR_|Failed to load|\/health' .* blocked by CORS/,
};

describe('web UI accessibility', { skip, concurrency: 2 }, () => {
  browserTest(
    'has no axe violations when ok, lagging, degraded, read-only or disconnected',
    async (t) => {
      const environment = { API_TOKEN: 'a-secret', FAULT_INJECTION: true };
      const { master, s1, s2 } = await startCluster(t, {
        master: environment,
        secondary: environment,
      });
      const auth = { authorization: 'Bearer a-secret' };
      const page = await open(t, master, OPTIONS);
      await page.untilMode('ok');
      await assertAccessible(page, 'token prompt');
      await page.enter('#token', 'wrong');
      await page.getByText('Invalid token.').waitFor();
      await assertAccessible(page, 'invalid token');
      await page.enter('#token', 'a-secret');
      await page.locator('#token-form').waitFor({ state: 'hidden' });
      // Longer than axe takes on a busy machine.
      await put(`${master.url}/secondaries/s2/faults`, { delayMs: 600_000 }, auth);
      await mustAppend(master, { messages: MESSAGES, w: 2 }, auth);
      await page.untilStates('300', 'visible', 'visible', 'sent');
      await page.compose('waiting', 'all');
      await page.openNode('s2');
      await page.locator('#delayMs-s2:enabled').waitFor();
      await assertAccessible(page, 'lagging secondary with its fault panel open');
      // On a phone the panel covers the controls below it.
      await page.click('#panel-close');
      await put(`${master.url}/secondaries/s2/faults`, { delayMs: 0 }, auth);
      await page.click('#self-check-start');
      await page.locator('.step[data-state="running"]').waitFor();
      await assertAccessible(page, 'self-check running');
      await page.keyboard.press('Escape');
      await page.locator('#self-check-start').waitFor();
      await s2.stop('SIGKILL');
      await page.untilMode('degraded');
      await page.untilHeader('s2', 'Unhealthy');
      await assertAccessible(page, 'degraded');
      await s1.stop('SIGKILL');
      await page.untilMode('read-only');
      await page.submit('refused');
      await page.getByText(/Nothing was appended/).waitFor();
      await assertAccessible(page, 'read-only');
      await master.stop('SIGKILL');
      await page.untilMode('no-contact');
      await assertAccessible(page, 'disconnected');
    },
  );

  browserTest('fits the latest messages and the form on the first screen of a phone', async (t) => {
    const { master } = await startCluster(t);
    await mustAppend(master, { messages: MESSAGES, tags: ['order:17', 'paid'] });
    const viewport = { width: 390, height: 844 };
    const page = await open(t, master, { ...OPTIONS, viewport, isMobile: true });
    await page.until('#rows td.seq', '300');
    await page.compose('from a phone', 'all', 'acked');
    const isSeen = `[...document.querySelectorAll('#mode-word, th.node, #rows tr:nth-last-child(2), #text, #append')]
      .every((one) => {
        const { top, bottom, left, right } = one.getBoundingClientRect();
        return top >= 0 && bottom <= innerHeight && left >= 0 && right <= innerWidth;
      })`;
    assert.equal(await page.evaluate(isSeen), true);
    await page.row('from a phone').click();
    await page.until('#panel pre', 'from a phone');
    await assertAccessible(page, 'message panel open');
  });
});
