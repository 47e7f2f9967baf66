/** The latency of jobs at ordinary traffic, beside BullMQ and pg-boss. `docs/internals/benchmark.md` describes the method. */
import { seededRandom } from '../../src/lib/server/runtime/random.ts';
import { Latencies } from '../load/latencies.ts';
import { generateArrivals, type JobTimes, runOpenLoop } from '../load/open-loop.ts';
import { interleave } from '../measure/repetitions.ts';
import { computeRatios } from '../measure/statistics.ts';
import type { JobQueue } from '../queues/job-queue.ts';
import { listColumns, startSystems } from '../queues/systems.ts';
import type { Cell } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

interface Load {
  readonly perSecond: number;
  /** The jobs of this time are not measured, because the worker and the producer are still connecting. */
  readonly leadMs: number;
  readonly measureMs: number;
}

const REPETITIONS = settings.isQuick ? 2 : 3;
const SCALE = settings.isQuick ? 0.2 : 1;
const CONCURRENCY = 10;
const LOADS: readonly Load[] = [
  { perSecond: 10, leadMs: 1500, measureMs: 6000 * SCALE },
  { perSecond: 200, leadMs: 250, measureMs: 1750 * SCALE },
];
/** A service that has run for a while has optimized code, which takes V8 thousands of jobs. */
const WARM_UP: Load = { perSecond: 1000, leadMs: 2000 * SCALE, measureMs: 0 };
const TIMES = { enqueue: 'enqueueMs', 'enqueue to handler': 'handlerMs' } as const;

export const traffic: Scenario = {
  name: 'traffic',
  shows: '100-byte jobs that arrive at random times, on one server that syncs each enqueue to disk',
  async run({ peers }) {
    const systems = await startSystems(peers, { pgBossNotifies: true });
    for (const queue of systems) await measureSlice(queue, WARM_UP, seededRandom(1));
    const rows: Cell[][] = [];
    for (const load of LOADS) rows.push(...(await compareLatencies(systems, load)));
    return { tables: [{ title: traffic.shows, columns: listColumns('ms', systems), rows }] };
  },
};

async function compareLatencies(systems: readonly JobQueue[], load: Load): Promise<Cell[][]> {
  // All systems get the same arrivals.
  const subjects = systems.map((queue) => ({ queue, random: seededRandom(1) }));
  const samples = await interleave(subjects, REPETITIONS, async ({ queue, random }, isWarmUp) =>
    isWarmUp ? [] : measureSlice(queue, load, random),
  );
  return Object.entries(TIMES).map(([name, field]) => {
    const summarize = (jobs: readonly JobTimes[]) => {
      const latencies = new Latencies();
      for (const job of jobs) latencies.add(job[field]);
      const { p50, p99 } = latencies.percentiles();
      return { p50, p99 };
    };
    const all = [...samples.values()];
    const [ours = [], ...theirs] = all.map((repetitions) =>
      repetitions.map((jobs) => summarize(jobs).p50),
    );
    return [
      `${name}, at ${load.perSecond} jobs/s`,
      ...all.map((repetitions) => summarize(repetitions.flat())),
      ...theirs.map((peer) => computeRatios(peer, ours)),
    ];
  });
}

async function measureSlice(queue: JobQueue, load: Load, random: () => number) {
  await queue.clear();
  const arrivals = generateArrivals(load.perSecond, load.leadMs + load.measureMs, random);
  const jobs = await runOpenLoop(queue, arrivals, CONCURRENCY);
  return jobs.filter(({ arrivalMs }) => arrivalMs >= load.leadMs);
}
