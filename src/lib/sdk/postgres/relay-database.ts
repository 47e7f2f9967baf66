/**
 * Runs the relay's statements on the application's pool: only on the primary, outside the application's transactions,
 * and without taking one connection after another while a table is locked.
 */
import { emitWarning } from '../client/stall-warning.ts';
import { type Driver, execute, select, type Values } from './database.ts';
import {
  CURRENT_TRANSACTION,
  END_TRANSACTION,
  FIND_TRANSACTION,
  LEAKED_TRANSACTION,
} from './sessions.ts';
import { quoteText, type Tables } from './table.ts';

export const LOCK_TIMEOUT_MS = 2000;
/** Until the statement ends. As an uncorrelated subquery, it runs before any row is read. */
export const SET_LOCK_TIMEOUT = `(SELECT set_config('lock_timeout', '${LOCK_TIMEOUT_MS}', true)) IS NOT NULL`;
/** Null unless the statement has waited for a table, or runs in a transaction that was already open. */
const OLD_TRANSACTION = `CASE WHEN statement_timestamp() > now() + interval '1 s' THEN ${CURRENT_TRANSACTION} END`;

export class RelayDatabase {
  readonly #pool: Driver;
  readonly #tables: Tables;
  readonly #canRollbackTimeOut: boolean;
  #hasFailed = false;
  #warnedTransaction: string | undefined;

  constructor(pool: Driver, tables: Tables, canRollbackTimeOut: boolean) {
    this.#pool = pool;
    this.#tables = tables;
    this.#canRollbackTimeOut = canRollbackTimeOut;
  }

  /**
   * Runs WITH queries, and returns the rows of the query named `result`. They are never stale: a pooler routes the
   * outer FOR SHARE to the primary, and a replica rejects the inner one. Neither locks a row.
   *
   * The outbox is locked before the relay's table, as by a TRUNCATE of all tables, which could otherwise deadlock.
   */
  async select<Row>(queries: string, values?: Values): Promise<readonly Row[]> {
    const text = `WITH "no.rows" AS (SELECT FROM ${this.#tables.rows} WHERE false FOR SHARE), ${queries}
      SELECT *, ${OLD_TRANSACTION} AS suspect FROM result
      WHERE ${SET_LOCK_TIMEOUT} AND NOT EXISTS (SELECT FROM "no.rows") FOR SHARE`;
    const rows = await this.#run(() =>
      select<Row & { suspect: string | null }>(this.#pool, this.#tables, text, values),
    );
    const suspect = rows[0]?.suspect;
    if (suspect) await this.#checkForLeak(suspect);
    return rows;
  }

  async execute(text: string): Promise<void> {
    await this.#run(() => execute(this.#pool, this.#tables, text));
  }

  /**
   * In a transaction that was left open, `now()` stands still, so no row becomes due. The polls also keep the pool from
   * closing that connection.
   */
  async #checkForLeak(transaction: string): Promise<void> {
    if (transaction === this.#warnedTransaction) return;
    const found = await select(this.#pool, this.#tables, FIND_TRANSACTION, [transaction]);
    if (found.length === 0) return;
    if (this.#canRollbackTimeOut) {
      await execute(this.#pool, this.#tables, END_TRANSACTION, [transaction]).catch(() => {});
      throw new Error(LEAKED_TRANSACTION);
    }
    // The application may still commit it.
    this.#warnedTransaction = transaction;
    emitWarning(`the outbox ${this.#tables.rows} may stall: ${LEAKED_TRANSACTION}`);
  }

  /**
   * A statement waits for its tables before it can set a timeout, and still does after the client has timed out.
   * So after a failure, only the probe runs until the tables are free.
   */
  async #run<Result>(runStatement: () => Promise<Result>): Promise<Result> {
    if (this.#hasFailed) await execute(this.#pool, this.#tables, buildLockProbe(this.#tables));
    this.#hasFailed = false;
    try {
      return await runStatement();
    } catch (error) {
      this.#hasFailed = true;
      throw error;
    }
  }
}

/** Fails at once if a statement would wait for a table. The PERFORM does the same for the indexes. */
function buildLockProbe({ rows, relay }: Tables): string {
  return `DO ${quoteText(`
BEGIN
  LOCK ${rows}, ${relay} IN ROW EXCLUSIVE MODE NOWAIT;
  SET LOCAL lock_timeout = 1;
  PERFORM FROM ${rows}, ${relay} LIMIT 0;
END
`)}`;
}
