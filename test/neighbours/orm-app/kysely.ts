/** Kysely, with plugins that rewrite rows. */
import { CamelCasePlugin, Kysely, ParseJSONResultsPlugin, PostgresDialect } from 'kysely';
import { fromKysely } from 'replicated-log/postgres';
import { type Open, openPool } from './library.js';

export const open: Open = (url) => {
  const db = new Kysely<{ orders: { id: number } }>({
    dialect: new PostgresDialect({ pool: openPool(url) }),
    plugins: [new CamelCasePlugin(), new ParseJSONResultsPlugin()],
  });
  return {
    pool: fromKysely(db),
    unwrapped: db,
    transact: (work) => db.transaction().execute((tx) => work(fromKysely(tx))),
    close: () => db.destroy(),
  };
};
