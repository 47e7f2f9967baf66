/** Passes a transaction of Kysely to the outbox. docs/build/sql.md quotes the adapter. */
import { CompiledQuery, Kysely, PostgresDialect, type Transaction } from 'kysely';
import type { Transact } from './transact.js';

const fromKysely = <Database>(tx: Transaction<Database>) => ({
  query: (text: string, values: unknown[]) => tx.executeQuery(CompiledQuery.raw(text, values)),
});

export const transact: Transact = (pool, work) =>
  new Kysely<{ orders: { id: number } }>({ dialect: new PostgresDialect({ pool }) })
    .transaction()
    .execute((tx) => work(fromKysely(tx)));
