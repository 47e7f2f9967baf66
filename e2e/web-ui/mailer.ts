/** A consumer with dead letters, for the browser tests. */
import type { TestContext } from 'node:test';
import { assertStatus, mustAppend, post, put, request } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';

/** The fragment of the consumer's view. */
export const MAILER_VIEW = '/#consumer=mailer';
export const CONFIRM = 'dialog[open] [type="submit"]';

/** Starts a master whose consumer `mailer` has `count` dead letters. */
export async function startMailer(t: TestContext, count: number, settings: object = {}) {
  const { master } = await startCluster(t, { count: 0 });
  const url = `${master.url}/consumers/mailer`;
  const send = (route: string, body: object) =>
    assertStatus('200 ok', post(`${url}/${route}`, body));
  /** Fails the next messages that are ready. */
  const fail = async (max: number) => {
    const { messages } = await send('pull', { max });
    await send('pull', { max: 0, nack: messages.map(({ id }: { id: string }) => ({ id })) });
  };
  const addDead = async (added: number) => {
    await mustAppend(master, { messages: range(1, added).map((i) => `mail ${i}`) });
    await fail(added);
  };
  const counts = async () => {
    const { dead, backlog, acked } = (await request(url)).body;
    return { dead, backlog, acked };
  };
  await assertStatus('201 ok', put(url, { maxAttempts: 1, maxInFlight: 10_000, ...settings }));
  if (count > 0) await addDead(count);
  return { master, url, send, fail, addDead, counts };
}
