/**
 * The relay's statements. Each is a transaction of its own, and those that lock rows return almost nothing, so a
 * frozen relay holds no lock.
 *
 * A claim gives each row a *turn*, its permanent place in the order of appends. The rows up to `done_turn` are
 * settled in the log `log_id`, and all later ones are still to be sent. Every write that depends on those two
 * columns checks that they are unchanged, so a statement that arrives late does no harm.
 */
import { buildStateQuery, parseState } from './database.ts';
import { LOCK_TIMEOUT_MS, type RelayDatabase } from './relay-database.ts';
import { buildRepair, isOutdated } from './repair.ts';
import type { Tables } from './table.ts';

export const LEASE_MS = 15_000;
export const BATCH_ROWS_MAX = 500;
/** A larger row is a batch of its own. */
const BATCH_BYTES_MAX = 4 * 1024 * 1024;
const DELETED_ROWS_MAX = 1000;
/** How many rows `findSent` searches. */
const SEARCHED_ROWS_MAX = 1_000_000;

/** Which log the rows go to, and how far they have got. */
export interface Progress {
  /** Null until a relay has reached a log. */
  readonly logId: string | null;
  /** For each earlier log, the highest seq that the current log may have inherited from it. */
  readonly earlierLogs: Readonly<Record<string, number>>;
  /** The rows up to this turn were sent before a change to an unrelated log. */
  readonly unrelatedTurn: number;
  readonly doneTurn: number;
}

export interface RelayState extends Progress {
  readonly lastTurn: number;
  /** Whether the progress does not match the rows, and needs `repair`. */
  readonly isOutdated: boolean;
  readonly isHolder: boolean;
  /** The rest of any relay's lease; 0 or less if it is free. */
  readonly leaseMs: number;
  /** The id of the first row that is due and not claimed; null if there is none. */
  readonly dueId: string | null;
  /** Whether the oldest sent row is older than `keepMs`. */
  readonly hasExpired: boolean | null;
  /** The seq of the last settled row, if that was sent to the current log and can be sent again. */
  readonly doneSeq: number | null;
}

export interface Row {
  readonly id: string;
  readonly key: string;
  readonly body: string;
  readonly turn: number;
  /** Where the row has been appended before; null if it has not been recorded as sent. */
  readonly sent: { readonly logId: string; readonly seq: number } | null;
}

/** The outcome of the rows after `from.doneTurn`, up to `doneTurn`. A row in neither map stays as it is. */
export interface Settlement {
  readonly from: Progress;
  readonly doneTurn: number;
  /** The key of the first of those rows; null if all have been deleted. Turns are reused after a TRUNCATE. */
  readonly firstKey: string | null;
  /** By turn. */
  readonly seqs: Readonly<Record<number, number>>;
  /** By turn. */
  readonly errors: Readonly<Record<number, string>>;
}

type RowText = Record<'id' | 'key' | 'body' | 'turn', string> &
  Record<'log' | 'seq', string | null>;

const ROW_COLUMNS = 'id::text, key::text, body, turn::text, log_id AS log, seq::text';
/** With the parameters of `listProgress` first. */
const IS_UNCHANGED = 'log_id IS NOT DISTINCT FROM $1 AND done_turn = $2::bigint';
/** With the holder as the third parameter. */
const MAY_LEASE = '(holder = $3 OR lease_until <= now())';
const TAKE_LEASE = `holder = $3, lease_until = now() + interval '${LEASE_MS} milliseconds'`;
/** A crash of Postgres must undo neither a claim whose rows are in the log, nor the commits of those rows. */
const COMMIT_DURABLY = `set_config('synchronous_commit', replace(current_setting('synchronous_commit'), 'off', 'on'), true)`;

export class RelayStore {
  readonly #db: RelayDatabase;
  readonly #tables: Tables;
  readonly #holder: string;
  readonly #keepMs: number;

  /** @param holder identifies this relay in the lease */
  constructor(db: RelayDatabase, tables: Tables, holder: string, keepMs: number) {
    this.#db = db;
    this.#tables = tables;
    this.#holder = holder;
    this.#keepMs = keepMs;
  }

