/** What orms.test.ts calls in each library. */
import type { Pool } from 'pg';
import type { Queryable } from 'replicated-log/postgres';

/** Commits if `work` resolves, and rolls back if it rejects. */
export type Transact = <Result>(
  pool: Pool,
  work: (tx: Queryable) => Promise<Result>,
) => Promise<Result>;
