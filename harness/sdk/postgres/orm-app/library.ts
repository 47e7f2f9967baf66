/** What the tests call in each library. */
import pg from 'pg';
import type { Driver } from 'replicated-log/postgres';

export type Work = (tx: Driver) => Promise<unknown>;

/** The calls of a library's transaction that take another route than `query`. */
export interface NativeCalls {
  /** Runs `work` in the library's own nested transaction. */
  nest?(work: Work): Promise<unknown>;
  /** Increments `totals`, and inserts into `applied`, as one nested write. */
  count?(seq: string): Promise<unknown>;
  /** Runs an insert and a failing operation as one batch. */
  failBatch?(): Promise<unknown>;
  /** Sends a COMMIT as a tagged template. */
  commit?(): Promise<unknown>;
  /** Starts a statement without awaiting its query, as a cursor does. */
  stream?(): unknown;
}

/** Adapts the `tx` of a handler of `project`. */
export type Wrap = (tx: never) => [tx: Driver, native?: NativeCalls];

export interface Library {
  readonly pool: Driver;
  /** The library's own client, if it needs an adapter. */
  readonly unwrapped?: object;
  /** Commits if `work` resolves, and rolls back if it rejects. */
  transact(work: Work): Promise<unknown>;
  /** Undefined if `project` cannot run with this library. */
  readonly wrap?: Wrap;
  /** Whether `project` needs a `Pool` of `pg` in place of `pool`. */
  readonly wrapsPg?: true;
  close(): Promise<unknown>;
}

export type Open = (url: string) => Library | Promise<Library>;

export function openPool(connectionString: string): pg.Pool {
  const pool = new pg.Pool({ connectionString });
  // Without listeners, a lost connection would end the process.
  pool.on('connect', (client) => client.on('error', () => {}));
  return pool.on('error', () => {});
}

/** Opens a library with the pool that `project` takes. */
export async function openForProject(open: Open, url: string): Promise<Library> {
  const library = await open(url);
  if (!library.wrapsPg) return library;
  const pool = openPool(url);
  return { ...library, pool, close: () => Promise.all([pool.end(), library.close()]) };
}
