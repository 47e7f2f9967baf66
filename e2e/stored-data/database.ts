/** Moves the tables of a fixture into and out of a real Postgres. */
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import pg from 'pg';
import { runTool } from '../../harness/support/postgres.ts';

const DUMP_NAME = 'postgres.sql';

function runSql(url: string, sql: string): Promise<string> {
  return runTool('psql', ['--no-psqlrc', '--set=ON_ERROR_STOP=1', url], sql);
}

export async function dumpDatabase(url: string, root: string): Promise<void> {
  const dump = await runTool('pg_dump', ['--no-owner', '--inserts', url]);
  // Older versions of psql reject the meta-commands of a newer pg_dump.
  writeFileSync(join(root, DUMP_NAME), dump.replaceAll(/^\\(un)?restrict .*\n/gm, ''));
}

/** Loads the tables of a fixture into a new database, and returns its URL. */
export async function loadDatabase(serverUrl: string, root: string): Promise<string> {
  const name = `fixture_${randomUUID().slice(0, 8)}`;
  await runSql(serverUrl, `CREATE DATABASE ${name}`);
  const url = new URL(name, serverUrl).href;
  await runSql(url, readFileSync(join(root, DUMP_NAME), 'utf8'));
  return url;
}

export function openPool(t: TestContext, url: string): pg.Pool {
  const pool = new pg.Pool({ connectionString: url });
  // An earlier hook may stop the server.
  pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));
  t.after(() => pool.end());
  return pool;
}
