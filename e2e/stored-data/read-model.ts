/** An application with a read model, which runs on the libraries of any build. */
import assert from 'node:assert/strict';
import type pg from 'pg';
import { importLibraries, type Libraries } from '../../harness/releases/libraries.ts';
import { kill } from '../../harness/support/nodes/processes.ts';
import { startPostgres } from '../../harness/support/postgres.ts';
import { DEADLINE_MS } from '../../harness/support/wait.ts';
import type { ReplicatedLogClient } from '../../src/client.ts';
import type { FollowOptions } from '../../src/postgres.ts';
import type { Build } from './build.ts';
import { dumpDatabase, openPool } from './database.ts';

/** One version of the application. */
type Copy = ReturnType<typeof openCopy>;
type Call = (copy: Copy, options: FollowOptions) => Promise<void>;

/** The name is stored with escapes, and the filter is also sorted. The fixtures contain both. */
const MODEL = { name: 'größe "1" \\ 🌍', tags: [['of:counts', 'counted'], ['größe:1']] };
const INSERT = 'INSERT INTO applied (n) VALUES ($1)';

export const project: Call = ({ model, events }, options) =>
  model.project(events, options, ({ event }, tx) => tx.query(INSERT, [event.n]));

const projectBatches: Call = ({ model, events }, options) =>
  model.projectBatches(events, options, async (entries, tx) => {
    for (const { event } of entries) await tx.query(INSERT, [event.n]);
  });

/** The current calls that continue a checkpoint. */
export const CALLS: Readonly<Record<string, Call>> = { project, projectBatches };

export function openCopy(pool: pg.Pool, log: ReplicatedLogClient, libraries: Partial<Libraries>) {
  assert(libraries.events !== undefined && libraries.postgres !== undefined);
  const { EventLog, event } = libraries.events;
  const events = new EventLog(log, { counted: event<{ n: number }>(() => ['of:counts']) });
  return { pool, events, model: new libraries.postgres.ReadModel(pool, log, MODEL) };
}

export function append({ events }: Copy, ...numbers: number[]) {
  return events.append(numbers.map((n) => ({ type: 'counted', n })));
}

export function waitUntilCaughtUp({ model }: Copy): Promise<void> {
  return model.caughtUp({ signal: AbortSignal.timeout(DEADLINE_MS) });
}

/** Runs a follower during `work` and until it has caught up, and returns all applied numbers in order. */
export async function catchUp(
  copy: Copy,
  call: Call,
  work?: () => Promise<unknown>,
): Promise<number[]> {
  const controller = new AbortController();
  const errors: Error[] = [];
  const ended = call(copy, { signal: controller.signal, onError: (error) => errors.push(error) });
  try {
    await work?.();
    await waitUntilCaughtUp(copy);
  } finally {
    controller.abort();
    await ended;
    assert.deepEqual(errors, []);
  }
  return (await copy.pool.query('SELECT n FROM applied ORDER BY id')).rows.map(({ n }) => n);
}

/** The earlier build applies the events 1 to 3, but not event 4 at seq 5. */
export function writeReadModel(build: Build, root: string): Promise<void> {
  return write(build, root, project);
}

/** The same, but the handler of event 3 at seq 4 sends a statement after its commit. */
export function writeLostStatement(build: Build, root: string): Promise<void> {
  return write(build, root, async ({ model, events }, options) => {
    let kept: pg.PoolClient | undefined;
    await model.project(events, options, ({ event }, tx) => {
      kept = tx;
      return tx.query(INSERT, [event.n]);
    });
    await assert.rejects(async () => kept?.query('SELECT 1'));
  });
}

async function write(build: Build, root: string, call: Call): Promise<void> {
  const libraries = await importLibraries(build.commit);
  const master = await build.newCluster(root).startRecovered();
  const { url } = await startPostgres(build.t);
  const pool = openPool(build.t, url);
  await pool.query('CREATE TABLE applied (id serial, n int)');
  const log = new libraries.client.ReplicatedLogClient({ nodes: [master.url] });
  const old = openCopy(pool, log, libraries);
  await old.model.migrate();
  await append(old, 1);
  await log.append('matches no filter');
  await append(old, 2, 3);
  assert.deepEqual(await catchUp(old, call), [1, 2, 3]);
  await append(old, 4);
  await kill(master);
  await dumpDatabase(url, root);
}
