/** A read model that inserts a row for each event, through any library. No constraint hides a duplicate. */
import { randomUUID } from 'node:crypto';
import type { TestContext } from 'node:test';
import type { ReplicatedLogClient } from '../../../src/client.ts';
import { EventLog, event } from '../../../src/events.ts';
import { extractRows } from '../../../src/lib/sdk/postgres/database.ts';
import { type Driver, type FollowOptions, ReadModel } from '../../../src/postgres.ts';
import { DEADLINE_MS, explainWith } from '../../support/wait.ts';
import type { Library } from './orm-app/library.ts';

type Apply = (tx: Driver, seq: number) => PromiseLike<unknown>;

/** Closes the library after the test. */
export async function setUpReadModel(
  t: TestContext,
  library: Library,
  log: ReplicatedLogClient,
  table = 'read_models',
) {
  const stop = new AbortController();
  const followers: Promise<void>[] = [];
  const stopFollowers = () => {
    stop.abort();
    return Promise.all(followers);
  };
  t.after(async () => {
    await stopFollowers();
    // A test may have closed it.
    await library.close().catch(() => {});
  });
  const schema = `model_${randomUUID().slice(0, 8)}`;
  const events = new EventLog(log, { counted: event(() => [schema]) });
  const options = { name: 'counts', tags: [schema], table: `${schema}.${table}` };
  const model = new ReadModel(library.pool, log, options);
  const errors: Error[] = [];
  const runSql = async (text: string) => library.pool.query(text, []);
  const insert: Apply = (tx, seq) =>
    tx.query(`INSERT INTO ${schema}.applied (seq) VALUES ($1)`, [`${seq}`]);
  await model.migrate();
  await runSql(`CREATE TABLE ${schema}.applied (id serial, seq text)`);

  return {
    library,
    schema,
    model,
    errors,
    runSql,
    insert,
    stopFollowers,
    /** Starts another copy. */
    project(apply = insert, settings: FollowOptions = {}) {
      const { pool, wrap = (tx) => [tx] } = library;
      const projecting = new ReadModel(pool, log, options).project(
        events,
        { signal: stop.signal, onError: (error) => errors.push(error), ...settings },
        ({ seq }, tx) => apply(wrap(tx as never)[0], seq),
      );
      followers.push(projecting);
      return projecting;
    },
    /** Appends events one at a time, and returns their seqs. */
    async append(count: number) {
      const seqs: number[] = [];
      while (seqs.length < count) seqs.push((await events.append({ type: 'counted' })).seq);
      return seqs;
    },
    caughtUp: () =>
      model
        .caughtUp({ signal: AbortSignal.timeout(DEADLINE_MS) })
        .catch(explainWith(async () => errors.map(String))),
    /** In the order of their inserts. FOR SHARE makes Pgpool-II read from the primary. */
    async listApplied() {
      const result = await runSql(`SELECT seq FROM ${schema}.applied ORDER BY id FOR SHARE`);
      return extractRows(result).map((row) => Number(Object(row).seq));
    },
  };
}