  /** Writes nothing, and reads at most five rows of the outbox. Returns null if the relay's row is missing. */
  async poll(): Promise<RelayState | null> {
    const { rows } = this.#tables;
    const settled = `${rows} sent WHERE turn <= relay.done_turn ORDER BY turn`;
    const fields = `
      'logId', log_id, 'earlierLogs', earlier_logs, 'unrelatedTurn', unrelated_turn,
      'doneTurn', done_turn, 'lastTurn', last_turn, 'isOutdated', ${isOutdated(this.#tables)},
      'isHolder', holder IS NOT DISTINCT FROM $1, 'leaseMs', extract(epoch FROM lease_until - now()) * 1000,
      'dueId', (SELECT id FROM ${rows} due WHERE waiting AND run_at <= now() ORDER BY run_at, id LIMIT 1)::text,
      'doneSeq', (SELECT CASE WHEN log_id = relay.log_id AND turn > relay.unrelated_turn THEN seq END
        FROM ${settled} DESC LIMIT 1),
      'hasExpired', (SELECT ${isExpired('$2')} FROM ${settled} LIMIT 1)`;
    const query = `result AS (${buildStateQuery(this.#tables, fields)})`;
    return parseState(this.#tables, await this.#db.select(query, [this.#holder, this.#keepMs]));
  }

  repair(): Promise<void> {
    return this.#db.execute(buildRepair(this.#tables, LOCK_TIMEOUT_MS));
  }

  /**
   * Takes or renews the lease, and claims a batch of due rows unless claimed rows are left. A claimed row loses
   * its name, so that `add` and `cancel` no longer find it.
   *
   * The batch ends before a row that an open transaction has replaced or cancelled: after a rollback, that row
   * must still come first.
   * @param mayPreempt also takes the lease from a holder that has no claimed rows
   * @returns the last turn; null if another relay has the lease, or the progress has changed
   */
  async claim(from: Progress, mayPreempt: boolean): Promise<number | null> {
    const { rows, relay } = this.#tables;
    // These would hide a table of the same name, but no table's name has a dot.
    const lease = '"claim.lease"';
    const due = '"claim.due"';
    const [claimed] = await this.#db.select<{ turn: string }>(
      `${lease} AS (
        SELECT done_turn, last_turn, ${COMMIT_DURABLY}
        FROM ${relay} relay WHERE ${IS_UNCHANGED} AND NOT ${isOutdated(this.#tables)}
          AND (${MAY_LEASE} OR (${mayPreempt} AND done_turn = last_turn))
        FOR UPDATE
      ), ${due} AS (
        SELECT id, run_at, octet_length(body) AS bytes FROM ${rows}
        WHERE waiting AND run_at <= now() AND (SELECT done_turn = last_turn FROM ${lease})
        ORDER BY run_at, id LIMIT ${BATCH_ROWS_MAX}
      ), ranked AS (
        SELECT id, run_at, sum(bytes) OVER earlier AS total, row_number() OVER earlier AS place,
          bool_and(locked.waiting IS TRUE) OVER earlier AS is_free
        FROM ${due} due LEFT JOIN LATERAL (
          SELECT waiting FROM ${rows} latest WHERE latest.id = due.id FOR UPDATE SKIP LOCKED
        ) locked ON true
        WINDOW earlier AS (ORDER BY run_at, id)
      ), batch AS (
        SELECT ARRAY(
          SELECT id FROM ranked WHERE is_free AND (place = 1 OR total <= ${BATCH_BYTES_MAX}) ORDER BY place
        ) AS ids
      ), claimed AS (
        UPDATE ${rows} SET waiting = false, name = NULL, error = NULL,
          turn = (SELECT last_turn FROM ${lease}) + array_position((SELECT ids FROM batch), id)
        WHERE id = ANY ((SELECT ids FROM batch)::bigint[])
      ), result AS (
        UPDATE ${relay} SET ${TAKE_LEASE}, last_turn = last_turn + (SELECT cardinality(ids) FROM batch)
        WHERE EXISTS (SELECT FROM ${lease}) RETURNING last_turn::text AS turn
      )`,
      [...listProgress(from), this.#holder],
    );
    return claimed === undefined ? null : Number(claimed.turn);
  }

  /** The next batch to send, in order. */
  async loadBatch({ doneTurn }: Progress, lastTurn: number): Promise<Row[]> {
    const found = await this.#db.select<RowText>(
      `result AS (SELECT ${ROW_COLUMNS} FROM (
        SELECT *, sum(octet_length(body)) OVER earlier AS total, row_number() OVER earlier AS place
        FROM (SELECT * FROM ${this.#tables.rows} WHERE turn > $1::bigint ORDER BY turn LIMIT ${BATCH_ROWS_MAX}) page
        WHERE turn <= $2::bigint
        WINDOW earlier AS (ORDER BY turn)
      ) ranked WHERE place = 1 OR total <= ${BATCH_BYTES_MAX})`,
      [doneTurn, lastTurn],
    );
    return found.map(parseRow).sort((a, b) => a.turn - b.turn);
  }

