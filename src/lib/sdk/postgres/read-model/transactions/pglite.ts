/** Transactions on PGlite. It has only one session, so the isolation level does not matter. */
import type { Gate } from './fence.ts';
import type { Transactor } from './transactor.ts';

type Method = (text: string | readonly string[], ...rest: unknown[]) => Promise<unknown>;
type Transaction = Record<'query' | 'sql' | 'exec', Method>;

export interface Pglite {
  transaction(work: (tx: Transaction) => Promise<void>): Promise<unknown>;
}

export function transactWithPglite(db: Pglite): Transactor {
  return {
    run: (fence, work) =>
      db.transaction((inner) => work((gate) => createTx(inner, gate), createTx(inner, fence))),
  };
}

function createTx(inner: Transaction, gate: Gate): Transaction {
  const wrap =
    (name: keyof Transaction): Method =>
    (text, ...rest) =>
      gate.send([text].flat().join('?'), () => inner[name](text, ...rest));
  return { query: wrap('query'), sql: wrap('sql'), exec: wrap('exec') };
}
