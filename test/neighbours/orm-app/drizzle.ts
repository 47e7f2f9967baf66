/** Passes a transaction of Drizzle to the outbox. docs/build/sql.md quotes the adapter. */
import { sql } from 'drizzle-orm';
import { drizzle, type NodePgDatabase } from 'drizzle-orm/node-postgres';
import type { Transact } from './transact.js';

const fromDrizzle = (tx: Pick<NodePgDatabase, 'execute'>) => ({
  query(text: string, values: unknown[]) {
    const parts = text
      .split(/\$(\d+)/)
      .map((part, i) => (i % 2 === 0 ? sql.raw(part) : sql.param(values[Number(part) - 1])));
    return tx.execute(sql.join(parts));
  },
});

export const transact: Transact = (pool, work) =>
  drizzle(pool).transaction((tx) => work(fromDrizzle(tx)));
