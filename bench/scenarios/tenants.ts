/** A small tenant's wait behind the imports of others. `docs/internals/benchmark.md` describes the method. */
import { setTimeout as sleep } from 'node:timers/promises';
import { interleave } from '../measure/repetitions.ts';
import { computeRatios, median } from '../measure/statistics.ts';
import { listColumns } from '../queues/systems.ts';
import {
  startBullMqTenants,
  startLogTenants,
  startPgBossTenants,
  type TenantQueue,
} from '../queues/tenant-queues.ts';
import { numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const REPETITIONS = settings.isQuick ? 1 : 3;
const IMPORTS = 20;
const IMPORT_JOBS = settings.isQuick ? 10 : 250;
const LARGE_IMPORT_JOBS = settings.isQuick ? 500 : 50_000;
const WARM_UP_JOBS = 10;
const HANDLERS = 8;
const JOB_MS = 10;
/** The small tenant's job is enqueued when this many others have started. */
const LEAD_IN_STARTS = 100;

export const tenants: Scenario = {
  name: 'tenants',
  shows: `a small tenant's wait behind ${IMPORTS} imports, with ${HANDLERS} handlers and jobs of ${JOB_MS} ms`,
  async run({ peers }) {
    const log = await startLogTenants();
    const systems = [log];
    if (peers.has('redis')) systems.push(await startBullMqTenants());
    if (peers.has('postgres')) systems.push(await startPgBossTenants());
    const waits = await interleave(systems, REPETITIONS, (queue, isWarmUp) =>
      measureWait(queue, isWarmUp ? WARM_UP_JOBS : IMPORT_JOBS, LEAD_IN_STARTS),
    );
    const [ours = [], ...theirs] = waits.values();
    const ratios = theirs.map((peer) => computeRatios(peer, ours));
    const atStartMs = await measureWait(log, LARGE_IMPORT_JOBS, 1);
    const rows = [
      [nameRow(IMPORT_JOBS), median(ours), ...theirs.map(median), ...ratios],
      [
        `${nameRow(LARGE_IMPORT_JOBS)}, at the worker's start`,
        atStartMs,
        ...[...theirs, ...ratios].map(() => null),
      ],
    ];
    return { tables: [{ title: tenants.shows, columns: listColumns('ms', systems), rows }] };
  },
};

function nameRow(importJobs: number): string {
  return `behind ${numberText(IMPORTS * importJobs)} jobs`;
}

/** The time from the call that enqueues the small tenant's job until its handler starts, in ms. */
async function measureWait(queue: TenantQueue, importJobs: number, leadInStarts: number) {
  await queue.clear();
  for (let tenant = 0; tenant < IMPORTS; tenant += 1) await queue.add(`${tenant}`, importJobs);
  let starts = 0;
  let enqueuedAt = 0;
  let onStart = (_waitMs: number) => {};
  const started = new Promise<number>((resolve) => {
    onStart = resolve;
  });
  const worker = queue.startWorker(HANDLERS, async ({ tenant }) => {
    if (tenant === 'small') onStart(performance.now() - enqueuedAt);
    starts += 1;
    if (starts === leadInStarts) {
      enqueuedAt = performance.now();
      await queue.add('small', 1);
    }
    await sleep(JOB_MS);
  });
  await Promise.race([started, worker.running]);
  await worker.stop();
  return started;
}
