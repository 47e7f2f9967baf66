/** Wallets without event sourcing: one prepared statement updates a balance row and inserts the event. */
import pg from 'pg';
import { createCharge, openWallet, type Wallets } from './wallets.ts';

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS wallets (id text PRIMARY KEY, cents integer NOT NULL);
  CREATE TABLE IF NOT EXISTS events (
    wallet text, seq bigserial, event jsonb NOT NULL, PRIMARY KEY (wallet, seq))`;
const CREATE = `
  WITH created AS (INSERT INTO wallets VALUES ($1, $2))
  INSERT INTO events (wallet, event) SELECT $1, $3 FROM generate_series(1, $4)`;
const CHARGE = `
  WITH charged AS (UPDATE wallets SET cents = cents - 1 WHERE id = $1 AND cents >= 1 RETURNING id)
  INSERT INTO events (wallet, event) SELECT id, $2 FROM charged`;

export async function connectSql(connectionString: string): Promise<Wallets> {
  const pool = new pg.Pool({ connectionString, idleTimeoutMillis: 0 });
  await pool.query(SCHEMA);
  return {
    create: (id, count) =>
      pool.query(CREATE, [id, openWallet().cents - count, createCharge(id), count]),
    analyze: () => pool.query('ANALYZE wallets, events'),
    charge: (id) => pool.query({ name: 'charge', text: CHARGE, values: [id, createCharge(id)] }),
    readCents: async (id) =>
      (await pool.query('SELECT cents FROM wallets WHERE id = $1', [id])).rows[0].cents,
  };
}
