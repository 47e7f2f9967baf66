/** The options and defaults of the calls that inspect and repair a consumer, in JavaScript and Python. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { formatKeywords, startPython } from '../../../harness/python/evaluator.ts';
import { skip } from '../../../harness/python/support.ts';
import { markTime } from '../../../harness/sdk/client/options/support.ts';
import { clientOf, seqsOf } from '../../../harness/sdk/client/support.ts';
import { ConsumerAt } from '../../../harness/support/http/consumers.ts';
import { startMaster } from '../../../harness/support/nodes/local.ts';
import { NEVER_MS } from '../../../harness/support/time.ts';
import type { Entry, ReplayPreview } from '../../../src/client.ts';

/** Replaced by a time between seqs 5 and 6. */
const since = 'TIME';

/** The seqs that each call returns. For the states, see `createConsumer`. */
const LISTS = [
  ['pendingMessages', {}, [1, 2, 3]],
  ['pendingMessages', { state: 'dead' }, [1, 2]],
  ['pendingMessages', { tags: ['key:2'] }, [2]],
  ['pendingMessages', { key: 'key:3' }, [3]],
  ['pendingMessages', { from: 2 }, [2, 3]],
  ['pendingMessages', { limit: 1 }, [1]],
  ['deadLetters', {}, [1, 2]],
  ['deadLetters', { tags: ['key:2'] }, [2]],
  ['deadLetters', { from: 2 }, [2]],
  ['deadLetters', { limit: 1 }, [1]],
] as const;

/** The `replayed` of each preview. */
const PREVIEWS = [
  ['previewConsumerReset', { from: 5 }, 2],
  ['previewConsumerReset', { since }, 1],
  ['previewConsumerReplay', { from: 5 }, 2],
  ['previewConsumerReplay', { since }, 1],
  ['previewConsumerReplay', { from: 4, key: 'key:5' }, 1],
] as const;

/** The seqs that are delivered after each call. Their idempotency keys change only with `newKeys`. */
const CHANGES = [
  ['retryMessages', {}, [1, 2]],
  ['retryMessages', { seqs: [1] }, [1]],
  ['retryMessages', { tags: ['key:2'] }, [2]],
  ['retryMessages', { delayed: true }, [1, 2, 3]],
  ['retryDeadLetters', {}, [1, 2]],
  ['retryDeadLetters', { seqs: [1] }, [1]],
  ['retryDeadLetters', { tags: ['key:2'] }, [2]],
  ['resetConsumer', { from: 5 }, [5, 6]],
  ['resetConsumer', { since }, [6]],
  ['resetConsumer', { from: 6, newKeys: true }, [6]],
  ['replayConsumer', { from: 5 }, [5, 6]],
  ['replayConsumer', { since }, [6]],
  ['replayConsumer', { from: 6, newKeys: true }, [6]],
  ['replayConsumer', { from: 4, key: 'key:5' }, [5]],
] as const;

type Row = (typeof LISTS | typeof PREVIEWS | typeof CHANGES)[number];

/** Seqs 1 and 2 are dead, 3 is retrying, and 4 to 6 are finished. Returns their idempotency keys. */
async function createConsumer(consumer: ConsumerAt): Promise<string[]> {
  await consumer.delete();
  await consumer.create({ orderBy: 'key:', retryMs: NEVER_MS });
  const deliveries = await consumer.take({ max: 6 });
  const nack = deliveries.slice(0, 3).map(({ id, seq }) => ({ id, permanent: seq < 3 }));
  await consumer.take({ nack, ack: deliveries.slice(3).map(({ id }) => id), max: 0 });
  return deliveries.map(({ idempotencyKey }) => idempotencyKey);
}

async function runTables(suite: TestContext, language: 'JavaScript' | 'Python') {
  const master = await startMaster(suite, []);
  const log = clientOf([master]);
  for (const seq of [1, 2, 3, 4, 5]) await log.append('a', { tags: [`key:${seq}`] });
  const time = await markTime();
  await log.append('a', { tags: ['key:6'] });
  const consumer = new ConsumerAt(master, 'jobs');
  const evaluate = language === 'Python' ? startPython(suite, master) : null;

  async function check(
    [method, given]: Row,
    effect: string,
    verify: (result: unknown, keys: string[]) => unknown,
  ) {
    // Python has no separate calls for dead letters.
    if (evaluate && /deadLetters/i.test(method)) return;
    await suite.test(`${method}(${JSON.stringify(given)}) ${effect}`, async () => {
      const keys = await createConsumer(consumer);
      const options = 'since' in given ? { ...given, since: time } : given;
      const pythonName = method.replace(/[A-Z]/g, '_$&').toLowerCase();
      const result = evaluate
        ? await evaluate(`log.${pythonName}("jobs", ${formatKeywords(options)})`)
        : await log[method]('jobs', options as never);
      await verify(result, keys);
    });
  }

  for (const row of LISTS) {
    const [, , seqs] = row;
    await check(row, `lists ${seqs}`, (list) => assert.deepEqual(seqsOf(list as Entry[]), seqs));
  }
  for (const row of PREVIEWS) {
    const [, , count] = row;
    await check(row, `counts ${count}`, (preview) =>
      assert.equal((preview as ReplayPreview).replayed, count),
    );
  }
  for (const row of CHANGES) {
    const [, options, seqs] = row;
    await check(row, `delivers ${seqs}`, async (_, keys) => {
      const deliveries = await consumer.take({ max: 6 });
      assert.deepEqual(seqsOf(deliveries).sort(), seqs);
      for (const { idempotencyKey } of deliveries)
        assert.equal(!keys.includes(idempotencyKey), 'newKeys' in options);
    });
  }
}

it('repairs in JavaScript', (t) => runTables(t, 'JavaScript'));
it('repairs in Python', { skip }, (t) => runTables(t, 'Python'));
