/** A job queue on one server with a disk, beside BullMQ and pg-boss. `docs/internals/benchmark.md` describes the method. */
import { drain } from '../consumers/queue.ts';
import { interleave } from '../measure/repetitions.ts';
import { computeRatios, median } from '../measure/statistics.ts';
import type { JobQueue } from '../queues/job-queue.ts';
import { listColumns, startSystems } from '../queues/systems.ts';
import type { Cell } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const REPETITIONS = settings.isQuick ? 2 : 5;
const SLICE_MS = settings.isQuick ? 150 : 400;
/** V8 needs thousands of requests to optimize a client or a node. */
const WARM_UP_MS = 5 * SLICE_MS;
const BACKLOG = settings.isQuick ? 1000 : 10_000;

/** Each runs one slice, and returns its jobs per second. */
const ROWS: Record<string, (queue: JobQueue, ms: number) => Promise<number>> = {
  'one enqueue at a time': (queue, ms) => measureRate(queue.enqueue, 1, ms),
  'from an enqueue to its handler': measureDeliveries,
  '64 enqueues at once': (queue, ms) => measureRate(queue.enqueue, 64, ms),
  'draining, 100 at once': measureDrain,
};

export const queues: Scenario = {
  name: 'queues',
  shows: '100-byte jobs on one server that syncs each enqueue to disk',
  async run({ peers }) {
    const systems = await startSystems(peers);
    const rows: Cell[][] = [];
    for (const [name, measure] of Object.entries(ROWS)) {
      const rates = await interleave(systems, REPETITIONS, async (queue, isWarmUp) => {
        await queue.clear();
        return measure(queue, isWarmUp ? WARM_UP_MS : SLICE_MS);
      });
      const [ours = [], ...theirs] = rates.values();
      const ratios = theirs.map((peer) => computeRatios(ours, peer));
      rows.push([name, median(ours), ...theirs.map(median), ...ratios]);
    }
    return { tables: [{ title: queues.shows, columns: listColumns('jobs/s', systems), rows }] };
  },
};

async function measureRate(step: () => Promise<unknown>, loops: number, ms: number) {
  const start = performance.now();
  let steps = 0;
  const loop = async () => {
    for (; performance.now() - start < ms; steps += 1) await step();
  };
  await Promise.all(Array.from({ length: loops }, loop));
  return (1000 * steps) / (performance.now() - start);
}

/** The producer enqueues the next job when it has its receipt, and the handler has been called. */
async function measureDeliveries(queue: JobQueue, ms: number): Promise<number> {
  let onHandled = () => {};
  const worker = queue.startWorker(1, () => onHandled());
  const deliver = () => {
    const handled = new Promise<void>((resolve) => {
      onHandled = resolve;
    });
    return Promise.all([queue.enqueue(), handled]);
  };
  // The first job waits for the worker to connect.
  const rate = deliver().then(() => measureRate(deliver, 1, ms));
  await Promise.race([rate, worker.running]);
  await worker.stop();
  return rate;
}

async function measureDrain(queue: JobQueue): Promise<number> {
  await queue.add(BACKLOG);
  const start = performance.now();
  const finish = await drain({ startWorkers: (handle) => queue.startWorker(100, handle) }, BACKLOG);
  const elapsedMs = performance.now() - start;
  await finish();
  return (1000 * BACKLOG) / elapsedMs;
}
