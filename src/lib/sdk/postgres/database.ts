/**
 * Runs statements on the application's driver. Parameters are strings or null, and callers select only text, so
 * that the driver's serializers and type parsers do not matter.
 */
import { DeadlineError } from '../client/errors.ts';
import { FORMAT, type Tables } from './table.ts';

/** A pool, a connection or a transaction, such as those of `pg`. */
export interface Queryable {
  // biome-ignore lint/suspicious/noExplicitAny: each driver has its own type for parameters
  query(text: string, values: any[]): PromiseLike<{ readonly rows: readonly unknown[] }>;
}

/** A `Queryable`, or a driver whose `query` resolves with the array of rows itself, as TypeORM's does. */
export interface Driver {
  // biome-ignore lint/suspicious/noExplicitAny: with a union, a subclass or fake of Outbox could not read `rows`
  query(text: string, values: any[]): PromiseLike<any>;
}

export type Values = readonly (string | number | null)[];

/** The result of `buildStateQuery`. */
export type StateRow = Record<'format' | 'state', string>;

/** Lists the classes, because codes such as Prisma's P2010 and Node's EPIPE also have five characters. */
const SQLSTATE = /^(\d[\dA-Z]|F0|HV|P0|XX)[\dA-Z]{3}$/;
/** Ends a cycle of causes. */
const CAUSES_MAX = 8;

/** An ordinary conflict, if the isolation level is above READ COMMITTED. */
export const SERIALIZATION_FAILURE = '40001';
export const UNDEFINED_TABLE = '42P01';
const UNDEFINED_SCHEMA = '3F000';
const UNDEFINED_COLUMN = '42703';
const MISSING = 'does not exist; call migrate(), or run outbox.sql';
const ADVICE = new Map<unknown, string>([
  [UNDEFINED_TABLE, MISSING],
  [UNDEFINED_SCHEMA, MISSING],
  [
    UNDEFINED_COLUMN,
    `does not have format ${FORMAT}; upgrade replicated-log, or check the option table`,
  ],
]);

/** @throws TypeError if the value has no `query(text, values)` */
export function requireDriver(value: Driver, name: string): void {
  if (typeof value?.query === 'function' && !isPrisma8(value)) return;
  const advice = 'wrap another library in fromPrisma, fromDrizzle, fromKysely or fromPostgresJs';
  throw new TypeError(`${name} must have a method query(text, values), as in pg; ${advice}`);
}

/** Prisma 8 has a method `query` too, but that takes a plan. */
export function isPrisma8(value: unknown): boolean {
  const { raw } = Object(value);
  return typeof raw === 'object' && typeof raw?.sql === 'function';
}

/**
 * Resolves with the driver's result, whatever its form.
 * @throws the driver's error; one with advice if the tables are missing or differ
 */
export async function execute(
  db: Driver,
  tables: Tables,
  text: string,
  values: Values = [],
): Promise<unknown> {
  const strings = values.map((value) => (value === null ? null : String(value)));
  try {
    return await db.query(text, strings);
  } catch (cause) {
    const code = findSqlState(cause);
    const advice = ADVICE.get(code);
    if (advice === undefined) throw cause;
    throw Object.assign(new Error(`the outbox ${tables.rows} ${advice}`, { cause }), { code });
  }
}

/** The statement must end in a SELECT, because TypeORM resolves with `[rows, count]` for an UPDATE or a DELETE. */
export async function select<Row>(
  db: Driver,
  tables: Tables,
  text: string,
  values?: Values,
): Promise<readonly Row[]> {
  return extractRows(await execute(db, tables, text, values)) as readonly Row[];
}

/** @throws TypeError unless the result is `{ rows }` or an array of rows */
export function extractRows(result: unknown): readonly unknown[] {
  const rows = Object(result).rows ?? result;
  if (Array.isArray(rows) && rows.every(isRow)) return rows;
  throw new TypeError(
    'query(text, values) must resolve with { rows } or an array of rows, with an object for each row',
  );
}

/** Unlike `extractRows`, it accepts `{ rows }` with rows of any form. */
export function countRows(result: unknown): number {
  const { rows } = Object(result);
  return (Array.isArray(rows) ? rows : extractRows(result)).length;
}

function isRow(value: unknown): boolean {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Undefined unless the error comes from Postgres. Prisma 7 has the SQLSTATE in `originalCode`, and Bun in `errno`. */
export function findSqlState(error: unknown): string | undefined {
  return listCauses(error)
    .flatMap(({ code, originalCode, errno }) => [code, originalCode, errno])
    .find((code): code is string => typeof code === 'string' && SQLSTATE.test(code));
}

/** The error for the `query_timeout` of `pg` has no code. */
export function isQueryTimeout(error: unknown): boolean {
  return listCauses(error).some(({ message }) => message === 'Query read timeout');
}

/** The error and those that it wraps, from the outermost. Prisma wraps the driver's error in `meta`. */
export function listCauses(error: unknown): Record<string, unknown>[] {
  const causes = [];
  for (let next = Object(error); next && causes.length < CAUSES_MAX;) {
    causes.push(next);
    next = next.cause ?? next.meta?.driverAdapterError ?? next.meta;
  }
  return causes;
}

/**
 * Selects the format, and fields with the relay's row in scope.
 * @param fields the arguments of `json_build_object`
 */
export function buildStateQuery({ relay }: Tables, fields: string): string {
  return `SELECT format::text, json_build_object(${fields})::text AS state FROM ${relay} relay`;
}

/**
 * @returns null if the relay's row is missing
 * @throws Error if the outbox has another format
 */
export function parseState<State>(tables: Tables, [row]: readonly StateRow[]): State | null {
  if (row === undefined) return null;
  if (Number(row.format) !== FORMAT) {
    const problem = `has format ${row.format}, but this version supports only ${FORMAT}`;
    throw new Error(`the outbox ${tables.rows} ${problem}; upgrade replicated-log`);
  }
  return JSON.parse(row.state);
}

/** Adds the peer to the error of a deadline. */
export function explainTimeout(error: unknown, peer: string): unknown {
  if (!(error instanceof DeadlineError)) return error;
  return new Error(`a call to ${peer} ${error.message}`, { cause: error });
}