  /** Needs no lease, because the outcome is true whichever relay has seen it. Returns false if it is outdated. */
  async record({ from, doneTurn, firstKey, seqs, errors }: Settlement): Promise<boolean> {
    const { rows, relay } = this.#tables;
    const seq = '($4::text::jsonb ->> turn::text)';
    const error = '($5::text::jsonb ->> turn::text)';
    const isInBatch = 'turn > $2::bigint AND turn <= $3::bigint';
    const isSameBatch = `last_turn >= $3::bigint
      AND (SELECT bool_or(key::text IS NOT DISTINCT FROM $6) FROM ${rows} WHERE ${isInBatch}) IS NOT FALSE`;
    const isSettled = `${isInBatch} AND EXISTS (SELECT FROM result)`;
    const updated = await this.#db.select(
      `result AS (
        UPDATE ${relay} SET done_turn = $3::bigint WHERE ${IS_UNCHANGED} AND ${isSameBatch} RETURNING true AS updated
      ), sent AS (
        UPDATE ${rows} SET log_id = $1, seq = ${seq}::bigint, sent_at = coalesce(sent_at, now())
        WHERE ${isSettled} AND ${seq} IS NOT NULL
      ), failed AS (
        UPDATE ${rows} SET error = ${error}, turn = NULL, log_id = NULL, seq = NULL, sent_at = NULL
        WHERE ${isSettled} AND ${error} IS NOT NULL
      )`,
      [...listProgress(from), doneTurn, JSON.stringify(seqs), JSON.stringify(errors), firstKey],
    );
    return updated.length > 0;
  }

  /** Deletes the oldest of the rows that have been kept for `keepMs`, but none that is to be sent again. */
  async deleteExpired(): Promise<void> {
    const { rows, relay } = this.#tables;
    await this.#db.select(
      `deleted AS (DELETE FROM ${rows} WHERE id = ANY (ARRAY(
        SELECT id FROM (
          SELECT id, sent_at FROM ${rows} WHERE turn <= (SELECT done_turn FROM ${relay})
          ORDER BY turn LIMIT ${DELETED_ROWS_MAX}
        ) oldest WHERE ${isExpired('$1')}
      ))), result AS (SELECT true AS done)`,
      [this.#keepMs],
    );
  }

  /** The first row after this turn that was appended at `minSeq` or later. */
  async findSent(afterTurn: number, minSeq: number): Promise<Row | undefined> {
    const found = await this.#db.select<RowText>(
      `result AS (SELECT ${ROW_COLUMNS} FROM (
        SELECT * FROM ${this.#tables.rows} WHERE turn > $1::bigint ORDER BY turn LIMIT ${SEARCHED_ROWS_MAX}
      ) page WHERE seq >= $2::bigint ORDER BY page.turn LIMIT 1)`,
      [afterTurn, minSeq],
    );
    return found.map(parseRow)[0];
  }

  /** The turn of the newest row that has been recorded as sent to any log; 0 if there is none. */
  async findLastSentTurn(): Promise<number> {
    const [last] = await this.#db.select<{ turn: string }>(
      `result AS (SELECT turn::text FROM ${this.#tables.rows} sent WHERE turn IS NOT NULL AND seq IS NOT NULL
      ORDER BY sent.turn DESC LIMIT 1)`,
    );
    return Number(last?.turn ?? 0);
  }

  /** Takes the lease, and continues in another log. Returns false where `claim` returns null. */
  async changeLog(from: Progress, to: Progress): Promise<boolean> {
    const { logId, earlierLogs, unrelatedTurn, doneTurn } = to;
    const values = [logId, JSON.stringify(earlierLogs), unrelatedTurn, doneTurn];
    const updated = await this.#db.select(
      `result AS (UPDATE ${this.#tables.relay} SET ${TAKE_LEASE},
        log_id = $4, earlier_logs = $5::text::jsonb, unrelated_turn = $6::bigint, done_turn = $7::bigint
      WHERE ${IS_UNCHANGED} AND ${MAY_LEASE} RETURNING true AS updated)`,
      [...listProgress(from), this.#holder, ...values],
    );
    return updated.length > 0;
  }

  async releaseLease(): Promise<void> {
    const text = `result AS (
      UPDATE ${this.#tables.relay} SET holder = NULL, lease_until = 'epoch' WHERE holder = $1 RETURNING true AS updated
    )`;
    await this.#db.select(text, [this.#holder]);
  }
}

function listProgress({ logId, doneTurn }: Progress) {
  return [logId, doneTurn];
}

/** Compares numbers, because an interval overflows for a large `keepMs`. */
function isExpired(keepMs: string): string {
  return `extract(epoch FROM now() - sent_at) * 1000 >= ${keepMs}::float8`;
}

function parseRow({ id, key, body, turn, log, seq }: RowText): Row {
  const sent = log === null ? null : { logId: log, seq: Number(seq) };
  return { id, key, body, turn: Number(turn), sent };
}
