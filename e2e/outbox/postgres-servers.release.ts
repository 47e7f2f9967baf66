/** The servers that the tests of the outbox rely on. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { describe, it } from 'node:test';
import pg from 'pg';
import { CommandRun } from '../../harness/support/command.ts';
import {
  skipWithoutPgBouncer,
  startPgBouncer,
  startPostgres,
} from '../../harness/support/postgres.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** Runs the statements on one new connection, and returns the first row of the last. */
async function query(url: string, ...statements: string[]) {
  const client = new pg.Client(url);
  await client.connect();
  try {
    let row: Record<string, string> = {};
    for (const statement of statements) [row] = (await client.query(statement)).rows;
    return row;
  } finally {
    await client.end();
  }
}

describe('the Postgres of the tests', { skip: skipWithoutPgBouncer }, () => {
  it('recovers its commits after a crash, and keeps them in a restart', async (t) => {
    const postgres = await startPostgres(t);
    await query(postgres.url, `CREATE TABLE kept AS SELECT 'a' AS value`);
    await postgres.crash();
    await postgres.start();
    assert.match(postgres.log, /automatic recovery/);
    await postgres.restart();
    assert.deepEqual(await query(postgres.url, 'TABLE kept'), { value: 'a' });
  });

  it('keeps no session between two transactions behind PgBouncer', async (t) => {
    const { url } = await startPgBouncer(t, await startPostgres(t));
    const row = await query(url, `SET work_mem = '77MB'`, 'SHOW work_mem');
    assert.deepEqual(row, { work_mem: '4MB' });
  });

  it('leaves no server and no files after a SIGKILL of the test', async (t) => {
    const program = `
      const { startPgBouncer, startPostgres } = await import('./harness/support/postgres.ts');
      const owner = { after() {} };
      const postgres = await startPostgres(owner);
      console.log(postgres.url, (await startPgBouncer(owner, postgres)).url);`;
    const line = [process.execPath, '--input-type=module', '-e', program];
    const run = new CommandRun(t, line, {});
    await waitFor('the servers', () => {
      assert.equal(run.child.exitCode, null, run.errors);
      return run.output.endsWith('\n');
    });
    const urls = run.output.trim().split(' ');
    const { data_directory } = await query(urls[1] as string, 'SHOW data_directory');
    run.child.kill('SIGKILL');
    await waitFor('the removal of the data', () => !existsSync(data_directory as string));
    for (const url of urls) {
      const isRefused = () =>
        query(url).then(
          () => false,
          ({ code }) => code === 'ECONNREFUSED',
        );
      await waitFor(`${url} to close`, isRefused);
    }
  });
});
