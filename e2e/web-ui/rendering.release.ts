import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { mustAppend } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';

const MESSAGES = 10_000;
/** The most DOM elements that a hundredfold increase in messages may add. */
const MORE_ELEMENTS_MAX = 100;

const ELEMENTS = "document.querySelectorAll('*').length";

const COUNT_FRAMES = `{
  globalThis.drawn = 0;
  const frame = () => { drawn += 1; requestAnimationFrame(frame); };
  requestAnimationFrame(frame);
}`;

describe('the web UI under a load of 10,000 messages', { skip }, () => {
  browserTest('keeps rendering frames and does not grow the DOM', async (t) => {
    const { master } = await startCluster(t, { master: { FAULT_INJECTION: true } });
    const page = await open(t, master, { mode: 'ok' });
    await page.evaluate(COUNT_FRAMES);
    const frames = async () => Number(await page.evaluate('drawn'));
    const batch = Array.from({ length: 100 }, (_, i) => `message ${i}`);
    await mustAppend(master, { messages: batch });
    const everywhere = ['visible', 'visible', 'visible'];
    await page.untilStates('100', ...everywhere);
    const few = Number(await page.evaluate(ELEMENTS));
    const nextFrame = async () => {
      const before = await frames();
      await waitFor('a frame', async () => (await frames()) > before);
    };
    for (let sent = batch.length; sent < MESSAGES; sent += batch.length) {
      await mustAppend(master, { messages: batch, w: 1 });
      if (sent % 1000 === 0) await nextFrame();
    }
    await page.untilStates('10,000', ...everywhere);
    await page.fill('#text', 'burst');
    await page.click('#more-open');
    await page.selectOption('#count', '10000');
    await page.click('#append');
    await page.untilStates('20,000', ...everywhere);

    const many = Number(await page.evaluate(ELEMENTS));
    assert.ok(many <= few + MORE_ELEMENTS_MAX, `the DOM grew from ${few} to ${many} elements`);
    await nextFrame();
  });
});
