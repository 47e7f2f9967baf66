/** The server in `DATABASE_URL`, or else PGlite: a Postgres in this process's memory. */
import { PGlite } from '@electric-sql/pglite';
import pg from 'pg';

export interface Transaction {
  query<Row extends object>(text: string, values?: unknown[]): Promise<{ rows: Row[] }>;
}

interface Database extends Transaction {
  /** PGlite has none. */
  readonly pool?: pg.Pool;
  /** Commits if `work` resolves, and rolls back if it rejects. */
  transaction(work: (tx: Transaction) => Promise<void>): Promise<void>;
  close(): Promise<void>;
}

function connect(connectionString: string): Database {
  const pool = new pg.Pool({ connectionString, query_timeout: 30_000 });
  // Without listeners, a lost connection would end the process.
  pool.on('connect', (client) => client.on('error', () => {}));
  pool.on('error', (error) => console.error(`Postgres: ${error.message}`));
  return {
    pool,
    query: (text, values) => pool.query(text, values),
    async transaction(work) {
      const tx = await pool.connect();
      try {
        await tx.query('BEGIN');
        await work(tx);
        await tx.query('COMMIT');
        tx.release();
      } catch (error) {
        // Closing the connection rolls back, whatever state it is in.
        tx.release(true);
        throw error;
      }
    },
    close: () => pool.end(),
  };
}

const { DATABASE_URL } = process.env;
export const db: Database = DATABASE_URL ? connect(DATABASE_URL) : new PGlite();
