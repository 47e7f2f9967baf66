/** `onFinalFailure` in worker processes that are killed, and what protects a job from the crashes of others. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { deliver, INFO, scriptedNode } from '../../../harness/sdk/client/consume/fake-node.ts';
import { gate } from '../../../harness/sdk/client/consume/support.ts';
import { type Handler, json } from '../../../harness/sdk/client/support.ts';
import { DEFINITIONS, PAID, PLACED } from '../../../harness/sdk/events/support.ts';
import { CommandRun } from '../../../harness/support/command.ts';
import { commandOf } from '../../../harness/support/runtime.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { EventLog } from '../../../src/events.ts';
import { FAILED, setUpJob, UNREPORTED } from './final-failure-support.ts';

const PROGRAM = join(import.meta.dirname, 'final-failure-program.ts');

async function setUpCrashes(t: TestContext) {
  const job = await setUpJob(t);
  /** Returns the steps of a worker process that is killed in one of these. */
  const crash = async (...steps: string[]) => {
    const run = new CommandRun(t, [...commandOf(PROGRAM), ...job.log.nodes, ...steps], {});
    const { signal, output, errors } = await run.ended;
    assert.equal(signal, 'SIGKILL', errors);
    return output.trimEnd().split('\n');
  };
  /** Runs a worker until the consumer is idle, and returns the seqs of the handlers' jobs. */
  const recover = async () => {
    const seqs: number[] = [];
    const record = ({ seq }: { seq: number }) => void seqs.push(seq);
    await job.work({ paid: record, placed: record }, { ackTimeoutMs: 1500 });
    return seqs;
  };
  return { ...job, crash, recover };
}

it('calls onFinalFailure after a crash in the last attempt, and continues with the key', async (t) => {
  const { events, crash, recover, errors, listFailed, listResults, listDead } =
    await setUpCrashes(t);
  await events.append(PLACED);
  assert.deepEqual(await crash('handler'), ['handler 1', 'handler 2']);
  assert.deepEqual(await recover(), [2]);
  assert.deepEqual(listFailed(), [`2: ${UNREPORTED}`]);
  assert.deepEqual([await listResults(), await listDead(), errors], [[FAILED], [], []]);
});

it("keeps only the handler's events if a crash has hidden its success", async (t) => {
  const { log, crash, recover, failed, warnings, listResults } = await setUpCrashes(t);
  await crash('ack');
  assert.deepEqual([await recover(), failed.length, warnings], [[], 1, []]);
  assert.deepEqual(
    (await listResults()).map(({ order }) => order),
    ['a', 'b'],
  );
  const { acked, dead } = await log.consumer('jobs');
  assert.deepEqual({ acked, dead }, { acked: 1, dead: 0 });
});

it('calls onFinalFailure again after a crash in it, but not the handler', async (t) => {
  const { crash, recover, listResults } = await setUpCrashes(t);
  assert.deepEqual(await crash('final'), ['handler 1', 'handler 2', 'final 2: declined']);
  assert.deepEqual([await recover(), await listResults()], [[], [FAILED]]);
});

it('makes a dead letter of a job whose onFinalFailure always crashes', async (t) => {
  const { crash, recover, failed, listDead } = await setUpCrashes(t);
  await crash('final');
  assert.deepEqual(await crash('final'), [`final 2: ${UNREPORTED}`]);
  assert.deepEqual([await recover(), failed], [[], []]);
  assert.match((await listDead()).join(), /^3: .*time/);
});

describe('a fast worker with onFinalFailure', () => {
  const deliverJobs = (seqs: readonly number[], fields: object = {}) =>
    deliver(seqs, 'c', { message: JSON.stringify(PAID), ...fields });

  /** Its handler and its `onFinalFailure` never finish message 2. */
  async function startWorker(
    t: TestContext,
    options: { maxAttempts: number; concurrency?: number },
    fetches: readonly Handler[],
  ) {
    const now = performance.now();
    t.mock.method(performance, 'now', () => now);
    const info = { maxAttempts: options.maxAttempts + 1 };
    const other: Handler = (res) => json(res, 200, { ...INFO, ...info });
    const node = await scriptedNode(t, { info, fetches, other });
    const run = ({ seq }: { seq: number }) => (seq === 2 ? gate().opened : null);
    new EventLog(node.client, DEFINITIONS)
      .work('jobs', { ...options, types: ['paid'], onFinalFailure: run }, { paid: run })
      .catch(() => {}); // It rejects when the test ends.
    return node;
  }

  it('does not prefetch with maxAttempts: 1', async (t) => {
    const node = await startWorker(t, { maxAttempts: 1 }, [deliverJobs([1]), deliverJobs([3])]);
    const listSizes = () => node.pulls.map(({ max }) => max).filter((max) => max !== 0);
    await waitFor('three fetches', () => listSizes().length >= 3);
    assert.deepEqual(listSizes().slice(0, 3), [1, 1, 1]);
  });

  it('still runs the last attempt alone after it has read the settings again', async (t) => {
    // Another id prefix, as after a replay, makes the worker read them.
    const fields = { message: JSON.stringify(PAID), attempt: 3, timedOut: true };
    const fetches = [deliverJobs([2]), deliver([9], 'd', fields)];
    const node = await startWorker(t, { maxAttempts: 3, concurrency: 3 }, fetches);
    await waitFor('a settlement', () => node.sent('release').length + node.sent('ack').length > 0);
    assert.deepEqual(node.sent('release'), ['d.9.1']);
  });

  for (const [kind, attempt] of Object.entries({ 'last attempt': 3, 'extra delivery': 4 })) {
    it(`holds no prefetched message beside the ${kind}`, async (t) => {
      const fetches = [deliverJobs([1]), deliverJobs([2, 3]), deliverJobs([4], { attempt })];
      const node = await startWorker(t, { maxAttempts: 3 }, fetches);
      await waitFor('the releases', () => node.sent('release').length === 2);
      assert.deepEqual(node.sent('release'), ['c.3.1', 'c.4.1']);
    });

    it(`does not start the ${kind} beside another handler after a crash`, async (t) => {
      const fetches = [deliverJobs([2]), deliverJobs([9], { attempt, timedOut: true })];
      const node = await startWorker(t, { maxAttempts: 3, concurrency: 3 }, fetches);
      await waitFor('the release', () => node.sent('release').includes('c.9.1'));
    });
  }
});
