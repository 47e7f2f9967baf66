/** The type of each library's `tx`. This is only compiled against the installed package. */
import type { PGlite } from '@electric-sql/pglite';
import type { SQL } from 'bun';
import type { Pool } from 'pg';
import type { Sql } from 'postgres';
import type { ReplicatedLogClient } from 'replicated-log';
import { EventLog, event } from 'replicated-log/events';
import { fromPostgresJs, fromPrisma, ReadModel } from 'replicated-log/postgres';
import type { DataSource } from 'typeorm';
import type { Prisma, PrismaClient } from './prisma-client/client.js';

declare const log: ReplicatedLogClient;
declare const pool: Pool;
declare const pglite: PGlite;
declare const prisma: PrismaClient;
declare const sql: Sql;
declare const bunSql: SQL;
declare const dataSource: DataSource;

const events = new EventLog(log, { paid: event<{ cents: number }>(() => ['of:wallets']) });
const options = { name: 'balances-v1', tags: ['of:wallets'] };

const balances: ReadModel = new ReadModel(pool, log, options);
new ReadModel(pool, log, options).project(events, {}, async ({ event }, tx) => {
  const { rows } = await tx.query<{ cents: number }>('SELECT $1::int AS cents', [event.cents]);
  // @ts-expect-error no row has this field
  rows[0]?.euros;
  // @ts-expect-error no event has this field
  event.euros;
});
balances.projectBatches(events, {}, (entries) => {
  entries.map(({ event }) => event.cents) satisfies number[];
  // @ts-expect-error no event has this field
  entries[0]?.event.euros;
});

new ReadModel(pglite, log, options).project(events, {}, async (_, tx) => {
  await tx.exec('SELECT 1');
  // @ts-expect-error only the tx of pg has it
  tx.escapeLiteral('a');
});

new ReadModel(fromPrisma(prisma), log, options).project(events, {}, async (_, tx) => {
  tx satisfies Prisma.TransactionClient;
  // @ts-expect-error no model has this field
  await tx.charges.create({ data: { wallet: 'a', euros: 1 } });
});

new ReadModel(fromPostgresJs(sql), log, options).project(events, {}, async (_, tx) => {
  await tx.savepoint((nested) => nested`SELECT 1`);
  // @ts-expect-error only the client has it
  tx.end();
});

new ReadModel(fromPostgresJs(bunSql), log, options).project(events, {}, async (_, tx) => {
  await tx.savepoint((nested) => nested`SELECT 1`);
  // @ts-expect-error only the tx of pg has it
  tx.escapeLiteral('a');
});

// A copy that only queries needs no library of `project`.
(await new ReadModel(dataSource, log, options).status()) satisfies { lagMs: number };
