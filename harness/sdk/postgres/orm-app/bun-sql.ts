/** Bun's own client. */
import { SQL } from 'bun';
import { fromPostgresJs } from 'replicated-log/postgres';
import type { Open } from './library.js';

export const open: Open = (url) => {
  const sql = new SQL(url);
  return {
    pool: fromPostgresJs(sql),
    unwrapped: sql,
    transact: (work) =>
      sql.begin((tx) =>
        work(fromPostgresJs(tx), {
          nest: (inner) => tx.savepoint((nested) => inner(fromPostgresJs(nested))),
        }),
      ),
    close: () => sql.close(),
  };
};
