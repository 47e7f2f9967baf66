/** Recognizes the SQL libraries on which `project` can run its transactions, by their public methods. */
import { unwrapAdapter } from '../../adapters.ts';
import type { Driver } from '../../database.ts';
import { transactWithPg } from './pg.ts';
import { transactWithPglite } from './pglite.ts';
import { transactWithPostgresJs } from './postgres-js.ts';
import { transactWithPrisma } from './prisma.ts';
import type { Transactor } from './transactor.ts';

/** @throws TypeError for any other library, and for a single connection or a transaction */
export function findTransactor(pool: Driver): Transactor {
  const client = Object(unwrapAdapter(pool));
  const has = (...methods: string[]) => methods.every((name) => typeof client[name] === 'function');
  // A single `Client` of `pg` also has `connect`.
  if (has('connect') && typeof client.totalCount === 'number') return transactWithPg(client);
  if (has('$transaction', '$extends')) return transactWithPrisma(client);
  if (has('transaction', 'exec', 'sql')) return transactWithPglite(client);
  if (has('begin', 'reserve') && !has('savepoint')) return transactWithPostgresJs(client);
  const supported = 'a Pool of pg, PGlite, fromPrisma() of Prisma 7, or fromPostgresJs()';
  const advice = 'with another ORM, pass a pg.Pool to new ReadModel(), and wrap tx in the handler';
  throw new TypeError(`project() needs ${supported}; ${advice}`);
}
