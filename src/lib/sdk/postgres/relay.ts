/**
 * The relay's loop. A pass reads the log's id and position, claims a batch, appends it and records the outcome, in
 * that order. The lease only avoids repeated work; `append-rows.ts` and `relay-store.ts` keep overlapping relays safe.
 */

import { randomUUID } from 'node:crypto';
import { CancelScope } from '../client/cancel-scope.ts';
import { ConflictError } from '../client/errors.ts';
import type { ReadOptions } from '../client/options.ts';
import { emitWarning } from '../client/stall-warning.ts';
import { appendRows, hasRow, type Log } from './append-rows.ts';
import { CommitWatch } from './commit-watch.ts';
import { encodeText } from './content.ts';
import { type Driver, explainTimeout, findSqlState, SERIALIZATION_FAILURE } from './database.ts';
import { findInheritedSeq, type LogState, planLogChange } from './log-change.ts';
import { PollTimer } from './poll-timer.ts';
import { canRollbackTimeOut, isPoolEnded, listenToErrors } from './pool.ts';
import { RelayDatabase } from './relay-database.ts';
import {
  BATCH_ROWS_MAX,
  LEASE_MS,
  type RelayState,
  RelayStore,
  type Settlement,
} from './relay-store.ts';
import { SizeLimit } from './size-limit.ts';
import type { Tables } from './table.ts';

const POLL_MS = 100;
/** The pause after a batch that was not full. Many small passes would slow down the application's transactions. */
const LINGER_MS = 50;
/** The poll interval while another relay has the lease. */
const STANDBY_MS = 500;
/** Longer than `STANDBY_MS`, so that another relay gets the lease that a failing one has released. */
const RETRY_MS = 1000;
/** For this long after a failure, a relay takes no lease from an idle holder, which may be healthier. */
const PREEMPTION_BACKOFF_MS = 60_000;
/** How often an idle relay checks the log's id. */
const LOG_CHECK_MS = 1000;
const RENEWAL_MS = LEASE_MS / 3;
/** The time limit of a statement, a read of the log, or the appends of a batch. */
const TIMEOUT_MS = 10_000;
/** How long a stopping relay waits for its pass, and then for the release of its lease. */
const STOP_MS = 2000;
/** The relay warns once a locked row has held up the others for this long. */
const BLOCKED_WARNING_MS = 10_000;
/** Without `onError`, the relay warns of an outage at most this often. */
const OUTAGE_WARNING_MS = 60_000;

export interface RelayOptions {
  /** Stops the relay, which hands its lease over and resolves. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Called for each failure of the database or the log, after which the relay retries, and with `row` for a row
   * that has failed for good. By default the relay emits a warning.
   */
  readonly onError?: ((error: Error, row?: { readonly id: string }) => unknown) | undefined;
}

interface BatchResult {
  readonly settlement: Settlement;
  readonly rejections: readonly { readonly id: string; readonly error: Error }[];
}

export class Relay {
  readonly #pool: Driver;
  readonly #log: Log;
  readonly #name: string;
  readonly #options: RelayOptions;
  readonly #store: RelayStore;
  readonly #sizeLimit: SizeLimit;
  readonly #watch = new CommitWatch();
  readonly #timer = new PollTimer(this.#watch);
  /** Ends the calls in flight. */
  #scope = new CancelScope([]);
  #mayHoldLease = false;
  #failedAt = Number.NEGATIVE_INFINITY;
  #logCheckedAt = Number.NEGATIVE_INFINITY;
  /** Kept through an outage of the database, which may outlast the keys in the log. */
  #unrecorded: BatchResult | null = null;
  #blocked: { readonly id: string; warnAt: number } | null = null;
  #warnedAt = Number.NEGATIVE_INFINITY;

  constructor(pool: Driver, log: Log, tables: Tables, keepMs: number, options: RelayOptions) {
    this.#pool = pool;
    this.#log = log;
    this.#name = `the outbox ${tables.rows}`;
    this.#options = options;
    this.#sizeLimit = new SizeLimit(log);
    const query: Driver['query'] = (text, values) =>
      this.#limit('the database', async () => pool.query(text, values));
    const db = new RelayDatabase({ query }, tables, canRollbackTimeOut(pool));
    this.#store = new RelayStore(db, tables, randomUUID(), keepMs);
  }

  /** Polls sooner, because this process has added a due row. */
  expectCommit(): void {
    this.#timer.expectCommit();
  }

