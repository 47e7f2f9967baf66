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
    // It can otherwise wait for ever for a statement that a restart has interrupted.
    close: () => db.$client.end({ timeout: 1 }),
  };
};
