/** A stuck message on real nodes: in the status, the metrics and the `consumers` command. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runCommand } from '../../harness/support/command.ts';
import { indexedSegments, SMALL_SEGMENTS } from '../../harness/support/disk/segment-files.ts';
import { mustAppend, request } from '../../harness/support/http/client.ts';
import { ConsumerAt, idsOf, LONG_POLL } from '../../harness/support/http/consumers.ts';
import { processes } from '../../harness/support/nodes/processes.ts';

/** Counts 100,000 bytes with its quotes, its comma and its offset. */
const FILLER = { message: 'x'.repeat(100_000 - 7), w: 'all' };

it('reports a snoozed job in a sealed segment before it holds the log, also after a failover and a restart', async (t) => {
  const [members, first, second] = await processes.startElected(t, {
    ...SMALL_SEGMENTS,
    RETAIN_BYTES: '1MB',
    RETAIN_MS: 0,
  });
  const fill = async (count: number) => {
    for (let i = 0; i < count; i += 1) await mustAppend(await members.master(), FILLER);
  };
  const readWarnings = async () => {
    const run = runCommand(t, [await members.master()], ['consumers']);
    await run.succeeded();
    return run.errors;
  };
  await mustAppend(first, { message: 'job', tags: ['job'], w: 'all' });
  const before = await new ConsumerAt(first).create({ tags: ['job'] });
  const [id] = idsOf(await before.take({}, LONG_POLL));
  await before.take({ snooze: [{ id, retryMs: 3_600_000 }], max: 0 });
  await fill(4);
  await before.until({ retentionUsed: 0.4, lagMs: 0 });
  assert.equal(await readWarnings(), '');

  await fill(1);
  await indexedSegments(second.directory);
  await members.changeMaster(second);
  assert.match(await readWarnings(), /mailer .* 50% of the retention; from 100% it holds the log/);

  await Promise.all(members.nodes.map((member) => member.kill()));
  await Promise.all(members.nodes.map((member) => member.start()));
  await members.waitUntilHealthy();
  const master = await members.master();
  const after = await new ConsumerAt(master).create({ tags: ['job'] });
  await fill(6);
  assert.match(await readWarnings(), /110% of the retention; from 100% it holds the log/);
  const { body: metrics } = await request(`${master.url}/metrics`);
  assert.match(metrics, /^replicated_log_consumer_retention_used_ratio\S+ 1\.1$/m);
  assert.match(metrics, /^replicated_log_consumer_holds_retention\S+ 1$/m);
  assert.match(metrics, /^replicated_log_consumer_oldest_unfinished_seconds\S+ [0.]*[1-9]/m);

  assert.equal(
    (await request(`${master.url}/messages?before=2`, { method: 'DELETE' })).status,
    200,
  );
  await after.until({ skipped: 1, retentionUsed: 0, oldestUnfinishedMs: 0 });
});
