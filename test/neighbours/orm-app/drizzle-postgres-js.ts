/** Drizzle on postgres.js. */
import { drizzle } from 'drizzle-orm/postgres-js';
import { fromDrizzle } from 'replicated-log/postgres';
import type { Open } from './library.js';

export const open: Open = (url) => {
  const db = drizzle(url);
  return {
    pool: fromDrizzle(db),
    unwrapped: db,
    transact: (work) => db.transaction((tx) => work(fromDrizzle(tx))),
    close: () => db.$client.end(),
  };
};