  /** Resolves after the signal has aborted or the pool is ended, and never rejects. */
  async run(): Promise<void> {
    const running = new CancelScope([this.#options.signal]);
    running.onEnd(() => this.#scope.expireIn(STOP_MS));
    const stopListening = listenToErrors(this.#pool, (error) => this.#report(error));
    let pollAt = performance.now();
    while (!running.isOver && !isPoolEnded(this.#pool)) {
      try {
        pollAt = await this.#timer.wait(await this.#runPass(pollAt), running);
      } catch (error) {
        await running.sleep(await this.#recover(error)).catch(() => {});
        pollAt = performance.now();
      }
    }
    running.close();
    this.#scope.close();
    this.#scope = new CancelScope([]);
    this.#scope.expireIn(STOP_MS);
    await this.#record().catch(() => {});
    await this.#releaseLease();
    this.#scope.close();
    stopListening();
  }

  /** Returns the pause after a failed pass, in ms. */
  async #recover(error: unknown): Promise<number> {
    if (this.#options.signal?.aborted || isPoolEnded(this.#pool)) return 0;
    if (findSqlState(error) === SERIALIZATION_FAILURE) return POLL_MS;
    this.#failedAt = performance.now();
    this.#report(error);
    await this.#releaseLease();
    return RETRY_MS;
  }

  /** Returns the pause before the next pass, in ms. */
  async #runPass(pollAt: number): Promise<number> {
    await this.#record();
    const state = await this.#poll();
    this.#watch.recordPoll(pollAt, state.lastTurn);
    const isStandby = !state.isHolder && state.leaseMs > 0;
    if (isStandby && !this.#mayPreempt(state, pollAt)) return STANDBY_MS;
    const hasRows = state.dueId !== null || state.doneTurn < state.lastTurn;
    const needsClaim = hasRows || state.leaseMs < LEASE_MS - RENEWAL_MS;
    const isCheckDue = performance.now() - this.#logCheckedAt >= LOG_CHECK_MS;
    if (!needsClaim && !state.hasExpired && !isCheckDue) return POLL_MS;

    // The read comes first. While the log is down, rows can still be cancelled, and no sent row is deleted.
    const log = await this.#readLog({ last: 0 });
    this.#logCheckedAt = performance.now();
    if (this.#options.signal?.aborted) return 0;
    this.#mayHoldLease = true;
    if (log.logId !== state.logId || log.length < (state.doneSeq ?? 0)) {
      if (isStandby) return STANDBY_MS;
      await this.#changeLog(state, log);
      return 0;
    }
    const lastTurn = needsClaim ? await this.#store.claim(state, isStandby) : state.lastTurn;
    if (lastTurn === null) return POLL_MS;
    this.#watch.recordClaim(performance.now(), lastTurn);
    const hasBatch = lastTurn > state.doneTurn;
    this.#watchBlocked(hasBatch ? null : state.dueId);
    if (hasBatch) await this.#sendBatch(state, lastTurn, log);
    if (state.hasExpired) await this.#store.deleteExpired();
    // Any outage is over, so the next one gets its own warning.
    this.#warnedAt = Number.NEGATIVE_INFINITY;
    if (!hasBatch) return POLL_MS;
    const isBehind = state.doneTurn < state.lastTurn || lastTurn - state.doneTurn >= BATCH_ROWS_MAX;
    return isBehind ? 0 : LINGER_MS;
  }

  /** Repairs the relay's row if it is missing or outdated. */
  async #poll(): Promise<RelayState> {
    const state = await this.#store.poll();
    if (state?.isOutdated === false) return state;
    await this.#store.repair();
    const repaired = await this.#store.poll();
    if (repaired?.isOutdated !== false)
      throw new Error(
        "the relay's row does not match the outbox after a rebuild; a dump may still be loading, or row-level security may hide rows",
      );
    // A missing row is routine in a test suite.
    if (state !== null)
      emitWarning(
        `${this.#name}: the relay's progress did not match the rows, and has been rebuilt`,
      );
    return repaired;
  }

  /** Whether to take the lease from its holder, which would find the due row only at its next poll. */
  #mayPreempt({ dueId, doneTurn, lastTurn }: RelayState, now: number): boolean {
    if (dueId === null || doneTurn < lastTurn) return false;
    return this.#watch.isExpecting(now) && now - this.#failedAt >= PREEMPTION_BACKOFF_MS;
  }

  async #readLog(range: ReadOptions): Promise<LogState> {
    const { logId, epoch, start, length, position } = await this.#limit('the log', (signal) =>
      this.#log.read({ ...range, readConcern: 'linearizable', signal }),
    );
    if (logId === null || position === undefined)
      throw new Error(
        'a read lacks the header Log-Id or Log-Position; a proxy may have removed it',
      );
    return { logId, epoch, start, length, position };
  }

  async #changeLog(state: RelayState, log: LogState): Promise<void> {
    const { progress, warning } = await planLogChange(this.#store, state, log, (row) =>
      this.#limit('the log', (signal) => hasRow(this.#log, row, signal)),
    );
    const isChanged = await this.#store.changeLog(state, progress);
    if (isChanged && warning !== null) emitWarning(`${this.#name}: ${warning}`);
  }

  async #sendBatch(state: RelayState, lastTurn: number, log: LogState): Promise<void> {
    const batch = await this.#store.loadBatch(state, lastTurn);
    const rows = batch.filter((row) => (findInheritedSeq(row, state) ?? log.start) >= log.start);
    // The key of a row that is sent again lies at its old seq, so a trim beyond that must stop the batch.
    const from = Math.min(...rows.map((row) => findInheritedSeq(row, state) ?? Infinity));
    const upToKey = from > log.start ? { from: from - 1, limit: 1 } : { until: new Date(0) };
    const fence = from > log.length ? log : await this.#readLog(upToKey);
    if (fence.logId !== log.logId || fence.start > from) return;

    const mayFill = this.#sizeLimit.mayBeSet(log, this.#scope.signal);
    const scope = this.#startTimeout();
    const outcomes = await appendRows(
      this.#log,
      rows,
      { position: fence.position, mayFill },
      scope,
    );
    scope.done();

    let doneTurn = batch.at(-1)?.turn ?? lastTurn;
    const seqs: Record<number, number> = {};
    const errors: Record<number, string> = {};
    const rejections = [];
    for (const [index, { id, turn }] of rows.entries()) {
      const outcome = outcomes[index];
      if (outcome?.kind === 'sent') seqs[turn] = outcome.seq;
      else if (outcome?.kind === 'rejected') {
        errors[turn] = encodeText(outcome.error.message);
        rejections.push({ id, error: outcome.error });
      } else {
        doneTurn = turn - 1;
        break;
      }
    }
    const hasProgress = doneTurn > state.doneTurn;
    const settlement = { from: state, doneTurn, firstKey: batch[0]?.key ?? null, seqs, errors };
    if (hasProgress) this.#unrecorded = { settlement, rejections };
    await this.#record();

    const interrupted = outcomes.find((outcome) => outcome.kind === 'interrupted');
    if (interrupted === undefined) return;
    const { error } = interrupted;
    // The next pass has a new position.
    if (error instanceof ConflictError && (hasProgress || error.reason === 'other-log')) return;
    throw explainTimeout(error, 'the log');
  }

  async #record(): Promise<void> {
    if (this.#unrecorded === null) return;
    const { settlement, rejections } = this.#unrecorded;
    await this.#store.record(settlement);
    this.#unrecorded = null;
    for (const { id, error } of rejections) this.#report(error, { id });
  }

  /** Never rejects, because the lease also ends by itself. */
  async #releaseLease(): Promise<void> {
    if (!this.#mayHoldLease) return;
    try {
      await this.#store.releaseLease();
      this.#mayHoldLease = false;
    } catch {}
  }

  /** @param id the due row that this pass could not claim; null for none */
  #watchBlocked(id: string | null): void {
    if (id !== this.#blocked?.id)
      this.#blocked = id === null ? null : { id, warnAt: performance.now() + BLOCKED_WARNING_MS };
    if (this.#blocked === null || performance.now() < this.#blocked.warnAt) return;
    this.#blocked.warnAt = Number.POSITIVE_INFINITY;
    emitWarning(`${this.#name} waits for an open transaction that has locked the due row ${id}`);
  }

  #startTimeout(): CancelScope {
    const scope = new CancelScope([this.#scope]);
    scope.expireIn(TIMEOUT_MS);
    return scope;
  }

  async #limit<Value>(peer: string, call: (signal: AbortSignal) => Promise<Value>): Promise<Value> {
    const scope = this.#startTimeout();
    try {
      scope.throwIfOver();
      return await scope.within(call(scope.signal));
    } catch (error) {
      throw explainTimeout(error, peer);
    } finally {
      scope.done();
    }
  }

  async #report(cause: unknown, row?: { readonly id: string }): Promise<void> {
    const error = cause instanceof Error ? cause : new Error(String(cause), { cause });
    const { onError } = this.#options;
    if (onError !== undefined) {
      try {
        await (row === undefined ? onError(error) : onError(error, row));
      } catch (thrown) {
        emitWarning(`${this.#name}: onError has thrown: ${thrown}`);
      }
    } else if (row !== undefined) emitWarning(`${this.#name}: row ${row.id} has failed: ${error}`);
    else if (performance.now() - this.#warnedAt >= OUTAGE_WARNING_MS) {
      this.#warnedAt = performance.now();
      emitWarning(`${this.#name} cannot relay, and keeps retrying: ${error}`);
    }
  }
}
