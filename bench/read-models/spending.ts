/** The table of the read model scenarios: the cents that each wallet has spent. All systems run this SQL. */
import type { WalletEvent, Wallets } from '../entities/wallets.ts';

export const SCHEMA = 'CREATE TABLE spending (wallet text PRIMARY KEY, cents integer NOT NULL)';
const ON_CONFLICT = 'ON CONFLICT (wallet) DO UPDATE SET cents = spending.cents + excluded.cents';
const UPSERT = `INSERT INTO spending VALUES ($1, $2) ${ON_CONFLICT}`;
const UPSERT_SET = `INSERT INTO spending SELECT wallet, sum(cents)
  FROM unnest($1::text[], $2::integer[]) AS charges (wallet, cents) GROUP BY wallet ${ON_CONFLICT}`;

export type Charge = Omit<WalletEvent, 'type'>;

export interface Database {
  query(text: string, values: unknown[]): Promise<{ readonly rows: readonly Charge[] }>;
}

export type Apply = (tx: Database, charges: readonly Charge[]) => Promise<void>;

/** The method of `ReadModel`; `projectBatches` by default. */
export type Call = 'project' | 'projectBatches';

/** One system's client. */
export interface ProjectedWallets extends Omit<Wallets, 'readCents'> {
  /** An inline projection has no such call. */
  caughtUp?(): Promise<void>;
  /** Applies all events under a new name, with `batchSize` in each transaction. Emmett ignores `call`. */
  rebuild(batchSize: number, apply: Apply, call?: Call): Promise<void>;
}

export const applyEach: Apply = async (tx, charges) => {
  for (const { wallet, cents } of charges) await tx.query(UPSERT, [wallet, cents]);
};

export const applySet: Apply = async (tx, charges) => {
  await tx.query(UPSERT_SET, [
    charges.map(({ wallet }) => wallet),
    charges.map(({ cents }) => cents),
  ]);
};

/** Throws unless each of these wallets has spent exactly `cents`. */
export async function verifySpending(
  database: Database,
  ids: readonly string[],
  cents: number,
): Promise<void> {
  const { rows } = await database.query(
    'SELECT wallet, cents FROM spending WHERE wallet = ANY($1)',
    [ids],
  );
  const stored = new Map(rows.map((row) => [row.wallet, row.cents]));
  for (const id of ids) {
    const spent = stored.get(id) ?? 0;
    if (spent !== cents) throw new Error(`wallet ${id} has spent ${spent} cents, not ${cents}`);
  }
}
