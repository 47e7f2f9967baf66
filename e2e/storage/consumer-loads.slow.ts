/** How many blocks the consumers of a log on disk load. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ConsumerAt, seqsOf } from '../../harness/support/http/consumers.ts';
import { range } from '../../harness/support/range.ts';
import { CountedMaster } from '../../harness/support/work/work.ts';
import { ReplicatedLogClient } from '../../src/client.ts';

/** Each batch is a block of 1 MB, so the cache has room for about half of them. */
const BATCHES = 15;
const BATCH = 100;

it('a master with more large blocks than its cache can keep', async (t) => {
  const master = await new CountedMaster(t).start();
  const client = new ReplicatedLogClient({ nodes: [master.url], timeoutMs: 60_000 });
  const messages = new Array<string>(BATCH).fill('x'.repeat(10_000));
  for (let i = 0; i <= BATCHES; i += 1) await client.append(messages, { tags: ['job'] });

  await t.test('loads one block for the first /metrics with a filtered consumer', async () => {
    await new ConsumerAt(master, 'behind').create({ tags: ['job'] });
    await master.start();
    const text = await (await fetch(`${master.url}/metrics`)).text();
    assert.match(text, /^replicated_log_consumer_backlog_messages\S+ 1600$/m);
    assert.match(text, /^replicated_log_block_reads_total 1$/m);
  });

  await t.test('loads each block once while a consumer in each pulls in turn', async () => {
    const starts = range(0, BATCHES - 1).map((batch) => batch * BATCH + 1);
    for (const from of starts) await new ConsumerAt(master, `c${from}`).create({ from });
    const { total } = await master.countWork(async () => {
      for (const round of range(0, 3)) {
        for (const from of starts) {
          const pulled = await new ConsumerAt(master, `c${from}`).take({ max: 1 });
          assert.deepEqual(seqsOf(pulled), [from + round]);
        }
      }
    });
    assert.ok(total.blocks <= BATCHES, `${total.blocks} loads`);
  });
});
