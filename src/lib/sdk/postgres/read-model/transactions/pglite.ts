/** Transactions on PGlite. It has only one session, so the isolation level does not matter. */
import type { Transactor } from './transactor.ts';

type Method = (text: string | readonly string[], ...rest: unknown[]) => Promise<unknown>;
type Transaction = Record<'query' | 'sql' | 'exec', Method>;

export interface Pglite {
  transaction(work: (tx: Transaction) => Promise<void>): Promise<unknown>;
}

export function transactWithPglite(db: Pglite): Transactor {
  return {
    run: (fence, work) =>
      db.transaction((inner) => {
        const wrap =
          (name: keyof Transaction): Method =>
          (text, ...rest) =>
            fence.send([text].flat().join('?'), () => inner[name](text, ...rest));
        const tx = { query: wrap('query'), sql: wrap('sql'), exec: wrap('exec') };
        return work(tx, tx);
      }),
  };
}
