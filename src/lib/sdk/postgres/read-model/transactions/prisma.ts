/** Transactions on Prisma 7. The fence sees whole operations, each of which may have several statements. */
import { fromPrisma } from '../../adapters.ts';
import type { Gate } from './fence.ts';
import type { Transactor } from './transactor.ts';

/** The longest timer. Prisma's own limit would end the transaction within a nested write; `handlerTimeoutMs` applies instead. */
const NO_LIMIT_MS = 2 ** 31 - 1;
const OPTIONS = { timeout: NO_LIMIT_MS, maxWait: NO_LIMIT_MS, isolationLevel: 'ReadCommitted' };

type Callback = (tx: Prisma) => Promise<unknown>;

export interface Prisma {
  $extends(extension: object): Prisma;
  $transaction(work: Callback | PromiseLike<unknown>[], options?: object): PromiseLike<unknown>;
  $queryRawUnsafe(text: string, ...values: unknown[]): PromiseLike<unknown>;
}

/** The argument of a query extension. */
interface Operation {
  /** Undefined for raw SQL. */
  readonly model?: string;
  readonly args: unknown;
  query(args: unknown): PromiseLike<unknown>;
}

export function transactWithPrisma(prisma: Prisma): Transactor {
  return {
    run(fence, work) {
      const $allOperations = ({ model, args, query }: Operation) =>
        fence.send(model === undefined ? extractSql(args) : '', () => query(args));
      const fenced = prisma.$extends({ query: { $allOperations } });
      return fenced.$transaction(
        (inner) => work((gate) => createTx(inner, gate), fromPrisma(inner)),
        OPTIONS,
      );
    },
  };
}

/** Raw SQL is a string before its values, or the object of a template. */
function extractSql(args: unknown): string {
  const [first] = [args].flat();
  return typeof first === 'string' ? first : Object(first).sql;
}

/** No query extension sees a nested transaction. */
function createTx(tx: Prisma, gate: Gate): Prisma {
  const $transaction: Prisma['$transaction'] = (work, options) => {
    // For an array, Prisma would define no savepoint.
    const callback = Array.isArray(work) ? () => Array.fromAsync(work) : work;
    return gate.nest((limit) =>
      tx.$transaction((inner) => limit(Promise.try(callback, createTx(inner, gate))), options),
    );
  };
  return new Proxy(tx, {
    get: (_, name) => (name === '$transaction' ? $transaction : Reflect.get(tx, name)),
  });
}
