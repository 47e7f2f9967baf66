/** Drizzle on `pg`. */
import { drizzle } from 'drizzle-orm/node-postgres';
import { fromDrizzle } from 'replicated-log/postgres';
import { type Open, openPool } from './library.js';

export const open: Open = (url) => {
  const db = drizzle({ client: openPool(url) });
  return {
    pool: fromDrizzle(db),
    unwrapped: db,
    transact: (work) => db.transaction((tx) => work(fromDrizzle(tx))),
    close: () => db.$client.end(),
  };
};
