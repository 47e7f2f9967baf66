/** PGlite, which needs no adapter and no server. */
import { PGlite, type Transaction } from '@electric-sql/pglite';
import type { Open } from './library.js';

export const open: Open = async (url) => {
  const db = await PGlite.create(url);
  return {
    pool: db,
    transact: (work) => db.transaction(work),
    wrap: (tx: Transaction) => [tx, { commit: () => tx.sql`COMMIT` }],
    close: () => db.close(),
  };
};
