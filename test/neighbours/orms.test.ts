/** The adapters of docs/build/sql.md, in orm-app/, with the real libraries and a real Postgres. */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import pg from 'pg';
import { ReplicatedLogClient } from '../../src/client.ts';
import { Outbox, type Queryable } from '../../src/postgres.ts';
import { runIn } from '../deploy/shop.ts';
import { packedTarball } from '../deploy/tarball.ts';
import { ROOT } from '../docs/pages.ts';
import { newDirectory } from '../support/directory.ts';
import { startRecovered } from '../support/nodes/cluster.ts';
import { skipWithoutPostgres as skip, startPostgres } from '../support/postgres.ts';
import { waitFor } from '../support/wait.ts';

/** It looks like a placeholder and like SQL, which an adapter must not interpret. */
const MESSAGE = "it's $1; --";
const PAST = new Date('2000-01-01');
const FUTURE = new Date('3000-01-01');

it('the outbox in a transaction of', { skip }, async (suite) => {
  const project = newDirectory(suite);
  cpSync(join(ROOT, 'test/neighbours/orm-app'), project, { recursive: true });
  await runIn(
    project,
    `npm ci --ignore-scripts
    npm install --no-save --ignore-scripts '${await packedTarball()}'
    '${ROOT}node_modules/.bin/tsc'`,
  );
  const postgres = await startPostgres(suite);
  const log = new ReplicatedLogClient({ nodes: [(await startRecovered(suite, [])).url] });
  let tables = 0;

  for (const library of ['drizzle', 'kysely']) {
    const { transact } = await import(pathToFileURL(join(project, `${library}.js`)).href);

    const setUp = async (t: TestContext) => {
      const pool = new pg.Pool({ connectionString: postgres.url });
      t.after(() => pool.end());
      const table = `outbox_${++tables}`;
      const outbox = new Outbox(pool, log, { table });
      await outbox.migrate();
      const tags = [table];
      const commit = (work: (tx: Queryable) => Promise<unknown>) => transact(pool, work);
      const rollBack = (work: (tx: Queryable) => Promise<unknown>) =>
        assert.rejects(
          commit((tx) => work(tx).then(() => Promise.reject(new Error('roll back')))),
          /^Error: roll back$/,
        );
      /** Relays all due rows, and returns their messages in the log. */
      const relay = async () => {
        const stop = new AbortController();
        const relaying = outbox.relay({ signal: stop.signal });
        const isDone = async () => (await outbox.status()).due === 0;
        await waitFor('the relay', isDone).finally(() => stop.abort());
        await relaying;
        return (await log.read({ tags })).messages;
      };
      return { outbox, job: { message: MESSAGE, tags }, commit, rollBack, relay };
    };

    await suite.test(`${library}: a committed add is appended`, async (t) => {
      const { outbox, job, commit, relay } = await setUp(t);
      await commit((tx) => outbox.add(tx, job));
      assert.deepEqual(await relay(), [MESSAGE]);
    });

    await suite.test(`${library}: a committed batch is appended`, async (t) => {
      const { outbox, job, commit, relay } = await setUp(t);
      await commit((tx) => outbox.add(tx, { messages: ['a', 'b'], tags: job.tags }));
      assert.deepEqual(await relay(), ['a', 'b']);
    });

    await suite.test(`${library}: a rolled-back add is not appended`, async (t) => {
      const { outbox, job, rollBack, relay } = await setUp(t);
      await rollBack((tx) => outbox.add(tx, job));
      assert.deepEqual(await relay(), []);
    });

    await suite.test(`${library}: an add with the same name moves a row`, async (t) => {
      const { outbox, job, commit, relay } = await setUp(t);
      await commit((tx) => outbox.add(tx, job, { name: 'a', runAt: FUTURE }));
      assert.deepEqual(await relay(), []);
      await commit((tx) => outbox.add(tx, job, { name: 'a', runAt: PAST }));
      assert.deepEqual(await relay(), [MESSAGE]);
      assert.equal((await outbox.status()).scheduled, 0);
    });

    await suite.test(`${library}: a committed cancel returns true once`, async (t) => {
      const { outbox, job, commit, relay } = await setUp(t);
      await commit((tx) => outbox.add(tx, job, { name: 'a' }));
      assert.equal(await commit((tx) => outbox.cancel(tx, 'a')), true);
      assert.equal(await commit((tx) => outbox.cancel(tx, 'a')), false);
      assert.deepEqual(await relay(), []);
    });

    await suite.test(`${library}: a rolled-back cancel keeps the row`, async (t) => {
      const { outbox, job, commit, rollBack, relay } = await setUp(t);
      await commit((tx) => outbox.add(tx, job, { name: 'a' }));
      await rollBack((tx) => outbox.cancel(tx, 'a'));
      assert.deepEqual(await relay(), [MESSAGE]);
    });
  }
});
