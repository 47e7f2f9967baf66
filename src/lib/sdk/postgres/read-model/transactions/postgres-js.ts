/** Transactions on the `sql` of postgres.js or of Bun. */
import { fromPostgresJs } from '../../adapters.ts';
import type { Gate } from './fence.ts';
import type { Transactor } from './transactor.ts';

/** These build values and fragments, and send nothing. */
const HELPERS = ['array', 'identifier', 'json', 'typed', 'types'];
/** These would bypass the fence, or end the transaction. */
const UNSUPPORTED_METHODS = ['batch', 'file', 'notify', 'prepare', 'rollback'];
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
      sql.begin('isolation level read committed', (inner) =>
        work((gate) => createTx(inner, gate), fromPostgresJs(createTx(inner, fence))),
      ),
  };
}

function createTx(sql: PostgresJs, gate: Gate): PostgresJs {
  const tx = (first: unknown, ...values: unknown[]) => {
    const built = sql(first, ...values);
    if (!Array.isArray(first) || !('raw' in first)) return built;
    const fragments = values.map((value) => texts.get(value as object) ?? '?');
    return fenceQuery(built as Promise<unknown>, String.raw({ raw: first }, ...fragments), gate);
  };
  const unsafe = (text: string, ...rest: unknown[]) =>
    fenceQuery(sql.unsafe(text, ...rest) as Promise<unknown>, text, gate);
  const wrapNesting =
    (name: 'begin' | 'savepoint') =>
    (...args: unknown[]) =>
      gate.nest((limit) => {
        const wrap = (callback: Callback) => (inner: PostgresJs) =>
          limit(runCallback(callback, createTx(inner, gate)));
        const wrapped = args.map((arg) =>
          typeof arg === 'function' ? wrap(arg as Callback) : arg,
        );
        return Reflect.apply(sql[name], sql, wrapped);
      });
  const helpers = Object.fromEntries(HELPERS.map((name) => [name, Reflect.get(sql, name)]));
  const nesting = { begin: wrapNesting('begin'), savepoint: wrapNesting('savepoint') };
  rejectMethods(tx, UNSUPPORTED_METHODS, gate);
  return Object.assign(tx, helpers, nesting, { unsafe });
}

/** Both libraries also run the queries of a returned array. */
async function runCallback(callback: Callback, tx: PostgresJs): Promise<unknown> {
  const result = callback(tx);
  return Array.isArray(result) ? Promise.all(result) : result;
}

/** A query starts when it is first awaited. It keeps its class, by which its library recognizes a fragment. */
function fenceQuery(query: Promise<unknown>, text: string, gate: Gate): Promise<unknown> {
  const { then } = query;
  const run = () => new Promise((resolve, reject) => then.call(query, resolve, reject));
  let result: Promise<unknown> | undefined;
  const send = () => {
    result ??= gate.send(text, run);
    return result;
  };
  texts.set(query, text);
  rejectMethods(query, STREAMING_METHODS, gate);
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

function rejectMethods(target: object, names: readonly string[], gate: Gate): void {
  for (const name of names)
    Reflect.set(target, name, () => {
      const problem = `the tx of project() does not support ${name}(); await a template or unsafe() instead`;
      throw gate.fail(new TypeError(problem));
    });
}
