/** The Python client beside Celery. `docs/internals/benchmark.md` describes the method. */
import { interleave } from '../measure/repetitions.ts';
import { computeRatios, median } from '../measure/statistics.ts';
import { findPythonVersion } from '../peers/python.ts';
import { type PythonQueue, startCelery, startPythonClient } from '../python/systems.ts';
import { listColumns } from '../queues/systems.ts';
import type { Cell } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const REPETITIONS = settings.isQuick ? 2 : 5;
const SLICE_MS = settings.isQuick ? 150 : 500;
const EMPTY_JOBS = settings.isQuick ? 128 : 768;
const WAITING_JOBS = settings.isQuick ? 64 : 256;
/** V8 needs thousands of requests to optimize a node. */
const WARM_UP_JOBS = 6 * EMPTY_JOBS;

// Celery was no faster with any other pool.
const SERIAL = { concurrency: 1, celeryPool: 'solo' } as const;
const CONCURRENT = { concurrency: 16, celeryPool: 'prefork' } as const;
const WAITING = { ...CONCURRENT, waitMs: 50 } as const;

/** Each runs one slice, and returns its jobs per second. */
const ROWS: Record<string, (queue: PythonQueue) => Promise<number>> = {
  'enqueues from one thread': (queue) => queue.measureEnqueues(1, SLICE_MS),
  'enqueues from 16 threads': (queue) => queue.measureEnqueues(16, SLICE_MS),
  'empty handlers, one at a time': (queue) => queue.measureDrain(EMPTY_JOBS, SERIAL),
  'empty handlers, 16 at once': (queue) => queue.measureDrain(EMPTY_JOBS, CONCURRENT),
  'handlers that wait 50 ms, 16 at once': (queue) => queue.measureDrain(WAITING_JOBS, WAITING),
  'the same, with our handlers async': (queue) =>
    queue.measureDrain(WAITING_JOBS, { ...WAITING, isAsync: true }),
};

export const python: Scenario = {
  name: 'python',
  shows: '100-byte jobs in Python, on one server that syncs each enqueue to disk',
  async run({ peers }) {
    if (findPythonVersion() === undefined) {
      console.log(`skipping python: cannot run ${settings.python}; set PYTHON to an interpreter`);
      return { tables: [] };
    }
    const client = await startPythonClient();
    const systems = peers.has('celery') ? [client, await startCelery()] : [client];
    await client.measureDrain(WARM_UP_JOBS, CONCURRENT);
    const rows: Cell[][] = [];
    for (const [name, measure] of Object.entries(ROWS)) {
      // Each slice has new Python processes with their own lead-in, so it needs no warm-up repetition.
      const rates = await interleave(systems, REPETITIONS, async (queue, isWarmUp) =>
        isWarmUp ? 0 : measure(queue),
      );
      const [ours = [], ...theirs] = rates.values();
      const ratios = theirs.map((peer) => computeRatios(ours, peer));
      rows.push([name, median(ours), ...theirs.map(median), ...ratios]);
    }
    return { tables: [{ title: python.shows, columns: listColumns('jobs/s', systems), rows }] };
  },
};
