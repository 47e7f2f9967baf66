/**
 * The record of what the applications have done. Each call of the outbox is recorded in its own
 * transaction, so the record is right even if the application never learns the outcome of its commit.
 */

/** Few names, so that calls often meet a row that a relay is sending. */
export const NAMES = ['a', 'b', 'c', 'd', 'e', 'f'];

/** The delay of rows that never become due in a history. */
export const NEVER_MS = 24 * 3_600_000;

/** The `application_name` of a connection while it runs a transaction of the application. */
export const WRITER = 'writer';

/** A committed call of `add` or `cancel`. Times are in ms, by the database's clock. */
export interface Call {
  /** The messages of an `add`, each unique in the history. Empty for a `cancel`. */
  readonly messages: readonly string[];
  readonly name: string | null;
  /** The calls with one name are serialized, and this is their order. */
  readonly version: number | null;
  /** The result of a `cancel`. */
  readonly isCancelled: boolean | null;
  /** A time before the call. */
  readonly calledAt: number;
  readonly runAt: number | null;
  /** The id of its transaction. */
  readonly xid: number;
  /** A snapshot from before the call, as `xmin:xmax:running,...`. */
  readonly snapshot: string;
}

export const CREATE_RECORD = `
  CREATE TABLE calls (call jsonb NOT NULL);
  CREATE TABLE names AS SELECT unnest('{${NAMES}}'::text[]) AS name, 0 AS version`;

export const NOW_MS = 'floor(extract(epoch FROM clock_timestamp()) * 1000)::float8';
