/** Drizzle on `pg`. */
import { drizzle } from 'drizzle-orm/node-postgres';
import { fromDrizzle, type ProjectTransaction } from 'replicated-log/postgres';
import { type Open, openPool, type Wrap } from './library.js';

export const open: Open = (url) => {
  const db = drizzle({ client: openPool(url) });
  return {
    pool: fromDrizzle(db),
    unwrapped: db,
    transact: (work) => db.transaction((tx) => work(fromDrizzle(tx))),
    wrap,
    wrapsPg: true,
    close: () => db.$client.end(),
  };
};

const wrap: Wrap = (tx: ProjectTransaction) => {
  const db = drizzle({ client: tx });
  return [
    fromDrizzle(db),
    { nest: (inner) => db.transaction((nested) => inner(fromDrizzle(nested))) },
  ];
};
