/** Runs the program that opens docs/reference/postgres.md on a real Postgres. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import pg from 'pg';
import { findExcerpt, runCode } from '../../harness/manual/excerpts.ts';
import { readSection } from '../../harness/manual/pages.ts';
import { startMaster } from '../../harness/support/nodes/local.ts';
import { skipWithoutPostgres, startPostgres } from '../../harness/support/postgres.ts';
import { ReplicatedLogClient } from '../../src/client.ts';
import { Outbox } from '../../src/postgres.ts';

const PAGE = 'docs/reference/postgres.md';
const HEADING = 'Outbox reference';

it("the outbox's example prints what its page shows", { skip: skipWithoutPostgres }, async (t) => {
  const [postgres, master] = await Promise.all([startPostgres(t), startMaster(t, [])]);
  const code = findExcerpt(PAGE, HEADING).replace("'8080', '8081', '8082'", `'${master.url}'`);
  const printed: string[] = [];
  await runCode(code, {
    pg,
    ReplicatedLogClient,
    Outbox,
    process: { env: { DATABASE_URL: postgres.url } },
    console: { log: (line: string) => printed.push(line) },
  });
  const [, shown] = /```text\n(.*?)\n```/s.exec(readSection(PAGE, HEADING)) ?? [];
  assert.equal(printed.join('\n'), shown);
});
