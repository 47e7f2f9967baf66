/** Follows the procedures of docs/build/guide.md, and a change of the filter, on a busy application, with the commands in their text. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import {
  BusyApplication,
  CONSUMER,
  DAY_MS,
  FIXED,
  TYPES,
} from '../../harness/backup/busy-application.ts';
import { newBackupPath } from '../../harness/backup/support.ts';
import { readSection } from '../../harness/manual/pages.ts';
import { runCommand } from '../../harness/support/command.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { PermanentError, ReplicatedLogClient } from '../../src/client.ts';

const GUIDE = 'docs/build/guide.md';
/** The order that the guide's commands name. */
const ORDER = { order: 'o1' };

function findText(text: string, pattern: RegExp): string {
  return pattern.exec(text)?.[1] ?? assert.fail(`the guide has no match of ${pattern}`);
}

/** The arguments of each `replicated-log` command that begins a line or a code span. */
function listCommands(text: string): string[] {
  return text.match(/(?<=(?:^|`)replicated-log )[^`\n]+/gm) ?? [];
}

async function start(t: TestContext) {
  const application = await BusyApplication.start(t, FIXED);
  const { client, members, runs } = application;
  const run = (command: string, replacements: Record<string, string> = {}) => {
    const args = command.split(' ').map((word) => replacements[word] ?? word);
    return runCommand(t, members, args).succeeded();
  };
  const readResults = async () =>
    (await client.read({ tags: ['result'], readConcern: 'linearizable' })).messages;
  // A replay changes the delivery ids.
  const listParked = async () =>
    (await client.pendingMessages(CONSUMER))
      .filter(({ state }) => state === 'snoozed' || state === 'dead')
      .map(({ id: _, ...job }) => job);

  /** Returns a check that the jobs so far have not run again, and have kept their due times and errors. */
  const watchOlderJobs = async () => {
    const older = new Set(runs);
    await waitFor('the older jobs to settle', async () => {
      const pending = await client.pendingMessages(CONSUMER);
      return pending.every(
        ({ message = '', state }) => !older.has(message) || /snoozed|dead/.test(state),
      );
    });
    const observe = async () => ({
      parked: (await listParked()).filter(({ message = '' }) => older.has(message)),
      runs: runs.filter((job) => older.has(job)),
    });
    const before = await observe();
    assert.equal(new Set(before.parked.map(({ state }) => state)).size, 2);
    return async () => assert.deepEqual(await observe(), before);
  };
  return { application, client, run, readResults, assertOlderJobsKept: await watchOlderJobs() };
}

/** Deploys a bug that skips one of the three jobs of an order. `repair` then follows the guide. */
async function startWithBug(t: TestContext) {
  const context = await start(t);
  const { application, client, run, readResults } = context;
  // The guide's "last hour" begins here.
  await application.work();
  const since = new Date().toISOString();
  await application.deploy({ bug: ({ message }) => message.startsWith('work skipped') });
  const order: string[] = [];
  for (const kind of ['work', 'work skipped', 'work'])
    order.push(await application.addJob(kind, ORDER));
  await waitFor('the order', async () => (await readResults()).includes(order[2] as string));
  await application.work();

  const section = readSection(GUIDE, 'How do I replay after a bug?');
  /** Returns the jobs that had a result before the replay, and the number of runs until then. */
  const repair = async (flags?: RegExp) => {
    const [pause = '', replay = '', ...rest] = listCommands(section);
    await application.withBacklog(() => run(pause));
    await application.deploy();
    const before = { finished: await readResults(), runCount: application.runs.length };
    await run(flags ? `${replay} ${findText(section, flags)}` : replay, { '1h': since });
    for (const command of rest) await run(command);
    await context.assertOlderJobsKept();
    return before;
  };
  const readRecentJobs = async () =>
    (await client.read({ tags: ['job'], since, readConcern: 'linearizable' })).messages;
  return { ...context, order, repair, readRecentJobs };
}

describe('every job is accounted for', { concurrency: 2 }, () => {
  it('after a change of the filter, and the old code gets no job of the new type', async (t) => {
    const { application, run, assertOlderJobsKept } = await start(t);
    const type = 'order-refunded';
    let hasNewFilter = false;
    const section = readSection('docs/reference/consumers.md', 'Change the filter');
    for (const step of section.match(/^\d\. .*/gm) ?? []) {
      for (const command of listCommands(step)) await application.withBacklog(() => run(command));
      if (step.includes('Deploy')) await application.deploy({ types: [...TYPES, type] });
      hasNewFilter ||= step.includes(type);
      if (!hasNewFilter) continue;
      const job = await application.addJob('work', { type });
      const { paused } = await application.client.consumer(CONSUMER);
      if (!paused) await waitFor('the job of the new type', () => application.runs.includes(job));
    }
    assert(hasNewFilter);
    await application.accountFor(application.jobs);
    await assertOlderJobsKept();
  });

  const errors = {
    retrying: Object.assign(new Error('mailbox full'), { retryMs: DAY_MS }),
    dead: new PermanentError('mailbox full'),
  };
  for (const [state, error] of Object.entries(errors)) {
    for (const action of ['retry', 'discard']) {
      it(`after a ${action} of the ${state} message of a stuck order`, async (t) => {
        const { application, client, run, readResults, assertOlderJobsKept } = await start(t);
        const bug = ({ message }: { message: string }) => {
          if (message.startsWith('work stuck')) throw error;
          return false;
        };
        await application.deploy({ bug });
        const order: string[] = [];
        for (const kind of ['work stuck', 'work', 'snooze'])
          order.push(await application.addJob(kind, ORDER));
        await waitFor('the order to be stuck', async () => {
          const pending = await client.pendingMessages(CONSUMER, { key: 'order:o1' });
          return `${pending.map((job) => job.state)}` === `${state},blocked,blocked`;
        });

        const section = readSection(GUIDE, 'Why is an order stuck?');
        const [list = '', retry = ''] = listCommands(section);
        assert.match(await run(list), new RegExp(`${state}.*mailbox full.*blocked.*blocked`, 's'));
        const discard = retry.replace(/^\w+ \w+/, findText(section, /`(.+)` with the same flags/));
        if (action === 'retry') await application.deploy();
        await run(action === 'retry' ? retry : discard);

        const discarded = action === 'retry' ? [] : order.slice(0, 1);
        await application.accountFor(application.jobs, { discarded });
        await assertOlderJobsKept();
        const results = (await readResults()).filter((job) => order.includes(job));
        assert.deepEqual(results, order.slice(discarded.length, 2));
      });
    }
  }

  it('after a replay, which adds only the result that the bug had skipped', async (t) => {
    const { application, repair, readRecentJobs, assertOlderJobsKept } = await startWithBug(t);
    const { runCount } = await repair();
    await application.accountFor(application.jobs);
    await assertOlderJobsKept();
    const runs = application.runs.slice(runCount);
    assert.deepEqual(
      (await readRecentJobs()).filter((job) => !runs.includes(job)),
      [],
    );
  });

  it('after a replay with new keys, which repeats each recent result', async (t) => {
    const { application, repair, readRecentJobs, assertOlderJobsKept } = await startWithBug(t);
    const { finished } = await repair(/to everyone, add\s`(.+?)`/);
    const repeated = (await readRecentJobs()).filter((job) => finished.includes(job));
    assert(repeated.length > 0);
    await application.accountFor(application.jobs, { repeated });
    await assertOlderJobsKept();
  });

  it('after a replay of one order, which repeats no job of another', async (t) => {
    const { application, order, repair, assertOlderJobsKept } = await startWithBug(t);
    const { finished, runCount } = await repair(/only one order, add\s`(.+?)`/);
    await application.accountFor(application.jobs);
    await assertOlderJobsKept();
    const runs = [...new Set(application.runs.slice(runCount))];
    assert.deepEqual(
      runs.filter((job) => finished.includes(job) || order.includes(job)),
      order,
    );
  });

  it('after a rebuild of the read model, which repeats no job', async (t) => {
    const { application, assertOlderJobsKept } = await start(t);
    await application.stopWorkers();
    await application.stopClients();
    // The tail starts without its data and its position.
    application.startClients();
    await application.accountFor(application.jobs);
    await assertOlderJobsKept();
    assert.deepEqual(application.resets, []);
  });

  it('after a graceful shutdown, which finishes the running handlers', async (t) => {
    const { application, client, readResults, assertOlderJobsKept } = await start(t);
    const { stopping } = await application.withBacklog(async () => {
      await waitFor('jobs in flight', async () => (await client.consumer(CONSUMER)).inFlight > 0);
      return { stopping: application.stopWorkers() };
    });
    await stopping;
    const started = application.runs.filter((job) => job.startsWith('work'));
    assert.deepEqual(new Set(await readResults()), new Set(started));
    assert.equal((await client.consumer(CONSUMER)).inFlight, 0);
    application.startWorkers();
    await application.accountFor(application.jobs);
    await assertOlderJobsKept();
  });

  it("after a restore, which loses only the jobs after the backup, with their running handlers' results", async (t) => {
    const { application, client, run, assertOlderJobsKept } = await start(t);
    const { members, reader } = application;
    const paths: Record<string, string> = { DIR: newBackupPath(t) };
    for (const { id, directory } of members) paths[`data/restored/${id}`] = directory;
    const commands = listCommands(readSection(GUIDE, 'How do I back up and restore?'));
    // `backup` is both a command and the guide's directory.
    const [backUp = '', verify = '', restore = ''] = commands.map((text) =>
      text.replace(' backup', ' DIR'),
    );
    await application.startSlowJob();
    const saved = [...application.jobs];
    await application.withBacklog(() => run(backUp, paths));
    await run(verify, paths);
    const lost = await application.startSlowJob();

    await application.loseMembers([...members, reader]);
    await run(restore, paths);
    await application.startMembers([...members, reader]);
    await application.accountFor(saved);
    await assertOlderJobsKept();
    assert(!(await client.read({ tags: ['job'] })).messages.includes(lost));
    assert.deepEqual(application.resets, ['other-log']);
  });
});

describe('a replay that retention overtakes', { concurrency: 2 }, () => {
  const JOBS = ['a', 'b', 'skipped by the bug'];

  /** Follows the guide. While the first replayed job runs, the jobs and their results are trimmed. */
  async function replayUnderRetention(t: TestContext, settings: { holdRetention?: boolean }) {
    const { master } = await startCluster(t, { count: 0 });
    const client = new ReplicatedLogClient({ nodes: [master.url], signal: t.signal });
    const run = (command = '') => runCommand(t, [master], command.split(' ')).succeeded();
    const deploy = (more: object, handle: (job: string) => Promise<boolean>) => {
      const stop = new AbortController();
      const quiet = { onExpired: () => {}, onSkipped: () => {}, onWarning: () => {} };
      const options = { tags: ['job'], concurrency: 1, signal: stop.signal, ...quiet, ...more };
      const consuming = client.consume(CONSUMER, options, async ({ message }) =>
        (await handle(message)) ? { message, tags: ['result'] } : null,
      );
      return async () => {
        await waitFor('no backlog', async () => {
          const { backlog, inFlight } = await client.consumer(CONSUMER);
          return backlog + inFlight === 0;
        });
        stop.abort();
        await consuming;
      };
    };
    await client.createConsumer(CONSUMER, { tags: ['job'] });
    await client.append(JOBS, { tags: ['job'] });
    await deploy({}, async (job) => !job.startsWith('skipped'))();

    const [pause, replay, resume] = listCommands(
      readSection(GUIDE, 'How do I replay after a bug?'),
    );
    let finishJob: (() => void) | undefined;
    const drain = deploy(settings, async () => {
      if (!finishJob) await new Promise<void>((resolve) => (finishJob = resolve));
      return true;
    });
    if (settings.holdRetention)
      await waitFor('the hold', async () => (await client.consumer(CONSUMER)).holdRetention);
    await run(pause);
    await run(replay);
    await run(resume);
    await waitFor('the first replayed job', () => finishJob);
    const { seq } = await client.append('after the first results');
    // A trim drops unfinished messages as RETAIN_MS does, but at a known moment.
    const trimmed = client.trim(seq, { onHeld: () => {} });
    if (!settings.holdRetention) await trimmed;
    finishJob?.();
    await drain();
    await trimmed;
    const added: string[] = [];
    for await (const result of client.readAll({ tags: ['result'] }))
      if (result.seq > seq) added.push(result.message);
    return { added, skipped: (await client.consumer(CONSUMER)).skipped };
  }

  it('skips the trimmed jobs, and repeats no result', async (t) => {
    assert.deepEqual(await replayUnderRetention(t, {}), { added: [], skipped: JOBS.length });
  });

  it("skips nothing with the guide's holdRetention, and adds the missing result", async (t) => {
    const name = findText(readSection(GUIDE, 'How do I replay after a bug?'), /`(\w+): true`/);
    const expected = { added: JOBS.slice(-1), skipped: 0 };
    assert.deepEqual(await replayUnderRetention(t, { [name]: true }), expected);
  });
});
