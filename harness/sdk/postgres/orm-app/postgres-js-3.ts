/** postgres.js 3, with its most common transform. */
import postgres from 'postgres-3';
import { fromPostgresJs } from 'replicated-log/postgres';
import type { Open } from './library.js';

export const open: Open = (url) => {
  const sql = postgres(url, { transform: postgres.camel });
  return {
    pool: fromPostgresJs(sql),
    unwrapped: sql,
    transact: (work) => sql.begin((tx) => work(fromPostgresJs(tx))),
    // It can otherwise wait for ever for a statement that a restart has interrupted.
    close: () => sql.end({ timeout: 1 }),
  };
};
