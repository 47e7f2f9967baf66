/** Transactions on the `sql` of postgres.js or of Bun. */
import { fromPostgresJs } from '../../adapters.ts';
import type { Fence } from './fence.ts';
import type { Transactor } from './transactor.ts';

const UNSUPPORTED = 'a query of tx has no cursor or stream; await its rows';
/** These build values and fragments, and send nothing. */
const HELPERS = ['array', 'identifier', 'json', 'typed', 'types'];
/** Each would start a query without its `then`. */
const STREAMING_METHODS = ['cursor', 'forEach', 'readable', 'writable'];

type Callback = (tx: PostgresJs) => unknown;

export interface PostgresJs {
  (...args: unknown[]): unknown;
  unsafe(text: string, ...rest: unknown[]): PromiseLike<unknown>;
  begin(...args: [...string[], Callback]): PromiseLike<unknown>;
  savepoint(...args: unknown[]): PromiseLike<unknown>;
}

/** The SQL of each query, for the queries that include it as a fragment. */
const texts = new WeakMap<object, string>();

/** @throws TypeError for postgres.js 3 */
export function transactWithPostgresJs(sql: PostgresJs): Transactor {
  // It has no version field. `Bun.sql` has no `largeObject`, and version 4 is disposable.
  if ('largeObject' in sql && !(Symbol.asyncDispose in sql))
    throw new TypeError(
      'project() rejects postgres.js 3, which can apply an event twice; use version 4',
    );
  return {
    run: (fence, work) =>
      sql.begin('isolation level read committed', (inner) => {
        const tx = createTx(inner, fence);
        return work(tx, fromPostgresJs(tx));
      }),
  };
}

function createTx(sql: PostgresJs, fence: Fence): PostgresJs {
  const tx = (first: unknown, ...values: unknown[]) => {
    const built = sql(first, ...values);
    if (!Array.isArray(first) || !('raw' in first)) return built;
    const fragments = values.map((value) => texts.get(value as object) ?? '?');
    return fenceQuery(built as Promise<unknown>, String.raw({ raw: first }, ...fragments), fence);
  };
  const unsafe = (text: string, ...rest: unknown[]) =>
    fenceQuery(sql.unsafe(text, ...rest) as Promise<unknown>, text, fence);
  const wrapNesting =
    (name: 'begin' | 'savepoint') =>
    (...args: unknown[]) =>
      fence.nest((limit) => {
        const wrap = (callback: Callback) => (inner: PostgresJs) =>
          limit(runCallback(callback, createTx(inner, fence)));
        const wrapped = args.map((arg) =>
          typeof arg === 'function' ? wrap(arg as Callback) : arg,
        );
        return Reflect.apply(sql[name], sql, wrapped);
      });
  const helpers = Object.fromEntries(HELPERS.map((name) => [name, Reflect.get(sql, name)]));
  const nesting = { begin: wrapNesting('begin'), savepoint: wrapNesting('savepoint') };
  return Object.assign(tx, helpers, nesting, { unsafe });
}

/** Both libraries also run the queries of a returned array. */
async function runCallback(callback: Callback, tx: PostgresJs): Promise<unknown> {
  const result = callback(tx);
  return Array.isArray(result) ? Promise.all(result) : result;
}

/** A query starts when it is first awaited. It keeps its class, by which its library recognizes a fragment. */
function fenceQuery(query: Promise<unknown>, text: string, fence: Fence): Promise<unknown> {
  const { then } = query;
  const run = () => new Promise((resolve, reject) => then.call(query, resolve, reject));
  let result: Promise<unknown> | undefined;
  const send = () => {
    result ??= fence.send(text, run);
    return result;
  };
  const rejectStream = () => {
    throw fence.fail(new TypeError(UNSUPPORTED));
  };
  texts.set(query, text);
  for (const name of STREAMING_METHODS) Reflect.set(query, name, rejectStream);
  return Object.assign(query, {
    // biome-ignore lint/suspicious/noThenProperty: it replaces that of a promise
    then: (...callbacks: []) => send().then(...callbacks),
    catch: (callback: () => void) => send().catch(callback),
    finally: (callback: () => void) => send().finally(callback),
    execute() {
      void send();
      return query;
    },
  });
}
