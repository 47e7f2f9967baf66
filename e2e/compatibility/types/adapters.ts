/** An outbox behind each adapter, with stand-ins for the SQL libraries. */
import type { ReplicatedLogClient } from '../../../src/client.ts';
import {
  type Driver,
  fromDrizzle,
  fromKysely,
  fromPostgresJs,
  fromPrisma,
  Outbox,
  type Queryable,
} from '../../../src/postgres.ts';

const listRows = async (): Promise<object[]> => [];

export const adapted: Queryable[] = [
  fromPrisma({ $queryRawUnsafe: listRows }),
  fromDrizzle({ select: listRows, execute: listRows }),
  fromKysely({ withoutPlugins: () => ({ executeQuery: listRows }) }),
  fromPostgresJs({ unsafe: listRows }),
];

/** TypeORM returns the rows as an array. */
const dataSource: Driver = { query: listRows };

export function createOutboxes(log: ReplicatedLogClient): Outbox[] {
  return [...adapted, dataSource].map((db) => new Outbox(db, log));
}
