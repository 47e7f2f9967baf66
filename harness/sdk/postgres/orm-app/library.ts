/** What the tests call in each library. */
import pg from 'pg';
import type { Driver, ProjectTransaction } from 'replicated-log/postgres';

export type Work = (tx: Driver) => Promise<unknown>;

/** The calls of a library's transaction that are more than one statement. */
export interface NativeCalls {
  /** Runs `work` in the library's own nested transaction. */
  nest?(work: Work): Promise<unknown>;
  /** Increments `totals`, and inserts into `applied`, as one nested write. */
  count?(seq: string): Promise<unknown>;
}

export type Transact = (
  work: (tx: Driver, native?: NativeCalls) => Promise<unknown>,
) => Promise<unknown>;

/** Runs a library on the `tx` of `project`. */
export type Wrap = (tx: ProjectTransaction) => [tx: Driver, native?: NativeCalls];

export interface Library {
  readonly pool: Driver;
  /** The library's own client, if it needs an adapter. */
  readonly unwrapped?: object;
  /** Commits if `work` resolves, and rolls back if it rejects. */
  readonly transact: Transact;
  close(): Promise<unknown>;
}

export type Open = (url: string) => Library | Promise<Library>;

export function openPool(connectionString: string): pg.Pool {
  const pool = new pg.Pool({ connectionString });
  // Without listeners, a lost connection would end the process.
  pool.on('connect', (client) => client.on('error', () => {}));
  return pool.on('error', () => {});
}
