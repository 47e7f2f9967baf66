/** The open loop of the `traffic` scenario. */
import assert from 'node:assert/strict';
import test from 'node:test';
import type { OnMessage } from '../../bench/consumers/queue.ts';
import { generateArrivals, runOpenLoop } from '../../bench/load/open-loop.ts';
import { seededRandom } from '../../src/lib/server/runtime/random.ts';

/** A queue that responds only when it has all jobs, and then delivers these ids. */
function createQueue(jobs: number, delivered: readonly number[]) {
  const responses: (() => void)[] = [];
  let deliver: OnMessage = () => {};
  return {
    enqueue: () =>
      new Promise((resolve) => {
        const id = responses.push(() => resolve(id));
        if (id < jobs) return;
        for (const each of delivered) deliver(each);
        for (const respond of responses) respond();
      }),
    readId: (id: number) => id,
    startWorker(_concurrency: number, onMessage: OnMessage) {
      deliver = onMessage;
      return { running: new Promise(() => {}), stop: async () => {} };
    },
  };
}

test('a seed determines the arrivals, which have the given rate and random gaps', () => {
  const arrivals = generateArrivals(10, 1_000_000, seededRandom(1));
  assert.deepEqual(generateArrivals(10, 1_000_000, seededRandom(1)), arrivals);
  assert.equal(Math.round(arrivals.length / 1000), 10);
  const longGaps = arrivals.filter((at, index) => at - (arrivals[index - 1] ?? 0) > 100);
  assert.equal((longGaps.length / arrivals.length).toFixed(1), (1 / Math.E).toFixed(1));
});

test('a job arrives although the earlier ones have no response', async () => {
  const jobs = await runOpenLoop(createQueue(3, [3, 1, 2]), [0, 1, 2], 1);
  assert.deepEqual(
    jobs.map(({ arrivalMs }) => arrivalMs),
    [0, 1, 2],
  );
  assert.ok(jobs.every(({ enqueueMs, handlerMs }) => handlerMs >= 0 && enqueueMs >= handlerMs));
});

test('a job that is delivered twice fails the loop', async () => {
  const loop = runOpenLoop(createQueue(2, [1, 2, 2]), [0, 1], 1);
  await assert.rejects(loop, /2 jobs were delivered 3 times/);
});
