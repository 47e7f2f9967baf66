/** Bun's own client. */
import { SQL, type TransactionSQL } from 'bun';
import { fromPostgresJs } from 'replicated-log/postgres';
import type { Open } from './library.js';

export const open: Open = (url) => {
  const sql = new SQL(url);
  return {
    pool: fromPostgresJs(sql),
    unwrapped: sql,
    transact: (work) => sql.begin((tx) => work(fromPostgresJs(tx))),
    wrap: (tx: TransactionSQL) => [
      fromPostgresJs(tx),
      {
        nest: (inner) => tx.savepoint((nested) => inner(fromPostgresJs(nested))),
        commit: async () => tx`${tx`COMMIT`}`,
        async count(seq) {
          await tx`UPDATE ${tx('totals')} SET ${tx`count = count + 1`}`;
          await tx`INSERT INTO applied ${tx({ seq })}`;
        },
      },
    ],
    close: () => sql.close(),
  };
};
