/** Kysely, with plugins that rewrite rows. */
import { CamelCasePlugin, Kysely, ParseJSONResultsPlugin, PostgresDialect } from 'kysely';
import { fromKysely, type ProjectTransaction } from 'replicated-log/postgres';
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
    transact: (work) => db.transaction().execute((tx) => work(fromKysely(tx))),
    wrap,
    wrapsPg: true,
    close: () => db.destroy(),
  };
};

const wrap: Wrap = (tx: ProjectTransaction) => {
  const pool = { connect: async () => tx, end: async () => {}, options: {} };
  const db = new Kysely<Tables>({ dialect: new PostgresDialect({ pool }) });
  return [
    fromKysely(db),
    { nest: (inner) => db.transaction().execute((nested) => inner(fromKysely(nested))) },
  ];
};
