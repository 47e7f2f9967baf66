/** A pooler that balances reads: a SELECT goes to the replica unless it writes or ends in a locking clause. */
import type { Queryable } from '../../src/postgres.ts';

const NEEDS_PRIMARY = /^DO\b|\b(INSERT|UPDATE|DELETE)\b|\bFOR SHARE$/;

export function splitReads(primary: Queryable, replica: Queryable): Queryable {
  return {
    query: (text, values) => (NEEDS_PRIMARY.test(text) ? primary : replica).query(text, values),
  };
}
