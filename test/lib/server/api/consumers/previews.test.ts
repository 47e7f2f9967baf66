/** A preview counts what its change would affect, even before the master has committed it. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { assertStatus, health, mustAppend } from '../../../../../harness/support/http/client.ts';
import { ConsumerAt, idsOf } from '../../../../../harness/support/http/consumers.ts';
import { kill, startCluster } from '../../../../../harness/support/nodes/local.ts';

const TAGS = ['k:a', 'k:b', 'k:a'].map((key) => ['job', key]);
const JOBS = { messages: ['m1', 'm2', 'm3'], tags: TAGS };

/** Of six jobs, the first is finished, and the last three are only on the master. */
async function startWithUncommitted(t: TestContext, settings: object) {
  const { master, s1 } = await startCluster(t, { count: 1, master: { QUORUM_APPEND: false } });
  const mailer = await new ConsumerAt(master).create(settings);
  await mustAppend(master, { ...JOBS, w: 'all' });
  await mailer.take({ ack: idsOf(await mailer.take({ max: 1 })), max: 0 });
  await kill(s1);
  await mustAppend(master, { ...JOBS, w: 1 });
  assert.equal((await health(master)).committed, 3);
  return mailer;
}

describe('a preview', () => {
  for (const settings of [{}, { tags: ['job'], orderBy: 'k:' }])
    it(`counts uncommitted messages for the consumer ${JSON.stringify(settings)}`, async (t) => {
      const mailer = await startWithUncommitted(t, settings);
      for (const [path, expected] of [
        ['/reset-preview?from=end', { from: 7, replayed: 0, dropped: 5 }],
        ['/reset-preview?from=6', { from: 6, replayed: 0, dropped: 4 }],
        ['/replay-preview?from=1', { from: 1, replayed: 1 }],
        ['/filter-preview?tags=k:b', { before: 5, after: 2, dropped: 3, partial: false }],
      ] as const)
        assert.deepEqual((await mailer.get(path)).body, expected, path);
    });

  it('gets 405 at a secondary of a fixed master, which may lag', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1 });
    await new ConsumerAt(master).create();
    for (const path of ['/reset-preview?from=end', '/replay-preview?from=1', '/filter-preview'])
      await assertStatus('405 method-not-allowed', new ConsumerAt(s1).get(path));
  });
});
