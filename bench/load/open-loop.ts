/** An open loop: jobs arrive at given times, whether or not the earlier ones are done. */
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../measure/processes.ts';
import type { JobQueue } from '../queues/job-queue.ts';

/** The times of one job, in ms from the call that enqueues it. */
export interface JobTimes {
  /** When the job arrived, in ms from the start of the loop. */
  readonly arrivalMs: number;
  readonly enqueueMs: number;
  readonly handlerMs: number;
}

/** The arrival times of a Poisson process, in ms from its start. */
export function generateArrivals(perSecond: number, ms: number, random: () => number): number[] {
  const arrivals: number[] = [];
  const generateGap = () => (-1000 / perSecond) * Math.log(1 - random());
  for (let at = generateGap(); at < ms; at += generateGap()) arrivals.push(at);
  return arrivals;
}

/** Enqueues one job at each arrival while a worker runs. Rejects unless each job is handled once. */
export async function runOpenLoop(
  queue: Pick<JobQueue, 'enqueue' | 'readId' | 'startWorker'>,
  arrivals: readonly number[],
  concurrency: number,
): Promise<JobTimes[]> {
  const handledAt = new Map<number | string, number>();
  let deliveries = 0;
  const worker = queue.startWorker(concurrency, (id) => {
    handledAt.set(id, performance.now());
    deliveries += 1;
  });
  const enqueue = async (arrivalMs: number) => {
    const calledAt = performance.now();
    const id = queue.readId(await queue.enqueue());
    return { id, arrivalMs, calledAt, enqueueMs: performance.now() - calledAt };
  };
  const produce = async () => {
    const start = performance.now();
    const jobs: ReturnType<typeof enqueue>[] = [];
    for (const arrivalMs of arrivals) {
      const leftMs = start + arrivalMs - performance.now();
      if (leftMs > 0) await sleep(leftMs);
      jobs.push(enqueue(arrivalMs));
    }
    const enqueued = await Promise.all(jobs);
    await until('the last job', async () => enqueued.every(({ id }) => handledAt.has(id)));
    return enqueued;
  };
  const producing = produce();
  await Promise.race([producing, worker.running]);
  await worker.stop();
  if (deliveries !== arrivals.length)
    throw new Error(`${arrivals.length} jobs were delivered ${deliveries} times`);
  return (await producing).map(({ id, arrivalMs, calledAt, enqueueMs }) => {
    return { arrivalMs, enqueueMs, handlerMs: (handledAt.get(id) as number) - calledAt };
  });
}
