/** Repairing a consumer in the web UI: the alert, its pending messages, and replays. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import { assertStatus, mustAppend, post, put, request } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';
import {
  OPEN_GUARANTEED,
  OPEN_MAX,
  TABLE_OPEN_MAX,
} from '../../src/lib/protocol/consumers/limits.ts';
import { explainStop } from '../../src/lib/server/consumers/status/warnings.ts';
import { assertAccessible } from './axe.ts';

const HOUR_MS = 3_600_000;
const KEYS = ['to:a', 'to:b+&', 'to:c', 'to:d'];
const ROW = '.dead-letters li';
const CONFIRM = 'dialog[open] [type="submit"]';

/** Each key has 25 messages. Seqs 1 to 4 are finished; 5 is dead, 6 retrying, 7 snoozed and 8 in flight. */
async function createSender(master: { url: string }) {
  const url = `${master.url}/consumers/sender`;
  const tags = range(0, 99).map((i) => [KEYS[i % 4], `round:${Math.floor(i / 4)}`]);
  await mustAppend(master, { messages: tags.map(() => 'event'), tags });
  await assertStatus('201 ok', put(url, { orderBy: 'to:', ackTimeoutMs: HOUR_MS }));
  const pull = async (body: object): Promise<string[]> =>
    (await assertStatus('200 ok', post(`${url}/pull`, body))).messages.map(
      ({ id }: { id: string }) => id,
    );
  const [dead, retrying, snoozed] = await pull({ max: 100, ack: await pull({ max: 4 }) });
  const nack = [
    { id: dead, error: 'HTTP 410', permanent: true },
    { id: retrying, error: 'HTTP 503', retryMs: HOUR_MS },
  ];
  await pull({ max: 0, nack, snooze: [{ id: snoozed, retryMs: 24 * HOUR_MS }] });
  return url;
}

async function openSender(t: TestContext, fragment = '#consumer=sender') {
  const { master } = await startCluster(t, { count: 0 });
  const url = await createSender(master);
  const page = await open(
    t,
    { url: `${master.url}/${fragment}` },
    { bypassCSP: true, viewport: { width: 360, height: 740 } },
  );
  const listStates = async () => {
    const { messages } = (await request(`${url}/pending`)).body;
    return messages.map(({ seq, state }: Record<string, string>) => `${seq} ${state}`).join(', ');
  };
  const selectState = (name: string) => page.getByRole('radio', { name }).check();
  return { page, url, listStates, selectState };
}

describe('a consumer with pending messages', { skip, concurrency: 2 }, () => {
  browserTest(
    'raises an alert on the first screen for a dead letter and for each limit',
    async (t) => {
      const { page, url } = await openSender(t, '');
      await page.until('#consumer-alert', 'sender has 1 dead letter');
      await page.click('#consumer-alert');
      await page.button('Retry message 5').click();
      await page.locator('#consumer-alert').waitFor({ state: 'hidden' });

      const { body: status } = await request(url);
      const consumers = [
        { ...status, name: 'other', dead: 3 },
        { ...status, stopped: explainStop(0, OPEN_MAX, OPEN_MAX) },
        { ...status, name: 'third', stopped: explainStop(0, OPEN_GUARANTEED, TABLE_OPEN_MAX) },
      ];
      const headers = { [MOCKED]: 'true' };
      await page.route('**/consumers', (route) => route.fulfill({ headers, json: { consumers } }));
      await page.until('#consumer-alert', 'sender has stopped (+2 more)');
      await page.until('#consumer-warning', 'Stopped: the consumer has 30,000 messages');
      await page.until('[data-consumer="third"]', 'Stopped: all consumers together have 500,000');
    },
  );

  browserTest('lists them by state, and retries or discards only the chosen message', async (t) => {
    const { page, url, listStates, selectState } = await openSender(t);
    await selectState('All');
    await page.until(ROW, /^retrying Message 6, 1 attempt.*due in \d+ min.*to:b.*HTTP 503/);
    await page.until(ROW, /^snoozed Message 7.*due in 24 h/);
    await assertAccessible(page, 'pending messages');
    assert.equal(await page.evaluate('consumer.scrollWidth - consumer.clientWidth'), 0);
    await page.button('Retry now: message 6').click();
    await page.until(ROW, 'ready Message 6');
    assert.equal(await listStates(), '5 dead, 6 ready, 7 snoozed, 8 in-flight');
    await page.button('Discard message 6').click();
    await page.click(CONFIRM);
    await page.until(ROW, 'ready Message 10');

    await selectState('Snoozed');
    await page.until('#consumer-dead', '1 snoozed message.');
    await page.button('Discard message 7').click();
    await page.click(CONFIRM);
    await page.until('#consumer-dead', /No snoozed messages.*Discarded message 7/);

    await selectState('Ready');
    await page.button('Discard message 10').click();
    await assertStatus('200 ok', post(`${url}/pull`, { max: 2 }));
    await page.until('#consumer-dead', 'No ready messages.');
    await page.click(CONFIRM);
    await page.until('#consumer-dead', 'Nothing was changed.');
    assert.equal(await listStates(), '5 dead, 8 in-flight, 10 in-flight, 11 in-flight');
  });

  browserTest('searches by tag and key, and pages through blocked messages', async (t) => {
    const { page } = await openSender(t);
    await page.enter('#pending-search', 'to:a to:b+&');
    await page.until('#consumer-dead', '2 pending messages tagged to:a, or to:b+&.');
    await page.button('to:b+&').click();
    await page.until('#consumer-dead', 'The blocked messages wait until message 6');
    assert.equal(await page.locator(ROW).count(), 20);
    assert.equal(await page.button('Discard').count(), 1);
    await page.button('Next').click();
    await page.until(ROW, 'blocked Message 98');
    await page.enter('#pending-search', 'round:3,to:a');
    await page.click('#consumer-back');
    await page.goBack();
    await page.until('#consumer-dead', '1 pending message of to:a tagged round:3.');
    await page.button('Clear search').click();
    await page.until('#consumer-dead', '4 pending messages.');
  });

  browserTest('replays all keys or one key, and keeps the other pending messages', async (t) => {
    const { page, listStates } = await openSender(t);
    await page.click('#consumer-replay');
    await page.fill('[name="key"]', 'a');
    await page.until('#reset-preview', 'Enter a whole key, which begins with "to:".');
    await page.fill('[name="key"]', '');
    await page.fill('[name="seq"]', '8');
    await page.until('#reset-preview', '1 message will be delivered again.');
    await assertAccessible(page, 'replay dialog');
    await page.click(CONFIRM);
    await page.until('#consumer-outcome', 'Replaying all messages from seq 8.');
    assert.match(await listStates(), /^5 dead, 6 retrying, 7 snoozed(, 8 ready)?$/);

    await page.button('to:a').click();
    await page.button('Replay key…').click();
    await page.until('#reset-preview', '2 messages of to:a will be delivered again.');
    assert.equal(await page.isVisible('#new-keys'), false);
    await page.click(CONFIRM);
    await page.until(ROW, 'blocked Message 5,');
    assert.match(await listStates(), /^1 ready, 6 retrying, 7 snoozed/);
  });
});
