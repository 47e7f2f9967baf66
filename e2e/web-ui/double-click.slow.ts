/** A double click is one action, although its first click changes what is under the pointer. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import type { Locator } from 'playwright-core';
import { messages } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import type { LogPage } from '../../harness/ui/browser/page.ts';
import { CONFIRM, MAILER_VIEW, startMailer } from './mailer.ts';

/** Makes the hold last until `endHold`, so that a busy machine cannot outlast it. */
const STRETCH_HOLD = `{
  const setTimer = setTimeout;
  globalThis.setTimeout = (run, ms, ...rest) => {
    if (ms !== 600) return setTimer(run, ms, ...rest);
    globalThis.endHold = run;
    return 0;
  };
}`;

/**
 * Clicks a control, waits for its effect, and clicks at the same place again.
 * @param detail of the second click: 2 in a double click, and 1 in a second tap
 */
async function clickTwice(page: LogPage, control: Locator, detail: number, effect: () => unknown) {
  await control.hover();
  const { x, y, width, height } = (await control.boundingBox()) ?? assert.fail('not visible');
  await page.mouse.click(x + width / 2, y + height / 2);
  await effect();
  await page.mouse.down({ clickCount: detail });
  await page.mouse.up({ clickCount: detail });
  assert.equal(await page.locator('[aria-disabled="true"]').count(), 1);
  await page.evaluate('endHold()');
}

async function openMailer(t: TestContext) {
  const { master, send, counts } = await startMailer(t, 4);
  const page = await open(t, { url: master.url + MAILER_VIEW }, { tolerated: /503/ });
  const listWrites = () =>
    page.requests.flatMap((one) => /^POST .*mailer\/(.*)/.exec(one)?.[1] ?? []);
  return { page, send, counts, listWrites };
}

describe('a double click in the web UI', { skip, concurrency: 3 }, () => {
  for (const detail of [1, 2])
    browserTest(`pauses once, and retries one row (detail ${detail})`, async (t) => {
      const { page, counts, listWrites } = await openMailer(t);
      await page.evaluate(STRETCH_HOLD);
      await clickTwice(page, page.button('Pause'), detail, () =>
        page.until('#consumer-pause', 'Resume'),
      );
      // The note of the first retry moves the rows; after that, the next row takes the same place.
      await page.button('Retry message 1').click();
      await page.button('Retry message 1').waitFor({ state: 'detached' });
      await page.evaluate('endHold()');
      await clickTwice(page, page.button('Retry message 2'), detail, () =>
        page.button('Retry message 2').waitFor({ state: 'detached' }),
      );
      await page.until('#consumer-dead', '2 dead letters');
      assert.deepEqual(listWrites(), ['pause', 'retry', 'retry']);
      assert.equal((await counts()).dead, 2);
    });

  browserTest('does not confirm a dialog that opens under the pointer', async (t) => {
    const { page, listWrites } = await openMailer(t);
    await page.evaluate(STRETCH_HOLD);
    const cover = `Object.assign(document.querySelector('${CONFIRM}').style,
      { position: 'fixed', inset: 0, width: '100vw', height: '100vh' })`;
    await clickTwice(page, page.button('Discard message 1'), 2, () => page.evaluate(cover));
    assert.equal(await page.isVisible(CONFIRM), true);
    assert.deepEqual(listWrites(), []);
  });

  browserTest('allows a later click, and ignores only the repeats of a held Enter', async (t) => {
    const { page, listWrites } = await openMailer(t);
    await page.button('Pause').click();
    await page.button('Resume').click();
    await page.until('#consumer-outcome', 'Resumed mailer.');
    await page.keyboard.down('Enter');
    await page.until('#consumer-outcome', 'Paused mailer.');
    await page.keyboard.down('Enter');
    await page.keyboard.up('Enter');
    assert.equal(await page.textContent('#consumer-pause'), 'Resume');
    await page.keyboard.press('Enter');
    await page.until('#consumer-outcome', 'Resumed mailer.');
    assert.deepEqual(listWrites(), ['pause', 'resume', 'pause', 'resume']);
  });

  browserTest(
    'does not delay the next message, the next page, or a pointer that has moved',
    async (t) => {
      const { master } = await startMailer(t, 61);
      const page = await open(t, master, { mode: 'ok' });
      await page.evaluate(STRETCH_HOLD);
      for (const text of ['first', 'second']) await page.compose(text);
      await page.row('second').waitFor();
      assert.deepEqual((await messages(master)).slice(61), ['first', 'second']);
      await page.evaluate(`location.hash = 'consumer=mailer'`);
      for (const seq of [21, 41, 61]) {
        await page.button('Next').click();
        await page.button(`Retry message ${seq}`).waitFor();
      }
      await page.click('#consumer-pause');
      await page.mouse.move(0, 0);
      await page.button('Resume').click();
    },
  );

  browserTest('takes a node down, brings it back, and starts the self-check', async (t) => {
    const { master } = await startCluster(t, { master: { FAULT_INJECTION: true } });
    const page = await open(t, master, { mode: 'ok', tolerated: /503|404/ });
    await page.evaluate(STRETCH_HOLD);
    const [takeDown, bringBack] = [page.button('Take down s2'), page.button('Bring back s2')];
    await clickTwice(page, takeDown, 2, () => bringBack.waitFor());
    await clickTwice(page, bringBack, 1, () => takeDown.waitFor());
    await page.untilMode('ok');
    assert.equal(page.requests.filter((one) => /^PUT .*faults/.test(one)).length, 2);
    const stop = page.locator('#self-check-stop');
    await clickTwice(page, page.locator('#self-check-start'), 2, () => stop.waitFor());
    await page.until('.step[data-state="passed"]');
  });
});

describe('a list that changes under the pointer', { skip }, () => {
  browserTest('ignores the click that was meant for the row before', async (t) => {
    const { page, send, counts, listWrites } = await openMailer(t);
    await page.button('Retry message 2').hover();
    await page.evaluate(STRETCH_HOLD);
    await send('retry', { seqs: [2] });
    await page.button('Retry message 2').waitFor({ state: 'detached' });
    await page.mouse.down();
    await page.mouse.up();
    assert.equal(await page.button('Retry message 3').getAttribute('aria-disabled'), 'true');
    await page.evaluate('endHold()');
    await page.button('Retry message 4').click();
    await page.until('.pending-list', 'Retried 1 message.');
    assert.deepEqual([listWrites(), (await counts()).dead], [['retry'], 2]);
  });
});
