/**
 * Stands between the handlers of one transaction and its connection. A handler cannot end the transaction, hide a
 * failure, or send a statement after its own end. Each call of the handler has a `tx` of its own. The async context
 * identifies the sender of a statement on an ended `tx`, or on Prisma's, which all calls share.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { CancelScope } from '../../../client/cancel-scope.ts';
import { type Driver, findSqlState, isQueryTimeout } from '../../database.ts';
import { findTransactionControl, hasSavepoint, NestedTransactions } from './control.ts';

const ENDED =
  'tx has ended with its handler; await each statement, and keep no tx for a later event';
/**
 * Precedes the handler's first savepoint. Its release also removes the handler's savepoints, so a later
 * event cannot roll back into this one.
 */
const EVENT_SAVEPOINT = 'replicated_log_event';
const PROBE = 'SELECT 1 AS one';
/** The SQLSTATE of each statement after a failed one. */
const IN_FAILED_TRANSACTION = '25P02';
/** Prisma's code for a missing row, which is the result of a statement that has succeeded. */
const NO_SUCH_ROW = 'P2025';

/** One call of a handler. */
interface Call {
  readonly fence: Fence;
  /** The seq of its first event. */
  readonly seq: number;
  readonly nested: NestedTransactions;
  isRunning: boolean;
  /** Has aborted the transaction, until a rollback to a savepoint. */
  sqlError?: unknown;
  /** The statement that defines `EVENT_SAVEPOINT`. */
  savepoint?: Promise<unknown>;
}

/** What a library's `tx` calls. */
export type Gate = Pick<Fence, 'send' | 'nest' | 'fail'>;

/** A `Fence` is the sender of its own statements. */
const senders = new AsyncLocalStorage<Call | Fence>();

export class Fence {
  /** Fails the transaction, even if the handler catches it. `seq` may precede the running event. */
  failure: { readonly error: unknown; readonly seq: number } | undefined;
  readonly #onLost: (seq: number) => Promise<void>;
  readonly #pending = new Set<Promise<unknown>>();
  /** Ends when the transaction is given up. */
  readonly #scope = new CancelScope([]);
  #db: Driver | undefined;
  #newestCall: Call | undefined;
  #isCommitting = false;
  #hasSeenOwnStatement = false;
  #hasTimedOut = false;

  /** @param onLost records a statement whose event can no longer be rolled back; it never rejects */
  constructor(onLost: (seq: number) => Promise<void>) {
    this.#onLost = onLost;
  }

  /** @param db runs SQL on the handlers' `tx`, so that its statements show whether the library passes the fence */
  attach(db: Driver): void {
    this.#db = db;
  }

  /** Runs a statement of the transaction's owner. */
  async query(text: string, values: unknown[] = []): Promise<unknown> {
    // After a timeout, the connection may already serve other code.
    this.#scope.throwIfOver();
    return this.#sendOwn(text, values);
  }

