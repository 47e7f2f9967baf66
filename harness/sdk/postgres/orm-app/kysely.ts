/** Kysely, with plugins that rewrite rows. */
import { CamelCasePlugin, Kysely, ParseJSONResultsPlugin, PostgresDialect } from 'kysely';
import { fromKysely } from 'replicated-log/postgres';
import { type Open, openPool, type Wrap } from './library.js';

type Tables = { orders: { id: number } };

export const open: Open = (url) => {
  const db = new Kysely<Tables>({
    dialect: new PostgresDialect({ pool: openPool(url) }),
    plugins: [new CamelCasePlugin(), new ParseJSONResultsPlugin()],
  });
  return {
    pool: fromKysely(db),
    unwrapped: db,
    transact: (work) => db.transaction().execute((tx) => work(...adapt(tx))),
    close: () => db.destroy(),
  };
};

export const wrap: Wrap = (tx) => {
  const pool = { connect: async () => tx, end: async () => {}, options: {} };
  return adapt(new Kysely({ dialect: new PostgresDialect({ pool }) }));
};

function adapt(tx: Kysely<Tables>): ReturnType<Wrap> {
  return [
    fromKysely(tx),
    { nest: (inner) => tx.transaction().execute((nested) => inner(fromKysely(nested))) },
  ];
}
