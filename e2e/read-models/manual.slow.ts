/** Runs the `ReadModel` of docs/build/events.md, and its metric of docs/operate/production.md, on a real Postgres. */
import assert from 'node:assert/strict';
import { after, describe, it, type TestContext } from 'node:test';
import pg from 'pg';
import { z } from 'zod';
import { APPLICATION_METRIC } from '../../harness/deploy/promtool.ts';
import { findExcerpt, runCode } from '../../harness/manual/excerpts.ts';
import { readSection } from '../../harness/manual/pages.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { startMaster } from '../../harness/support/nodes/local.ts';
import { runTool, skipWithoutPostgres, startPostgres } from '../../harness/support/postgres.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { EventLog, event } from '../../src/events.ts';
import { ReadModel } from '../../src/postgres.ts';

const PAGE = 'docs/build/events.md';
const [, MIGRATION] = /`(CREATE TABLE .+?)`/.exec(readSection(PAGE, 'Read models')) ?? [];
const CODE = [
  findExcerpt(PAGE, 'Entities'),
  findExcerpt(PAGE, 'Read models', 'new ReadModel'),
  findExcerpt('docs/operate/production.md', 'An event-sourced application'),
].join('\n');
const EXPORTS = '({ topUp, transfer, listRichest, formatMetrics, shutDown })';
const SERIES = `${APPLICATION_METRIC}{read_model="balances-v1"}`;

const postgres = skipWithoutPostgres ? undefined : await startPostgres({ after });
const runSql = (text: string) => runTool('psql', [`${postgres?.url}`, '-XAtc', text]);

/** Starts two copies. `timeoutMs` replaces the pages' timeouts, which a busy machine could exceed. */
async function startCopies(t: TestContext, timeoutMs = DEADLINE_MS) {
  await runSql(`DROP TABLE IF EXISTS balances, read_models; ${MIGRATION}`);
  const master = await startMaster(t, []);
  const log = clientOf([master]);
  const globals = {
    process: { env: { DATABASE_URL: postgres?.url } },
    AbortSignal: { timeout: () => AbortSignal.timeout(timeoutMs) },
  };
  const start = async () => {
    const copy = await runCode(
      CODE,
      { ...globals, log, pg, z, EventLog, event, ReadModel },
      EXPORTS,
    );
    t.after(copy.shutDown);
    return copy;
  };
  const [one, other] = await Promise.all([start(), start()]);
  return { master, log, one, other };
}

describe("the manual's read model in Postgres", { skip: skipWithoutPostgres }, () => {
  it('shows each command once in the next query of another copy', async (t) => {
    const { one, other } = await startCopies(t);
    await one.topUp('a', 100);
    for (const moved of [1, 2, 3, 4, 5]) {
      await one.transfer('a', 'b', 1);
      assert.deepEqual(await other.listRichest(), [
        { wallet: 'a', cents: `${100 - moved}` },
        { wallet: 'b', cents: `${moved}` },
      ]);
    }
  });

  it('survives a crash of Postgres inside its transaction', async (t) => {
    const { one } = await startCopies(t);
    const waitForLock = (condition: string) =>
      waitFor(condition, async () => {
        const query = `SELECT 1 FROM pg_locks WHERE relation = 'balances'::regclass AND ${condition}`;
        return (await runSql(query)) !== '';
      });
    const blocking = assert.rejects(runSql('BEGIN; LOCK balances; SELECT pg_sleep(600)'));
    await waitForLock('granted');
    await one.topUp('a', 100);
    await waitForLock('NOT granted');
    await postgres?.crash();
    await blocking;
    await postgres?.start();
    assert.deepEqual(await one.listRichest(), [{ wallet: 'a', cents: '100' }]);
  });

  it('times out a query while the log is down', async (t) => {
    const { master, one } = await startCopies(t, 50);
    await master.stop('SIGKILL');
    await assert.rejects(one.listRichest(), { name: 'TimeoutError' });
  });

  it('exports 0 without a backlog', async (t) => {
    const { one } = await startCopies(t);
    assert.equal(await one.formatMetrics(), `${SERIES} 0\n`);
  });

  it('exports the seconds for which an unknown type has waited', async (t) => {
    const { log, one } = await startCopies(t);
    await log.append('{"type":"withdrawn"}', { tags: ['of:wallets'] });
    const { value: entry } = await log.readAll().next();
    t.mock.method(Date, 'now', () => Date.parse(`${entry?.time}`) + 1500);
    assert.equal(await one.formatMetrics(), `${SERIES} 1.5\n`);
  });

  it('exports +Inf while the log is down', async (t) => {
    const { master, one } = await startCopies(t, 50);
    await master.stop('SIGKILL');
    assert.equal(await one.formatMetrics(), `${SERIES} +Inf\n`);
  });
});
