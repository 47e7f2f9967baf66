/** postgres.js 4, with transforms that change every column name and every null. */
import postgres from 'postgres';
import { fromPostgresJs } from 'replicated-log/postgres';
import type { Open } from './library.js';

export const open: Open = (url) => {
  const value = { from: (parsed: unknown) => parsed ?? undefined };
  const sql = postgres(url, { transform: { ...postgres.pascal, value } });
  return {
    pool: fromPostgresJs(sql),
    unwrapped: sql,
    transact: (work) => sql.begin((tx) => work(fromPostgresJs(tx))),
    wrap: (tx: postgres.TransactionSql) => [
      fromPostgresJs(tx),
      {
        nest: (inner) => tx.savepoint((nested) => inner(fromPostgresJs(nested))),
        commit: async () => tx`${tx`COMMIT`}`,
        stream: () => tx`SELECT 1`.forEach(() => {}),
        async count(seq) {
          await tx`UPDATE ${tx('totals')} SET ${tx`count = count + 1`}`;
          await tx`INSERT INTO applied ${tx({ seq })}`;
        },
      },
    ],
    // It can otherwise wait for ever for a statement that a restart has interrupted.
    close: () => sql.end({ timeout: 1 }),
  };
};
