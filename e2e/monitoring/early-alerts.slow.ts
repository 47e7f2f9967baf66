/**
 * On the scrapes of a real node, the supplied rules raise an alert well before the first 507 or
 * skipped job, and none while retention is set as in docs/operate/capacity.md.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withoutPromtool } from '../../harness/deploy/promtool.ts';
import { newTmpfs, withoutTmpfs } from '../../harness/support/disk/tmpfs.ts';
import { JobRun, PERIOD_STEPS, RETENTION_SETTINGS } from './job-run.ts';

const MIB = 2 ** 20;
const LIMIT_BYTES = 400_000;
const DISK_BYTES = 8 * MIB;
/** Retention is a quarter below the limit. */
const LIMITED = { periodBytes: 0.75 * LIMIT_BYTES, environment: { MAX_LOG_BYTES: LIMIT_BYTES } };
/** The default limit is 16 MiB. With its overhead, the log takes about three quarters of the 40 MiB that it may use. */
const CONTAINER = { periodBytes: 27 * MIB, environment: { TEST_MEMORY_LIMIT: 128 * MIB } };
/** A warning comes at least this many steps before the failure. */
const LEAD_STEPS = PERIOD_STEPS / 10;

/** Asserts that exactly these alerts have fired well before the failure, and from the failure on. */
function assertAlerts(run: JobRun, failedAt: number | null, before: string[], after: string[]) {
  assert(failedAt !== null, 'the run has not failed');
  const alerts = run.recorder.evaluate();
  const listNames = (from: number, to: number) =>
    alerts
      .filter(({ first }) => from <= first && first <= to)
      .map(({ name }) => name.replace('ReplicatedLog', ''));
  assert.deepEqual(
    {
      before: listNames(0, failedAt - LEAD_STEPS),
      after: listNames(failedAt - LEAD_STEPS + 1, run.recorder.count),
    },
    { before, after },
  );
}

async function assertHealthy(run: JobRun, periods = 1.2): Promise<void> {
  await run.advance(periods);
  assert.deepEqual([run.rejectedAt, run.skippedAt, run.recorder.evaluate()], [null, null, []]);
}

const options = { skip: withoutPromtool, concurrency: 3 };

describe('an alert', options, () => {
  it('fires before the log reaches its limit', async (t) => {
    const run = await JobRun.start(t, LIMITED);
    await run.advance(1.5);
    assertAlerts(run, run.rejectedAt, ['AlmostFull'], ['Full']);
  });

  it('fires before a real disk is full', { skip: withoutTmpfs }, async (t) => {
    const disk = newTmpfs(t, DISK_BYTES);
    const run = await JobRun.start(t, {
      periodBytes: 0.75 * DISK_BYTES,
      environment: { DATA_DIR: disk },
    });
    await run.advance(1.5);
    assertAlerts(run, run.rejectedAt, ['DiskAlmostFull'], ['DiskFull']);
  });

  const held = { retention: 'RETAIN_MS', holdRetention: true, hasStuckJob: true } as const;

  it('fires before a held job fills the log', async (t) => {
    const run = await JobRun.start(t, { ...LIMITED, ...held });
    await run.advance(1.5);
    assertAlerts(run, run.rejectedAt, ['ConsumerHoldsLog', 'AlmostFull'], ['Full']);
    assert.equal(run.skippedAt, null);
  });

  it("fires before a held job fills a container's default limit", async (t) => {
    const run = await JobRun.start(t, { ...CONTAINER, ...held });
    await run.advance(1.5);
    const [warning] = run.recorder.evaluate();
    assert.equal(warning?.name, 'ReplicatedLogConsumerHoldsLog');
    assert(run.rejectedAt !== null && warning.first <= run.rejectedAt - LEAD_STEPS);
  });

  it('fires before RETAIN_MS drops a stuck job', async (t) => {
    const run = await JobRun.start(t, { ...LIMITED, retention: 'RETAIN_MS', hasStuckJob: true });
    await run.advance(0.4);
    assert.deepEqual(run.recorder.evaluate(), []);
    await run.advance(0.8);
    assertAlerts(run, run.skippedAt, ['ConsumerWillSkip'], ['ConsumerSkipped']);
    assert.equal(run.rejectedAt, null);
  });

  for (const retention of ['RETAIN_BYTES', 'RETAIN_MESSAGES'] as const) {
    it(`fires before a stuck job for which ${retention} waits fills the log`, async (t) => {
      const run = await JobRun.start(t, { ...LIMITED, retention, hasStuckJob: true });
      await run.advance(1.5);
      assertAlerts(run, run.rejectedAt, ['ConsumerHoldsLog', 'AlmostFull'], ['Full']);
      assert.equal(run.skippedAt, null);
    });
  }
});

describe('a healthy node', options, () => {
  for (const retention of RETENTION_SETTINGS) {
    it(`raises no alert with ${retention} a quarter below MAX_LOG_BYTES`, async (t) => {
      await assertHealthy(await JobRun.start(t, { ...LIMITED, retention, holdRetention: true }));
    });

    it(`raises no alert with ${retention} above a container's default limit`, async (t) => {
      await assertHealthy(await JobRun.start(t, { ...CONTAINER, retention }));
    });
  }

  it('raises no alert while it writes more than its disk holds', {
    skip: withoutTmpfs,
  }, async (t) => {
    const disk = newTmpfs(t, DISK_BYTES);
    const load = { periodBytes: 0.6 * DISK_BYTES, environment: { DATA_DIR: disk } };
    await assertHealthy(await JobRun.start(t, { ...load, retention: 'RETAIN_MS' }), 2);
  });
});
