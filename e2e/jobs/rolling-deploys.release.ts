/** Rolling deploys of an application with jobs, a schedule and rate limits, from the installed package. */
import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { copyProject } from '../../harness/deploy/tarball.ts';
import { ROOT } from '../../harness/manual/pages.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { listEvents } from '../../harness/sdk/events/support.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { EventLog, event } from '../../src/events.ts';

const TOKENS = { API_TOKEN: 'the-token-of-operators', APPEND_TOKEN: 'the-token-of-applications' };
const RATES = { maxPerMinute: 1200, maxPerKeyPerMinute: 300 };
/** Six tenants reach the limit of the consumer, and the backlog that `a` then has left reaches that of its key. */
const TENANTS = [...'abcdefabcdefabcdefaaaaaa'];
/** The 50 ms of the master's pacing, and the time from a delivery to its handler on a busy machine. */
const JITTER_MS = 50 + 450;

interface Invoice {
  tenant: string;
  invoice: number;
}

const hook = event<Invoice>((e) => ['to:hooks', `tenant:${e.tenant}`]);
const DEFINITIONS = {
  'invoice-sent': hook,
  'invoice-paid': hook,
  'hook-delivered': event<Invoice>(),
  'billing-due': event<{ at: number }>(),
  billed: event<{ at: number }>(),
};

/** The most by which any run of starts is shorter than even spacing at this rate, in ms. */
function measureLeadMs(starts: readonly { startedMs: number }[], perMinute: number): number {
  const times = starts.map(({ startedMs }) => startedMs).sort((a, b) => a - b);
  const offsets = times.map((time, index) => time - (index * 60_000) / perMinute);
  return Math.max(...offsets.map((offset, index) => offset - Math.min(...offsets.slice(index))));
}

it('deploys a new job type, rolls back and deploys again, while masters are killed', async (t) => {
  const project = await copyProject(newDirectory(t));
  const app = join(project, 'app.js');
  copyFileSync(join(ROOT, 'e2e/jobs/rolling-deploys-app.mjs'), app);
  const members = await processes.startMembers(t, 3, { ...SHORT_ELECTION_TIMEOUT, ...TOKENS });
  const log = clientOf(members.nodes, { token: TOKENS.APPEND_TOKEN, signal: t.signal });
  const events = new EventLog(log, DEFINITIONS);

  const runs: CommandRun[] = [];
  const SINCE = new Date().toISOString();
  const start = async (VERSION: string) => {
    const env = { NODES: members.urls.join(), TOKEN: TOKENS.APPEND_TOKEN };
    const run = new CommandRun(t, [process.execPath, app], {
      ...env,
      VERSION,
      SINCE,
      RATES: JSON.stringify(RATES),
    });
    runs.push(run);
    await waitFor('a start', () => run.errors.includes('started') || run.child.exitCode !== null);
    return run;
  };
  const stop = (run: CommandRun) => {
    run.child.kill('SIGTERM');
    return run.succeeded();
  };
  const jobs: Invoice[] = [];
  const addJobs = (type: 'invoice-sent' | 'invoice-paid', tenants = TENANTS) => {
    const added = tenants.map((tenant, index) => ({ tenant, invoice: jobs.length + index }));
    jobs.push(...added);
    return events.append(
      added.map((job) => ({ type, ...job })),
      { w: 'majority' },
    );
  };
  const listResults = () => listEvents(events.readAll({ types: ['hook-delivered'] }));
  const waitForResults = (count: number) =>
    waitFor(`${count} results`, async () => {
      for (const { child, errors } of apps) assert(child.killed || child.exitCode === null, errors);
      return (await listResults()).length >= count;
    });

  const apps = [await start('1'), await start('1')] as [CommandRun, CommandRun];
  const replace = async (index: 0 | 1, version: string) => {
    await stop(apps[index]);
    apps[index] = await start(version);
  };
  /** Kills the master while jobs are running and the first process is replaced. */
  const deploy = async (version: string) => {
    const master = await members.waitUntilHealthy();
    const before = (await listResults()).length;
    await addJobs('invoice-sent');
    await Promise.all([replace(0, version), waitForResults(before + 1).then(() => master.kill())]);
    // Now one process of each version runs.
    await addJobs('invoice-paid');
    await addJobs('invoice-sent');
    await master.start();
    await waitForResults(jobs.length - TENANTS.length);
    await replace(1, version);
  };

  await deploy('2');
  await deploy('1');
  // Version 2 has left jobs that no process can handle. The next deploy must still find them in order.
  await addJobs('invoice-paid', ['g']);
  await addJobs('invoice-sent', ['g']);
  await waitFor('a snooze of the new type', async () => {
    const waiting = await log.pendingMessages('hooks', { key: 'tenant:g' });
    return waiting[0]?.state === 'snoozed';
  });
  await deploy('2');
  await waitForResults(jobs.length);
  await Promise.all(apps.map(stop));

  const all = await listEvents(events.readAll());
  const results = all.filter((event) => event.type === 'hook-delivered');
  const lines = runs.flatMap(({ output }) => output.split('\n').slice(0, -1));
  const starts: { tenant: string; startedMs: number }[] = lines.map((line) => JSON.parse(line));
  assert(starts.length >= jobs.length);
  const leadsMs = [measureLeadMs(starts, RATES.maxPerMinute)];
  for (const tenant of new Set(jobs.map((job) => job.tenant))) {
    const isOwn = (item: { tenant: string }) => item.tenant === tenant;
    const listInvoices = (items: Invoice[]) => items.filter(isOwn).map(({ invoice }) => invoice);
    assert.deepEqual(listInvoices(results), listInvoices(jobs));
    leadsMs.push(measureLeadMs(starts.filter(isOwn), RATES.maxPerKeyPerMinute));
  }
  assert(Math.max(...leadsMs) <= JITTER_MS, `starts were early by ${leadsMs.map(Math.round)} ms`);
  assert.deepEqual(
    (await log.consumers()).map(({ dead }) => dead),
    [0, 0],
  );

  const listTimes = (type: string) =>
    all.flatMap((event) => (event.type === type && 'at' in event ? [event.at / 1000] : []));
  const ticks = listTimes('billing-due');
  const billed = listTimes('billed');
  assert(billed.length > 3);
  assert.deepEqual(ticks, range(ticks[0] as number, ticks.at(-1) as number));
  // The stop may have left the last ticks to the next start.
  assert.deepEqual(billed, ticks.slice(0, billed.length));
});
