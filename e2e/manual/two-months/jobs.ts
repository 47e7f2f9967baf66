/** Two months of the production page's worker, with its retention, beside schedules and an outbox. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { copyProject } from '../../../harness/deploy/tarball.ts';
import { ROOT } from '../../../harness/manual/pages.ts';
import { findBlock, SERVICE_MS_MAX } from '../../../harness/manual/production-machine.ts';
import { CommandRun } from '../../../harness/support/command.ts';
import { range } from '../../../harness/support/range.ts';
import { explainWith, waitFor } from '../../../harness/support/wait.ts';
import { Outbox } from '../../../src/postgres.ts';
import { BACKUP_DAY, RESTORE_DAY } from './calendar.ts';
import { startDatabase } from './database.ts';
import {
  BROKEN_JOBS,
  type Job,
  KEEP_DAYS,
  listAdded,
  listDaily,
  listDue,
  RARE_DAYS,
  RETAIN_DAYS,
} from './jobs-plan.ts';
import { BACKUPS, findCode, PRODUCTION } from './manual.ts';
import { Site } from './site.ts';

const CONSUMER = 'deliveries';
const LAST_DAY = 64;
/** The last day whose sent rows the outbox has deleted by the restore. */
const UNKEPT_DAY = RESTORE_DAY - KEEP_DAYS;

/** The jobs that ran after the backup and do not run again. The manual states each of these losses. */
const LOST = [
  // Messages after the backup.
  ...listDaily('direct', BACKUP_DAY + 1, RESTORE_DAY),
  // Rows that the outbox has sent since the backup, and no longer keeps.
  ...listDaily('invoice', BACKUP_DAY + 1, UNKEPT_DAY),
  'held-10-52',
  // The ticks since the backup count as missed.
  ...listDaily('latest', BACKUP_DAY + 1, RESTORE_DAY - 1),
  // The trim after the restore drops it, because it is unfinished in the backup.
  'snoozed-12-56',
  // It is a dead letter again, because its retry came after the backup.
  'dead-25',
];

interface Run {
  readonly id: string;
  readonly day: number;
  readonly key: string;
}

/** Installs the application, and returns a function that starts one of its programs. */
async function installApp(t: TestContext, site: Site, DATABASE_URL: string) {
  const { calendar, machine } = site;
  const project = await copyProject(join(machine.root, 'app'));
  fs.symlinkSync(join(ROOT, 'node_modules/pg'), join(project, 'node_modules/pg'));
  fs.copyFileSync(new URL('jobs-app.mjs', import.meta.url), join(project, 'app.js'));
  fs.writeFileSync(join(project, 'worker.js'), findBlock('events.work'));
  const RARE_TICKS = RARE_DAYS.map((day) => calendar.findMorning(day).toISOString()).join();
  const env = { ...site.appEnv, DATABASE_URL, RARE_TICKS, START_MS: `${calendar.startMs}` };
  return (file: string, ...args: string[]) =>
    new CommandRun(t, [process.execPath, join(project, file), ...args], env, SERVICE_MS_MAX);
}

