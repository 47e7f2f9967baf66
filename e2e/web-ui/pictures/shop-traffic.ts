/** Runs a shop on a cluster, so that its consumers show each state and the charts have a history. */
import { setTimeout as sleep } from 'node:timers/promises';
import { mustAppend, post, put } from '../../../harness/support/http/client.ts';
import type { NodeProcess } from '../../../harness/support/nodes/processes.ts';
import { range } from '../../../harness/support/range.ts';
import { shopEvents } from '../shop.ts';

const CONSUMERS = {
  mailer: { tags: ['type:order.placed'], orderBy: 'order:', retryMs: 30_000 },
  'search-index': {},
  'unpaid-reminder': { tags: ['type:order.placed'], delayMs: 1_800_000 },
  warehouse: { tags: ['type:payment.captured'] },
};
const ERRORS = ['550 5.1.1 no such mailbox', 'template "receipt" has no translation for pt-BR'];
const FIRST_EVENTS = 1200;

/** Creates the consumers and the first events, and returns a function that runs one second of traffic. */
export async function openShop(master: NodeProcess): Promise<(second: number) => Promise<void>> {
  const url = (path: string) => `${master.url}/consumers/${path}`;
  const pull = async (name: string, body: object): Promise<{ id: string }[]> =>
    (await post(url(`${name}/pull`), body)).body.messages;
  const work = async (name: string, max: number) => {
    const ack = (await pull(name, { max })).map(({ id }) => id);
    await pull(name, { max: 0, ack });
  };
  let length = 0;
  const sell = async (count: number) => {
    await mustAppend(master, { ...shopEvents(range(length + 1, length + count)), w: 'all' });
    length += count;
  };
  for (const [name, settings] of Object.entries(CONSUMERS)) await put(url(name), settings);
  await sell(FIRST_EVENTS);
  await work('mailer', 400);
  const failed = await pull('mailer', { max: 42 });
  const nack = ERRORS.map((error, i) => ({ id: failed[i]?.id, error, permanent: true }));
  const later = failed.slice(nack.length).map(({ id }) => ({ id, retryMs: 3_600_000 }));
  await pull('mailer', { max: 0, nack: [...nack, ...later.slice(0, 3)], snooze: later.slice(3) });
  await post(url('search-index/pause'), {});
  return async (second) => {
    const isRush = second >= 15 && second < 30;
    await sell(isRush ? 90 : 24 + (second % 5) * 4);
    await work('mailer', Math.round(24 + 6 * Math.sin(second / 4)));
    await work('warehouse', 1000);
    await sleep(1000);
  };
}
