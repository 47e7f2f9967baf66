/**
 * Runs statements on the application's driver. Parameters are strings or null, and callers select only text, so
 * that the driver's serializers and type parsers do not matter.
 */
import { FORMAT, type Tables } from './table.ts';

/** A pool, a connection or a transaction, such as those of `pg`. */
export interface Queryable {
  // biome-ignore lint/suspicious/noExplicitAny: each driver has its own type for parameters
  query(text: string, values: any[]): PromiseLike<{ readonly rows: readonly unknown[] }>;
}

/** Advice for the SQLSTATEs `undefined_table` and `undefined_column`. */
const ADVICE = new Map([
  ['42P01', 'does not exist; call migrate(), or run outbox.sql'],
  ['42703', `does not have format ${FORMAT}; upgrade replicated-log, or check the option table`],
]);

/** @throws TypeError if the value has no `query` */
export function requireQueryable(value: Queryable, name: string): void {
  if (typeof value?.query !== 'function')
    throw new TypeError(`${name} must have a method query(text, values), as in pg`);
}

/** @throws the driver's error; one with advice if the tables are missing or differ */
export async function query<Row>(
  db: Queryable,
  tables: Tables,
  text: string,
  values: readonly (string | number | null)[] = [],
): Promise<readonly Row[]> {
  const strings = values.map((value) => (value === null ? null : String(value)));
  try {
    return (await db.query(text, strings))?.rows as readonly Row[];
  } catch (cause) {
    // Query builders wrap the driver's error.
    const code = Object(cause).code ?? Object(cause).cause?.code;
    const advice = ADVICE.get(code);
    if (advice === undefined) throw cause;
    throw Object.assign(new Error(`the outbox ${tables.rows} ${advice}`, { cause }), { code });
  }
}

/**
 * Selects fields with the row of the relay's table in scope, and checks the format in the same statement.
 * @param fields the arguments of `json_build_object`
 * @throws Error if the outbox has another format
 */
export async function selectState<State>(
  db: Queryable,
  tables: Tables,
  fields: string,
  values: readonly (string | number)[] = [],
): Promise<State> {
  const text = `SELECT format::text, json_build_object(${fields})::text AS state FROM ${tables.relay} relay`;
  const [row] = await query<{ format: string; state: string }>(db, tables, text, values);
  if (row === undefined)
    throw new Error(`${tables.relay} has lost its row; drop both tables, and call migrate()`);
  if (Number(row.format) !== FORMAT) {
    const problem = `has format ${row.format}, but this version supports only ${FORMAT}`;
    throw new Error(`the outbox ${tables.rows} ${problem}; upgrade replicated-log`);
  }
  return JSON.parse(row.state);
}
