/**
 * The `ReadModel` of each release, and of the format's commit, writes a checkpoint table in a real
 * Postgres, from a master of its version. The current code must apply each later event exactly once.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it, type TestContext } from 'node:test';
import pg from 'pg';
import { FORMATS, listRevisionsWith, missingHistory } from '../../../harness/releases/history.ts';
import type { Libraries } from '../../../harness/releases/libraries.ts';
import { sharePostgres } from '../../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../../harness/support/postgres.ts';
import { range } from '../../../harness/support/range.ts';
import { DEADLINE_MS } from '../../../harness/support/wait.ts';
import type { ReplicatedLogClient } from '../../../src/client.ts';
import * as currentEvents from '../../../src/events.ts';
import * as currentPostgres from '../../../src/postgres.ts';
import { startOldLog } from './old-log.ts';

/** One version of the application. */
type Copy = ReturnType<typeof openCopy>;
type Call = (copy: Copy, options: currentPostgres.FollowOptions) => Promise<void>;

/** The name is stored with escapes, and the filter is also sorted. */
const MODEL = { name: 'größe "1" \\ 🌍', tags: [['of:counts', 'counted'], ['größe:1']] };
const INSERT = 'INSERT INTO applied (n) VALUES ($1)';

const follow: Call = ({ model, events, pool }, options) =>
  model.follow(events, options, async (take) => {
    const tx = await pool.connect();
    try {
      await tx.query('BEGIN');
      for (const { event } of await take(tx)) await tx.query(INSERT, [event.n]);
      await tx.query('COMMIT');
      tx.release();
    } catch (error) {
      tx.release(true);
      throw error;
    }
  });

const project: Call = ({ model, events }, options) =>
  model.project(events, options, ({ event }, tx) => tx.query(INSERT, [event.n]));

/** The current calls that continue a checkpoint. */
const CALLS: Readonly<Record<string, Call>> = { follow, project };

function openCopy(pool: pg.Pool, log: ReplicatedLogClient, libraries: Partial<Libraries>) {
  assert(libraries.events !== undefined && libraries.postgres !== undefined);
  const { EventLog, event } = libraries.events;
  const events = new EventLog(log, { counted: event<{ n: number }>(() => ['of:counts']) });
  return { pool, events, model: new libraries.postgres.ReadModel(pool, log, MODEL) };
}

function append({ events }: Copy, ...numbers: number[]) {
  return events.append(numbers.map((n) => ({ type: 'counted', n })));
}

function waitUntilCaughtUp({ model }: Copy): Promise<void> {
  return model.caughtUp({ signal: AbortSignal.timeout(DEADLINE_MS) });
}

/** Runs a follower during `work` and until it has caught up, and returns all applied numbers in order. */
async function catchUp(copy: Copy, call: Call, work?: () => Promise<unknown>): Promise<number[]> {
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

/** The old version applies the events 1 to 3, but not event 4 at seq 5. Then the master is upgraded. */
async function writeCheckpoint(t: TestContext, url: string, revision: string) {
  const { libraries, oldLog, log, upgradeMaster } = await startOldLog(t, revision);
  // In a separate schema, the checkpoint table can have its default name.
  const schema = `app_${randomUUID().slice(0, 8)}`;
  const pool = new pg.Pool({ connectionString: url, options: `-c search_path=${schema}` });
  pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));
  t.after(() => pool.end());
  await pool.query(`CREATE SCHEMA ${schema}; CREATE TABLE applied (id serial, n int)`);

  const old = openCopy(pool, oldLog, libraries);
  await old.model.migrate();
  await append(old, 1);
  await oldLog.append('matches no filter');
  await append(old, 2, 3);
  assert.deepEqual(await catchUp(old, follow), [1, 2, 3]);
  await append(old, 4);
  await upgradeMaster();

  const current = openCopy(pool, log, { events: currentEvents, postgres: currentPostgres });
  await current.model.migrate();
  return { old, current };
}

describe('a read model', { concurrency: 2, skip: missingHistory || skipWithoutPostgres }, () => {
  const postgres = sharePostgres();

  for (const revision of listRevisionsWith('read model checkpoints 1')) {
    for (const [name, call] of Object.entries(CALLS)) {
      it(`continues a checkpoint of ${revision} with ${name}`, { concurrency: 1 }, async (t) => {
        const { old, current } = await writeCheckpoint(t, postgres.url, revision);

        await t.test('and applies only the later events', async () => {
          assert.equal((await current.model.status()).nextSeq, 5);
          await append(current, 5, 6);
          assert.deepEqual(await catchUp(current, call), range(1, 6));
        });

        await t.test('in a format that has a commit in FORMATS', async () => {
          const { rows } = await current.pool.query('SELECT format FROM read_models');
          assert(`read model checkpoints ${rows[0].format}` in FORMATS);
        });

        await t.test('so that the old version can resume after a rollback', async () => {
          await append(current, 7);
          assert.deepEqual(await catchUp(old, follow), range(1, 7));
        });

        await t.test('and applies each event once while the old version still runs', async () => {
          const appendEach = async () => {
            for (const n of range(8, 30)) {
              await append(n % 2 === 0 ? old : current, n);
              // Wakes both followers, which then compete for the event.
              await Promise.all([old, current].map(waitUntilCaughtUp));
            }
          };
          const applied = await catchUp(old, follow, () => catchUp(current, call, appendEach));
          assert.deepEqual(applied, range(1, 30));
        });
      });
    }
  }
});