  /** Resolves if the handler and all its statements have succeeded. */
  async runHandler(seq: number, handler: (gate: Gate) => unknown): Promise<void> {
    this.#scope.throwIfOver();
    if (!this.#hasSeenOwnStatement)
      throw new TypeError('project() cannot observe the statements of this SQL client');
    const call: Call = { fence: this, seq, nested: new NestedTransactions(), isRunning: true };
    this.#newestCall = call;
    try {
      // A returned query starts only when it is awaited, which must happen in the call's context.
      await senders.run(call, async () => await handler(this.#createGate(call)));
    } finally {
      call.isRunning = false;
    }
    await Promise.all(this.#pending);
    // A function that was not awaited, as in `forEach(async …)`, now sends its next statement, which fails the event.
    await new Promise((resolve) => process.nextTick(resolve));
    if (this.failure !== undefined) throw this.failure.error;
    if (call.sqlError !== undefined)
      await this.query(PROBE).catch((error) => {
        if (findSqlState(error) !== IN_FAILED_TRANSACTION) throw error;
        const problem = 'a statement has failed, which only a rollback to a savepoint can undo';
        throw new Error(problem, { cause: call.sqlError });
      });
    if (call.nested.isOpen)
      throw new TypeError('the handler has sent a BEGIN without a COMMIT or a ROLLBACK');
    if (call.savepoint !== undefined) await this.query(`RELEASE ${EVENT_SAVEPOINT}`);
  }

  /** Call it just before the commit. From then on, a late statement is lost. */
  approveCommit(): void {
    if (this.failure !== undefined) throw this.failure.error;
    this.#isCommitting = true;
  }

  /** Rejects all further statements. Call it before the rollback. */
  close(): void {
    this.#scope.abort(new Error(ENDED));
  }

  /**
   * Resolves when the connection is idle. A library's ROLLBACK would otherwise overtake the rest of a nested write, or
   * exceed a `query_timeout`, and return the connection to the pool inside the transaction. `statement_timeout` ends the wait.
   */
  async drain(): Promise<void> {
    await Promise.all(this.#pending);
    while (this.#hasTimedOut) {
      this.#hasTimedOut = false;
      await this.#sendOwn(PROBE).catch(() => {});
    }
  }

  /**
   * Runs a statement of `tx`, unless it must not run.
   * @param text empty for an operation of an ORM
   */
  send(text: string, run: () => PromiseLike<unknown>): Promise<unknown> {
    if (senders.getStore() === this) {
      this.#hasSeenOwnStatement = true;
      return start(run);
    }
    const call = this.#findSender();
    if (!this.#admits(call)) return this.#reject(call, new Error(ENDED));
    const keyword = findTransactionControl(text);
    call.nested.noteStatement({ isConnectionBusy: this.#pending.size > 0 });
    if (keyword === undefined) return this.#sendFor(call, text, run);
    const replacement = call.nested.translate(text);
    if (replacement !== undefined)
      return this.#sendFor(call, replacement, () => this.#sendOwn(replacement));
    const advice =
      'a nested transaction needs a BEGIN without a mode, in a query of its own, and nothing may run beside it';
    const problem = `tx rejects this ${keyword}, because project() owns the transaction; ${advice}`;
    return this.#reject(call, new TypeError(problem));
  }

  /**
   * Runs a library's nested transaction, whose own statements do not pass the fence.
   * @param run must pass the promise of the application's callback through `limit`, so that `close` ends it
   */
  nest(run: (limit: CancelScope['within']) => PromiseLike<unknown>): Promise<unknown> {
    const call = this.#findSender();
    if (!this.#admits(call)) return this.#reject(call, new Error(ENDED));
    return this.#track(start(() => run((work) => this.#scope.within(work))));
  }

  /** Fails the sender's event for a call that `tx` does not support, and returns `error`. */
  fail(error: Error): Error {
    void this.#reject(this.#findSender(), error);
    return error;
  }

  /** A callback of a queue or a socket may have the context of the earlier call that has created it. */
  #createGate(call: Call): Gate {
    const enter = <Result>(work: () => Result) =>
      call.isRunning ? senders.run(call, work) : work();
    return {
      send: (text, run) => enter(() => this.send(text, run)),
      nest: (run) => enter(() => this.nest(run)),
      fail: (error) => enter(() => this.fail(error)),
    };
  }

  #sendOwn(text: string, values: unknown[] = []): Promise<unknown> {
    return this.#track(senders.run(this, start, () => (this.#db as Driver).query(text, values)));
  }

  #sendFor(call: Call, text: string, run: () => PromiseLike<unknown>): Promise<unknown> {
    if (hasSavepoint(text)) call.savepoint ??= this.#sendOwn(`SAVEPOINT ${EVENT_SAVEPOINT}`);
    // `pg` warns of a statement that is sent while others wait. The callbacks keep their order.
    return this.#track(call.savepoint?.then(run) ?? start(run), (error) => {
      if (Object(error).code === NO_SUCH_ROW) return;
      // After a `query_timeout`, the statement may still run, or never.
      if (findSqlState(error) === undefined) this.failure ??= { error, seq: call.seq };
      else if (findSqlState(error) === IN_FAILED_TRANSACTION) call.sqlError ??= error;
      else call.sqlError = error;
    });
  }

  #track(result: Promise<unknown>, onError?: (error: unknown) => void): Promise<unknown> {
    const tracking: Promise<unknown> = result.then(
      () => this.#pending.delete(tracking),
      (error) => {
        this.#pending.delete(tracking);
        this.#hasTimedOut ||= isQueryTimeout(error);
        onError?.(error);
      },
    );
    this.#pending.add(tracking);
    return result;
  }

  /** Code without the context of a call, or with that of an earlier transaction, works for the newest call. */
  #findSender(): Call | undefined {
    const sender = senders.getStore();
    if (sender === undefined || sender instanceof Fence) return this.#newestCall;
    return sender.fence === this || sender.isRunning ? sender : this.#newestCall;
  }

  #admits(call: Call | undefined): call is Call {
    return call?.fence === this && call.isRunning && !this.#scope.isOver;
  }

  /** A statement that does not run fails its event, because the tables would lack its effect. */
  #reject(call: Call | undefined, error: Error): Promise<never> {
    let recording = Promise.resolve();
    if (call !== undefined) {
      const { fence, seq } = call;
      if (fence.#isCommitting) recording = fence.#onLost(seq);
      else fence.failure ??= { error, seq };
    }
    // The rejection of a function that was not awaited may end the process, so it comes after the record.
    const rejected = recording.then(() => Promise.reject(error));
    rejected.catch(() => {});
    return rejected;
  }
}

/** Starts a query, also one that waits for its `then`, in the current async context. */
async function start(run: () => PromiseLike<unknown>): Promise<unknown> {
  return await run();
}
