/** No kind of worker appends a result that has outlived its input. */
import assert from 'node:assert/strict';
import { kill, startMaster } from '../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { type Fixture, JOB_TAG, JOBS } from './fixture.ts';
import type { Scenario } from './scenarios.ts';

const COMMON = { settings: { tags: [JOB_TAG] }, messages: ['late-result'] } as const;
const DROPPED = /its result is dropped|; nothing was appended/;

async function listResults({ client }: Fixture): Promise<readonly string[]> {
  return (await client.read({ tags: ['result'] })).messages;
}

export const RESULT_SCENARIOS: readonly Scenario[] = [
  {
    ...COMMON,
    name: 'drops the result of a replayed message that was trimmed with its first result',
    async run(f) {
      const worker = f.start();
      f.allowResults();
      await f.waitForStatus({ acked: 1 });
      assert.deepEqual(await listResults(f), ['done']);
      f.holdResults();
      await f.client.replayConsumer(JOBS, { from: 1 });
      await waitFor('the replay', () => f.started.length === 2);
      await f.client.trim(3);
      f.allowResults();
      await waitFor('the warning', () => DROPPED.test(worker.errors));
      await f.waitForStatus({ skipped: 1, inFlight: 0, dead: 0 });
      assert.deepEqual(await listResults(f), []);
      await f.stop(worker);
    },
  },
  {
    ...COMMON,
    name: 'appends the result of a first delivery whose message was trimmed',
    async run(f) {
      f.start();
      await waitFor('the delivery', () => f.started.length === 1);
      await f.client.trim(2);
      f.allowResults();
      await waitFor('the result', async () => (await listResults(f)).length === 1);
    },
  },
  {
    ...COMMON,
    name: 'drops the result of a message that another log has delivered',
    async run(f) {
      const worker = f.start();
      await waitFor('the delivery', () => f.started.length === 1);
      await kill(f.master);
      await startMaster(f.t, [], { PORT: new URL(f.url).port });
      await f.client.createConsumer(JOBS, COMMON.settings);
      f.allowResults();
      await waitFor('the warning', () => DROPPED.test(worker.errors));
      assert.deepEqual(await listResults(f), []);
      await f.stop(worker);
    },
  },
];
