/** A log that a consumer with `holdRetention` has filled still takes the results of its workers. */

import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { clientOf } from '../../../../harness/sdk/client/support.ts';
import { serve } from '../../../../harness/server/api/serve.ts';
import { append, post } from '../../../../harness/support/http/client.ts';
import { range } from '../../../../harness/support/range.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import { ConsumerReplica } from '../../../../src/lib/server/consumers/table/replica.ts';
import { Logger } from '../../../../src/lib/server/runtime/logging/logger.ts';
import { buildRole, parseConfig } from '../../../../src/lib/server/runtime/start.ts';

const HOLD = { tags: ['paid'], holdRetention: true };

async function startFullMaster(t: TestContext, settings = {}) {
  const logger = new Logger('m', 'error', 'json', (line) => assert.fail(line));
  const env = { MAX_LOG_BYTES: '3000', RETAIN_MESSAGES: '1', ...settings };
  const { driver, routes } = buildRole(parseConfig('master', env), logger, new ConsumerReplica());
  driver.start();
  t.after(() => driver.close());
  const node = { url: await serve(t, routes) };
  const client = clientOf([node]);
  await client.createConsumer('mailer', HOLD);
  await client.createConsumer('audit', { tags: ['paid'] });
  const produce = async () => (await append(node, { message: 'x', tags: ['paid'] })).status;
  while ((await produce()) === 201);
  const pullKeys = async (name: string, max: number): Promise<string[]> => {
    const { body } = await post(`${node.url}/consumers/${name}/pull`, { max });
    return body.messages.map(({ idempotencyKey }: { idempotencyKey: string }) => idempotencyKey);
  };
  return { node, client, log: driver.core.log, produce, pullKeys };
}

describe('a log that holdRetention has filled', () => {
  it('is drained by workers whose results are larger than their messages', async (t) => {
    const { client, log, produce } = await startFullMaster(t);
    const { length } = log;
    const stop = new AbortController();
    t.after(() => stop.abort());
    const workers = range(1, 3).map(() =>
      client.consume('mailer', { ...HOLD, signal: stop.signal }, () => ({
        message: 'y'.repeat(1000),
        tags: [],
      })),
    );
    const drained = waitFor('the trim', () => log.start === 2 * length);
    await Promise.race([drained, ...workers]);
    stop.abort();
    await Promise.all(workers);
    assert.equal(await produce(), 201);
  });

  it('returns 507 for all other appends, and for results beyond MAX_OVERFLOW_BYTES', async (t) => {
    const { node, produce, pullKeys } = await startFullMaster(t, { MAX_OVERFLOW_BYTES: '1000' });
    const [first, second, third] = await pullKeys('mailer', 3);
    const [unheld] = await pullKeys('audit', 1);
    const keys = ['producer', first, unheld, second, third];
    const messages = keys.map(() => 'y'.repeat(400));
    const { body } = await post(`${node.url}/appends`, { messages, keys });
    const results = body.trim().split('\n').map(JSON.parse);
    assert.deepEqual(
      range(0, 4).map((index) => {
        const { status, body } = results.find(
          ({ at, count }: Record<'at' | 'count', number>) => at <= index && index < at + count,
        );
        return body.limit ?? status;
      }),
      [3000, 201, 3000, 201, 4000],
    );
    assert.equal(await produce(), 507);
  });
});
