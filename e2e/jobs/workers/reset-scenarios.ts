/** How every kind of worker behaves while its consumer is paused or reset. */
import assert from 'node:assert/strict';
import { waitFor } from '../../../harness/support/wait.ts';
import { JOB_TAG, JOBS } from './fixture.ts';
import { countMatches, NO_RESULTS, returning, type Scenario } from './scenarios.ts';

export const RESET_SCENARIOS: readonly Scenario[] = [
  {
    name: 'warns once that its consumer is paused, and gets its messages after a resume',
    settings: { maxAttempts: 2 },
    messages: ['succeed'],
    async run(f) {
      await f.client.createConsumer(JOBS, {});
      await f.client.pauseConsumer(JOBS);
      const worker = f.start();
      await f.waitForStatus({ maxAttempts: 2, paused: true, backlog: 1 });
      assert.deepEqual(f.started, []);
      await f.client.resumeConsumer(JOBS);
      await f.waitForStatus({ acked: 1 });
      assert.equal(countMatches(await f.stop(worker), /: it is paused/), 1);
    },
  },
  {
    name: 'keeps running through a reset, and does not warn about the ack of an earlier delivery',
    messages: ['suspend'],
    async run(f) {
      const worker = f.start();
      await waitFor('the suspension', () => f.started.includes(1));
      await f.client.resetConsumer(JOBS, { from: 1 });
      await waitFor('the ack of the replay', () => {
        worker.child.kill('SIGCONT');
        return f.isDrained();
      });
      assert.deepEqual([f.started, await f.stop(worker)], [[1, 1], '']);
    },
  },
  {
    name: 'appends no second result in a replay, unless the reset has newKeys',
    except: NO_RESULTS,
    settings: { tags: [JOB_TAG] },
    messages: [returning({ message: 'result', tags: [] })],
    async run(f) {
      f.start();
      await f.waitForStatus({ acked: 1 });
      await f.client.resetConsumer(JOBS, { from: 1 });
      await f.waitForStatus({ acked: 2 });
      assert.deepEqual(await f.read(2), ['result']);
      await f.client.resetConsumer(JOBS, { from: 1, newKeys: true });
      await f.waitForStatus({ acked: 3 });
      assert.deepEqual(await f.read(2), ['result', 'result']);
    },
  },
];