export async function runJobs(t: TestContext): Promise<void> {
  const retention = findCode(PRODUCTION, 'RETAIN_MS=');
  assert.equal(retention, `RETAIN_MS=${RETAIN_DAYS}d`);
  const trimFlag = findCode(PRODUCTION, '--trim');
  const script = findBlock('#!/bin/sh').replace(/^replicated-log backup/m, `$& ${trimFlag}`);
  const site = await Site.start(t, script, retention);
  const { calendar } = site;
  const { url, pool, syncClock } = await startDatabase(t, calendar);
  const outbox = new Outbox(pool, site.log, { table: 'jobs.outbox' });
  await outbox.migrate();
  await pool.query('CREATE TABLE runs (turn serial, id text, day int, key text)');
  await pool.query('CREATE TABLE broken (id text)');
  await pool.query('INSERT INTO broken SELECT unnest($1::text[])', [
    BROKEN_JOBS.map(({ id }) => id),
  ]);
  const startProgram = await installApp(t, site, url);
  const scheduler = startProgram('app.js', 'schedule');
  let worker = startProgram('worker.js');
  await waitFor('the consumer', async () => (await site.log.consumers()).length > 0);

  /** The runs that `expectRuns` has checked. */
  const runs: Run[] = [];
  /** The end of the log, by day. */
  const lengths = [0];
  const readNewRuns = async () =>
    (await pool.query<Run>('SELECT * FROM runs ORDER BY turn OFFSET $1', [runs.length])).rows;
  const listIds = (entries: readonly { message?: string }[]): string[] =>
    entries.map(({ message = '' }) => JSON.parse(message).id);
  const listDead = async () => listIds(await site.log.deadLetters(CONSUMER));

  const explain = explainWith(async () => ({
    day: calendar.day,
    runs: (await readNewRuns()).map(({ id }) => id),
    consumer: await site.log.consumer(CONSUMER),
    outbox: await outbox.status(),
    errors: [worker.errors.slice(-2000), scheduler.errors.slice(-2000)],
  }));

  function encode({ id, tenant = id, snoozedUntil }: Job) {
    const snoozeUntil = snoozedUntil && calendar.findMorning(snoozedUntil).getTime();
    const message = JSON.stringify({ type: 'job-due', id, tenant, snoozeUntil });
    return { message, tags: ['job-due', 'to:deliveries', `tenant:${tenant}`] };
  }

  async function add(job: Job): Promise<void> {
    const { message, tags } = encode(job);
    const runAt = job.heldUntil === undefined ? undefined : calendar.findMorning(job.heldUntil);
    if (job.isDirect) await site.log.append(message, { tags, key: job.id });
    else await outbox.add(pool, { message, tags }, { ...(runAt && { runAt }) });
  }

  async function retry(id: string): Promise<void> {
    await pool.query('DELETE FROM broken WHERE id = $1', [id]);
    assert.equal(await site.log.retryDeadLetters(CONSUMER, { tags: [`tenant:${id}`] }), 1);
  }

  /** Waits until exactly these jobs have run and nothing is in flight, so that no ack timeout spans a jump. */
  async function expectRuns(ids: readonly string[]): Promise<void> {
    await waitFor(`the jobs ${ids}`, async () => {
      const ran = (await readNewRuns()).map(({ id }) => id);
      if (!ids.every((id) => ran.includes(id)) || (await outbox.status()).due > 0) return false;
      const { inFlight, readyLagMs } = await site.log.consumer(CONSUMER);
      return inFlight === 0 && readyLagMs === 0;
    }).catch(explain);
    const added = await readNewRuns();
    assert.deepEqual(
      added.map(({ id, day }) => `${id} on day ${day}`).sort(),
      ids.map((id) => `${id} on day ${calendar.day}`).sort(),
    );
    runs.push(...added);
  }

  async function work(day: number): Promise<void> {
    await syncClock();
    for (const job of listAdded(day)) await add(job);
    for (const { id, runsOn } of BROKEN_JOBS) if (runsOn === day) await retry(id);
    await expectRuns(listDue(day));
    lengths[day] = (await site.readRange()).length;
  }

  /** Waits until retention and the outbox have deleted all that is due today, and no more. */
  async function expectDeletions(): Promise<void> {
    const { day } = calendar;
    const start = (lengths[day - RETAIN_DAYS] as number) + 1;
    await waitFor(`the start ${start}`, async () => (await site.readRange()).start >= start).catch(
      explain,
    );
    assert.equal((await site.readRange()).start, start);
    const kept = listDaily('invoice', day - KEEP_DAYS + 1, day);
    await waitFor(`only the rows ${kept}`, async () => {
      const { rows } = await pool.query('SELECT body FROM jobs.outbox ORDER BY id');
      return `${rows.flatMap(({ body }) => body.match(/invoice-\d+/) ?? [])}` === `${kept}`;
    });
  }

  async function workAndDelete(day: number): Promise<void> {
    await work(day);
    if (day > RETAIN_DAYS) await expectDeletions();
  }

  await site.step('runs each job once on its day, and backs up, for 50 days', () =>
    site.liveUntil(BACKUP_DAY, workAndDelete),
  );
  await site.keepBackup();
  const backedUp = await site.readLog();
  const runsInBackup = runs.length;

  await site.step('trims the log and the backup, and drops the jobs of 45 days ago', async () => {
    await site.liveUntil(RESTORE_DAY, workAndDelete);
    assert.deepEqual(await site.verify(), await site.readRange());
    // dead-2, dead-10 and snoozed-13-62.
    assert.equal((await site.log.consumer(CONSUMER)).skipped, 3);
    assert.match(worker.errors, /retention dropped 1 jobs/);
    assert.deepEqual(await listDead(), ['dead-30']);
  });
  const runsBeforeRestore = runs.length;

  await site.step('restores every message and dead letter of day 50', async () => {
    // The relay stops with the worker, so it reaches the restored log only after the trim.
    worker.child.kill();
    await worker.succeeded();
    await site.restore();
    // The schedules may have appended ticks already.
    assert.deepEqual((await site.readLog()).slice(0, backedUp.length), backedUp);
    assert.deepEqual(await listDead(), ['dead-10', 'dead-25', 'dead-30']);
  });

  await site.step('runs the later jobs again, except those that the manual gives up', async () => {
    await site.run(findCode(BACKUPS, 'replicated-log trim --until'));
    assert.equal(
      (await site.readRange()).start,
      (lengths[RESTORE_DAY - RETAIN_DAYS] as number) + 1,
    );
    worker = startProgram('worker.js');
    await site.run(findBlock('mv /mnt/backup'));

    const later = range(BACKUP_DAY + 1, RESTORE_DAY).flatMap(listDue);
    // A schedule reads the log once a minute while it waits.
    await waitFor(
      'the schedules to notice the restore',
      async () => {
        const ran = (await readNewRuns()).map(({ id }) => id);
        return ['latest-60', 'all-60', 'rare-55'].every((id) => ran.includes(id));
      },
      3 * 60_000,
    ).catch(explain);
    await expectRuns(later.filter((id) => !LOST.includes(id)));
    assert.deepEqual(await listDead(), ['dead-25', 'dead-30']);
    assert.match(worker.errors, /has been restored as .*sending the kept rows again/);
    assert.doesNotMatch(scheduler.errors, /are skipped/);
  });

  await site.step('keeps the idempotency keys of the backup, and only those', async () => {
    for (const id of ['snoozed-40-55', 'blocked-20']) {
      const [first, second] = runs.filter((run) => run.id === id);
      assert.equal(second?.key, first?.key ?? assert.fail(`${id} has not run`));
    }
    // A key must not stand for another job, although new messages have taken the lost seqs.
    const idsByKey = new Map(runs.map(({ id, key }) => [key, id]));
    for (const { id, key } of runs) assert.equal(idsByKey.get(key), id);
    for (const day of [BACKUP_DAY, BACKUP_DAY + 1])
      for (const job of listAdded(day)) if (job.isDirect) await add(job);
    await expectRuns([`direct-${BACKUP_DAY + 1}`]);
  });

  await site.step('continues with new and waiting jobs, and backs up again', async () => {
    await retry('dead-25');
    await expectRuns(['dead-25']);
    await site.liveUntil(LAST_DAY, work);
    assert.deepEqual(await site.verify(), await site.readRange());
    const surviving = [
      ...runs.slice(0, runsInBackup).filter(({ day }) => day > RESTORE_DAY - RETAIN_DAYS),
      ...runs.slice(runsBeforeRestore),
    ];
    const results = listIds(await site.readLog(['job-done']));
    assert.deepEqual(results.sort(), surviving.map(({ id }) => id).sort());
    const { backlog, dead } = await site.log.consumer(CONSUMER);
    assert.deepEqual({ backlog, dead }, { backlog: 0, dead: 0 });
    assert.deepEqual(await outbox.status(), { due: 0, oldestDueMs: 0, scheduled: 0, failed: 0 });
  });
}
