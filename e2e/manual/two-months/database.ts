/** A real Postgres whose `now()` follows the calendar. No row is edited to age it. */
import type { TestContext } from 'node:test';
import pg from 'pg';
import { startPostgres } from '../../../harness/support/postgres.ts';
import type { Calendar } from './calendar.ts';

export async function startDatabase(t: TestContext, calendar: Calendar) {
  // With `pg_catalog` last, a function in `public` hides the built-in one.
  const { url } = await startPostgres(t, { search_path: 'public,pg_catalog' });
  const pool = new pg.Pool({ connectionString: url }).on('error', () => {});
  t.after(() => pool.end());
  await pool.query(`
    CREATE TABLE clock AS SELECT 0::float8 AS ahead_ms;
    CREATE FUNCTION now() RETURNS timestamptz STABLE LANGUAGE sql
      AS $$ SELECT pg_catalog.now() + ahead_ms * interval '1 ms' FROM public.clock $$`);
  const syncClock = () => pool.query('UPDATE clock SET ahead_ms = $1', [calendar.aheadMs]);
  await syncClock();
  return { url, pool, syncClock };
}
