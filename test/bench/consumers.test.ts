/** The `consumers` scenario reports figures only for workers that got every message exactly once. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { drain, draining, type Queue } from '../../bench/consumers/queue.ts';

/** A queue whose workers deliver these ids, and then wait or end with `running`. */
function queueOf(ids: readonly number[], running = new Promise(() => {})) {
  const calls: string[] = [];
  const queue: Queue = {
    pids: [],
    add: async (count) => void calls.push(`add ${count}`),
    startWorkers(onMessage) {
      calls.push('start');
      for (const id of ids) onMessage(id);
      return { running, stop: async () => void calls.push('stop') };
    },
  };
  return { queue, calls };
}

test('a slice appends before its measured step, and stops the workers after it', async () => {
  const { queue, calls } = queueOf([2, 1, 3]);
  const contender = draining('queue', queue, 3);
  const finish = await contender.prepare?.();
  assert.deepEqual(calls, ['add 3']);
  await contender.step();
  assert.deepEqual(calls, ['add 3', 'start']);
  await finish?.();
  assert.deepEqual(calls, ['add 3', 'start', 'stop']);
});

test('a repeated, extra or missing message fails the slice', async () => {
  const run = async (queue: Queue) => (await drain(queue, 3))();
  await assert.rejects(run(queueOf([1, 2, 2]).queue), /got 2 in 3 deliveries/);
  await assert.rejects(run(queueOf([1, 2, 3, 4]).queue), /got 4 in 4 deliveries/);
  await assert.rejects(run(queueOf([1, 2], Promise.resolve()).queue), /got 2 in 2 deliveries/);
});

test('a failed worker fails the slice', async () => {
  const { queue } = queueOf([1], Promise.reject(new Error('connection lost')));
  await assert.rejects(drain(queue, 3), /connection lost/);
});
