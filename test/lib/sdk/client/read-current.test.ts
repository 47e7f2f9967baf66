/** The ranges of `readCurrent`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startRecovered } from '../../../../harness/support/nodes/local.ts';
import { ReplicatedLogClient } from '../../../../src/client.ts';

test('readCurrent', async (t) => {
  const log = new ReplicatedLogClient({ nodes: [(await startRecovered(t, [])).url] });
  await log.append(Array(1500).fill('a'), { tags: ['a'] });
  await log.append('other');
  for (const [range, expected] of [
    [{}, ['1..1000 of 1501', '1001..1500 of 1501']],
    [{ last: 2 }, ['1499..1500 of 1501']],
    [{ from: 3, limit: 2 }, ['3..4 of 4']],
    [{ limit: 1000 }, ['1..1000 of 1000']],
    [{ limit: 1001 }, ['1..1000 of 1001', '1001..1001 of 1001']],
  ] as const)
    await t.test(`yields the batches and the end of ${JSON.stringify(range)}`, async () => {
      const batches = [];
      for await (const { entries, end } of log.readCurrent({ tags: ['a'], ...range }))
        batches.push(`${entries[0]?.seq}..${entries.at(-1)?.seq} of ${Number.parseInt(end, 10)}`);
      assert.deepEqual(batches, expected);
    });
  await t.test('rejects a limit of 0', () =>
    assert.rejects(log.readCurrent({ tags: ['a'], limit: 0 }).next(), RangeError),
  );
});
