/** `events.work` while the log or the disk is full. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { clientOf, fakeNode, rejectWith } from '../../../harness/sdk/client/support.ts';
import { listEvents } from '../../../harness/sdk/events/support.ts';
import { newDirectory } from '../../../harness/support/directory.ts';
import { type Environment, startMaster } from '../../../harness/support/nodes/local.ts';
import { SMALL_DISK } from '../../../harness/support/nodes/node-process.ts';
import { processes } from '../../../harness/support/nodes/processes.ts';
import { createStarters } from '../../../harness/support/nodes/starters.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import type { ConsumeOptions } from '../../../src/client.ts';
import { EventLog, event } from '../../../src/events.ts';

const DEFINITIONS = { job: event(), done: event<{ text: string }>(() => ['tenant:é']) };
const LIMIT_BYTES = 10_000;
/** It fits into the log, but not beside the padding. */
const DONE = { type: 'done', text: 'x'.repeat(1500) } as const;

function connect(t: TestContext, node: { readonly url: string }) {
  const log = clientOf([node], { signal: t.signal });
  const events = new EventLog(log, DEFINITIONS);
  const runs: string[] = [];
  const reports: string[] = [];
  const report = (value: unknown) => void reports.push(String(value));
  const callbacks = { onWarning: report, onError: report, onExpired: report, onSkipped: report };

  /** Starts a worker, and waits for its first warning or error. */
  async function work(options: Omit<ConsumeOptions, 'tags'> = {}, texts = [DONE.text]) {
    const controller = new AbortController();
    const ended = events.work(
      'jobs',
      { types: ['job'], ...callbacks, ...options, signal: controller.signal },
      {
        async job({ seq, attempt, emit }) {
          runs.push(`${seq}.${attempt}`);
          emit(texts.map((text) => ({ ...DONE, text })));
        },
      },
    );
    const count = reports.length;
    await Promise.race([ended, waitFor('a report', () => reports.length > count)]);
    const stop = () => {
      controller.abort();
      return ended;
    };
    return { ended, stop };
  }

  const waitForResults = (count: number) =>
    waitFor('the results', async () => {
      const { backlog, inFlight } = await log.consumer('jobs');
      const results = await listEvents(events.readAll({ types: ['done'] }));
      return backlog + inFlight === 0 && results.length === count;
    });
  return { log, events, runs, reports, work, waitForResults };
}

/** A log with padding at seq 1, followed by jobs. */
async function startFull(t: TestContext, jobs = 1, environment: Environment = {}) {
  const rig = connect(t, await startMaster(t, [], { MAX_LOG_BYTES: LIMIT_BYTES, ...environment }));
  await rig.log.append('x'.repeat(9000));
  await rig.events.append(Array(jobs).fill({ type: 'job' }));
  return { ...rig, makeRoom: () => rig.log.trim(2) };
}

describe('work with a full log', { concurrency: true }, () => {
  it('keeps a result until there is room, and runs its handler once', async (t) => {
    const { work, makeRoom, waitForResults, runs, reports } = await startFull(t);
    const { stop } = await work();
    await makeRoom();
    await waitForResults(1);
    await stop();
    assert.deepEqual(runs, ['2.1']);
    assert.match(reports.join('\n'), /^the result of message 2 waits for room.*MAX_LOG_BYTES.*$/);
  });

  it('keeps no more results than its concurrency', async (t) => {
    const { log, work, makeRoom, waitForResults, runs } = await startFull(t, 5);
    const append = t.mock.method(log, 'append');
    const { stop } = await work({ concurrency: 2 });
    await waitFor('several retries', () => append.mock.callCount() >= 8);
    assert.deepEqual(runs, ['2.1', '3.1']);
    await makeRoom();
    await waitForResults(5);
    await stop();
    assert.equal(runs.length, 5);
  });

  it('resolves at an abort, and releases the job at no cost of an attempt', async (t) => {
    const { log, work, runs } = await startFull(t);
    await (await work()).stop();
    assert.equal((await log.consumer('jobs')).inFlight, 0);
    await (await work()).stop();
    assert.deepEqual(runs, ['2.1', '2.1']);
  });

  it('rejects with 404 if the consumer is deleted meanwhile', async (t) => {
    const { log, work } = await startFull(t);
    const { ended } = await work({ concurrency: 2 });
    await Promise.all([assert.rejects(ended, { status: 404 }), log.deleteConsumer('jobs')]);
  });

  it('fails the attempt of a result that is one byte too large for an empty log', async (t) => {
    const { log, work, reports, waitForResults } = await startFull(t);
    const emitPadded = (length: number) => work({ maxAttempts: 1 }, ['"é\n', 'x'.repeat(length)]);
    const failPadded = async (length: number) => {
      await (await emitPadded(length)).stop();
      const [dead] = await log.deadLetters('jobs');
      assert(dead, reports.at(-1));
      await log.retryDeadLetters('jobs');
      return Number(/result of (\d+) bytes exceeds/.exec(dead.error ?? '')?.[1]);
    };
    const overhead = (await failPadded(LIMIT_BYTES)) - LIMIT_BYTES;
    assert.equal(await failPadded(LIMIT_BYTES - overhead + 1), LIMIT_BYTES + 1);

    // The master counts the same size: one byte less fills the empty log exactly.
    const { stop } = await emitPadded(LIMIT_BYTES - overhead);
    assert.match(reports.at(-1) ?? '', /waits for room/);
    await log.trim(3);
    await waitForResults(2);
    await stop();
    const rejection = await log.append('x').catch((error) => error);
    assert.equal(rejection.fields.used, LIMIT_BYTES);
  });

  it('keeps a result while the disk is full, and through the restart that ends that', async (t) => {
    const DATA_DIR = newDirectory(t);
    const master = await createStarters(SMALL_DISK).startMaster(t, [], { DATA_DIR });
    const { events, work, waitForResults, runs, reports } = connect(t, master);
    await events.append({ type: 'job' });
    const { stop } = await work({ concurrency: 2 }, ['x'.repeat(600_000)]);
    assert.match(reports.join(), /waits for room.*disk/);
    await master.stop('SIGTERM');
    await processes.startMaster(t, [], { DATA_DIR, PORT: master.port });
    await waitForResults(1);
    await stop();
    assert.deepEqual(runs, ['1.1']);
  });

  it('retries the creation of its consumer after a 507', async (t) => {
    const node = await fakeNode(t, rejectWith(507, 'log-full'));
    const { work, reports } = connect(t, node);
    const { stop } = await work();
    await waitFor('several retries', () => node.seen.length > 3);
    await stop();
    assert.match(reports.join('\n'), /^this worker waits until the master can store.*$/);
  });
});

// These run afterwards, because the start of many nodes in this process would delay the extensions.
describe('work while a result waits', { concurrency: true }, () => {
  for (const options of [{}, { handlerTimeoutMs: 1000 }, { holdRetention: true }])
    it(`reports no timeout or hang, with ${JSON.stringify(options)}`, async (t) => {
      const rig = await startFull(t, 1, { MAX_OVERFLOW_BYTES: 1 });
      const { stop } = await rig.work({ ...options, ackTimeoutMs: 6000, concurrency: 2 });
      const until = performance.now() + 7000;
      await waitFor('more than the ack timeout', () => performance.now() > until);
      await rig.makeRoom();
      await rig.waitForResults(1);
      await stop();
      assert.deepEqual([rig.runs, rig.reports.slice(1)], [['2.1'], []]);
    });
});
