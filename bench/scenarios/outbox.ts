/** Jobs that commit with a Postgres transaction, beside pg-boss. `docs/internals/benchmark.md` describes the method. */
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { seededRandom } from '../../src/lib/server/runtime/random.ts';
import { until } from '../measure/processes.ts';
import { interleave } from '../measure/repetitions.ts';
import { computeRatios, median } from '../measure/statistics.ts';
import { startPostgres } from '../peers/postgres.ts';
import type { Cell } from '../report/table.ts';
import { settings } from '../settings.ts';
import { startOutbox } from '../transactions/outbox.ts';
import { startPgBoss } from '../transactions/pg-boss.ts';
import {
  commitOrder,
  createOrders,
  type TransactionalQueue,
} from '../transactions/transactional-queue.ts';
import type { Scenario } from './scenario.ts';

const REPETITIONS = settings.isQuick ? 2 : 3;
const TRANSACTIONS = 16;
/** pg-boss's polling interval. Pauses of up to this length meet each phase of its polls equally often. */
const POLL_MS = 500;
const SLICE_MS = settings.isQuick ? POLL_MS : 2 * POLL_MS;
/** The commits of one slice of the idle workload. */
const COMMITS = settings.isQuick ? 2 : 8;

export const outbox: Scenario = {
  name: 'outbox',
  shows: 'jobs that commit with a Postgres transaction; needs PEERS=1',
  async run({ peers }) {
    if (!peers.has('postgres')) return { tables: [] };
    const connectionString = await startPostgres();
    // Two more connections are for the relays.
    const pool = new pg.Pool({ connectionString, max: TRANSACTIONS + 2 });
    await createOrders(pool);
    const ours = await startOutbox(pool);
    const polling = await startPgBoss(connectionString, false);
    const notified = await startPgBoss(connectionString, true);
    // The load comes first, so that V8 has optimized the code before the few idle commits.
    const rates = await compareRates(pool, [ours, polling]);
    const latencies = await compareLatencies(pool, [ours, polling, notified]);
    const names = [ours.name, polling.name, notified.name];
    const columns = ['', ...names, ...names.slice(1).map((name) => `to ${name}`)];
    return { tables: [{ title: outbox.shows, columns, rows: [latencies, rates] }] };
  },
};

async function compareRates(pool: pg.Pool, queues: readonly TransactionalQueue[]): Promise<Cell[]> {
  const rates = await interleave(queues, REPETITIONS, (queue) => measureRate(pool, queue));
  const [ours = [], theirs = []] = rates.values();
  const name = `from ${TRANSACTIONS} transactions to a worker, jobs/s`;
  return [name, median(ours), median(theirs), null, computeRatios(ours, theirs), null];
}

/**
 * Counts the handler's calls while the transactions continue. The slice begins and ends at a call,
 * so that a polling worker is not charged for the wait until its last poll.
 */
async function measureRate(pool: pg.Pool, queue: TransactionalQueue): Promise<number> {
  const ids = new Set<number | string>();
  const times: number[] = [];
  const warmAt = performance.now() + 1.5 * POLL_MS;
  let first = -1;
  let last = -1;
  const worker = queue.startWorker((id) => {
    ids.add(id);
    const now = performance.now();
    if (first < 0 && now >= warmAt) first = times.length;
    else if (last < 0 && now >= (times[first] ?? now) + SLICE_MS) last = times.length;
    times.push(now);
  });
  let committed = 0;
  const commit = async () => {
    for (; last < 0; committed += 1) await commitOrder(pool, queue);
  };
  await Promise.race([Promise.all(Array.from({ length: TRANSACTIONS }, commit)), worker.running]);
  await until('the last job', async () => ids.size >= committed);
  await worker.stop();
  if (times.length !== committed)
    throw new Error(`${queue.name} delivered ${committed} jobs ${times.length} times`);
  return (1000 * (last - first)) / ((times[last] as number) - (times[first] as number));
}

async function compareLatencies(
  pool: pg.Pool,
  queues: readonly TransactionalQueue[],
): Promise<Cell[]> {
  // All systems get the same pauses.
  const subjects = queues.map((queue) => ({ queue, random: seededRandom(1) }));
  const samples = await interleave(subjects, REPETITIONS, ({ queue, random }, isWarmUp) => {
    const pausesMs = Array.from({ length: isWarmUp ? 0 : COMMITS }, () => POLL_MS * random());
    return measureLatencies(pool, queue, pausesMs);
  });
  const [ours = [], ...theirs] = [...samples.values()].map((repetitions) =>
    repetitions.map(computeMean),
  );
  const ratios = theirs.map((peer) => computeRatios(peer, ours));
  return ['from a commit to its handler, ms', ...[ours, ...theirs].map(computeMean), ...ratios];
}

/** Commits one job after each pause, and waits for its handler. Returns these waits, in ms. */
async function measureLatencies(
  pool: pg.Pool,
  queue: TransactionalQueue,
  pausesMs: readonly number[],
): Promise<number[]> {
  let onHandled = (_at: number) => {};
  const worker = queue.startWorker(() => onHandled(performance.now()));
  const deliver = async () => {
    const handled = new Promise<number>((resolve) => {
      onHandled = resolve;
    });
    const sentAt = await commitOrder(pool, queue);
    await Promise.race([handled, worker.running]);
    return (await handled) - sentAt;
  };
  // The first job waits for the worker to connect.
  await deliver();
  const latencies: number[] = [];
  for (const pauseMs of pausesMs) latencies.push(await sleep(pauseMs).then(deliver));
  await worker.stop();
  return latencies;
}

function computeMean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}
