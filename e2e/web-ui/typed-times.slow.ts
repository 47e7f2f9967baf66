/** Go, Replay and Reset send the instant that they show, in a zone with daylight saving. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import { assertStatus, mustAppend, put } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';

/** One date is on the other side of a change of daylight saving, whenever the test runs. */
const DATES = [
  ['2025-10-20 10:00', '20 Oct 2025, 10:00:00 CEST', '2025-10-20T08:00:00.000Z'],
  ['2025-10-27 10:00', '27 Oct 2025, 10:00:00 CET', '2025-10-27T09:00:00.000Z'],
  ['26 Oct 2025, 02:30:00 CET', '26 Oct 2025, 02:30:00 CET', '2025-10-26T01:30:00.000Z'],
] as const;

async function openInBerlin(t: TestContext, fragment = '') {
  const { master } = await startCluster(t, { count: 0 });
  await mustAppend(master, { messages: ['first', 'second', 'third'] });
  await assertStatus('201 ok', put(`${master.url}/consumers/mailer`, {}));
  const view = { url: `${master.url}/${fragment}` };
  const page = await open(t, view, { timezoneId: 'Europe/Berlin', mode: 'ok' });
  /** The `since` of each request that has one. */
  const sent: string[] = [];
  page.on('request', (request) => {
    sent.push(...new URL(request.url()).searchParams.getAll('since'));
  });
  return { page, sent };
}

describe('a time typed in the web UI', { skip, concurrency: 2 }, () => {
  browserTest('has the offset of its date in Go', async (t) => {
    const { page, sent } = await openInBerlin(t);
    for (const [text, shown, instant] of DATES) {
      await page.enter('#place', text);
      await page.until('#found', `Seq 1 is the first message since ${text}. Time used: ${shown}.`);
      assert.equal(sent.at(-1), instant);
    }
    await page.enter('#place', '2025-03-30 02:30');
    await page.until('#found', 'does not exist on that day');
    assert.equal(sent.length, DATES.length);
  });

  for (const action of ['replay', 'reset']) {
    browserTest(`has the offset of its date in a ${action}`, async (t) => {
      const { page, sent } = await openInBerlin(t, '#consumer=mailer');
      await page.click(`#consumer-${action}`);
      for (const [text, shown, instant] of DATES) {
        await page.fill('[name="since"]', text);
        await page.until('#reset-preview', `seq 1, the first since ${shown}.`);
        assert.equal(sent.at(-1), instant);
      }
      await page.fill('[name="since"]', '2025-10-26 02:30');
      await page.until('#reset-preview', 'occurs twice');
      assert.equal(await page.isDisabled('dialog [type="submit"]'), true);
    });
  }

  browserTest("counts an age once, by the node's clock", async (t) => {
    const { page, sent } = await openInBerlin(t, '#consumer=mailer');
    await page.clock.setFixedTime('2020-01-01T00:00Z');
    await page.click('#consumer-reset');
    const before = Date.now();
    await page.fill('[name="since"]', '500ms');
    await page.until('#reset-preview', /the first since|no message since/);
    const instant = sent.at(-1) ?? '';
    const since = Date.parse(instant);
    assert(since >= before - 500 && since <= Date.now() - 500, instant);
    const clock = new Date(since).toLocaleTimeString('en-GB', { timeZone: 'Europe/Berlin' });
    await page.until('#reset-preview', clock);
    const renewal = await page.waitForRequest(/reset-preview/);
    assert.equal(new URL(renewal.url()).searchParams.get('since'), instant);
  });

  browserTest('means the end of the log if it is in the future', async (t) => {
    const { page } = await openInBerlin(t, '#consumer=mailer');
    await page.click('#consumer-reset');
    await page.fill('[name="since"]', '2100-07-01 12:00');
    await page.until('#reset-preview', 'at the end of the log, with no message since 1 Jul 2100');
  });

  browserTest('may be copied from a row and from its details', async (t) => {
    const { page } = await openInBerlin(t);
    await page.row('first').click();
    await page.until('#panel .note', 'characters');
    const [, inDetails = ''] = (await page.innerText('#panel .note')).split(' · ');
    for (const text of [inDetails, await page.row('first').locator('.time').innerText()]) {
      await page.enter('#place', text);
      await page.until('#found', `Seq 1 is the first message since ${text}.`);
    }
  });
});

describe('a seq typed in Go', { skip }, () => {
  browserTest('is reported if the log does not have it, and marks no other row', async (t) => {
    const { page } = await openInBerlin(t);
    for (const seq of ['4', '0']) {
      await page.enter('#place', seq);
      await page.until('#found', `Seq ${seq} does not exist. The log has seq 1 to 3.`);
      assert.equal(await page.locator('tr.aim').count(), 0);
    }
    await page.enter('#place', '3');
    await page.until('tr.aim', 'third');
    assert.equal(await page.isHidden('#result'), true);
  });
});
