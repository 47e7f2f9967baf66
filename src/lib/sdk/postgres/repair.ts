/** Rebuilds the relay's row from the outbox, after a tool has emptied the tables or loaded a dump into them. */
import { FORMAT, quoteText, type Tables } from './table.ts';

const MIGRATION_LOCK_TIMEOUT_MS = 100;

/** A condition on the row `relay`: it does not match the outbox. Reads two rows of the outbox. */
export function isOutdated({ rows }: Tables): string {
  const hasSkippedRow = `(SELECT seq IS NULL FROM ${rows} settled
    WHERE turn <= relay.done_turn ORDER BY turn DESC LIMIT 1) IS TRUE`;
  return `(${isBehind(rows)} OR ${hasSkippedRow})`;
}

function isBehind(rows: string): string {
  return `relay.last_turn < greatest(relay.done_turn, (SELECT max(turn) FROM ${rows} claimed))`;
}

/**
 * Scans the outbox if the row is missing or outdated; otherwise it needs only the right to read. The progress
 * continues in the log of the newest sent row, so that a relay still notices a restore. Rows that were claimed but
 * not recorded wait again, and their keys drop any repeat.
 * @param lockTimeoutMs by default that of the session
 */
export function buildRepair(tables: Tables, lockTimeoutMs?: number): string {
  const { rows, relay } = tables;
  return `DO ${quoteText(`
BEGIN
  ${lockTimeoutMs === undefined ? '' : `SET LOCAL lock_timeout = ${lockTimeoutMs};`}
  IF (SELECT format <> ${FORMAT} FROM ${relay}) THEN RETURN; END IF;
  IF (SELECT NOT ${isOutdated(tables)} FROM ${relay} relay) THEN RETURN; END IF;
  IF NOT EXISTS (SELECT FROM ${relay}) THEN
    INSERT INTO ${relay} (format) VALUES (${FORMAT}) ON CONFLICT DO NOTHING;
  END IF;
  PERFORM FROM ${relay} FOR UPDATE;
  UPDATE ${relay} relay SET log_id = newest.log_id, earlier_logs = '{}', done_turn = newest.turn, last_turn = newest.turn,
    unrelated_turn = (SELECT coalesce(max(turn), 0) FROM ${rows} earlier WHERE earlier.log_id <> newest.log_id)
  FROM (
    SELECT (SELECT coalesce(max(turn), 0) FROM ${rows}) AS turn,
      (SELECT log_id FROM ${rows} WHERE turn IS NOT NULL AND seq IS NOT NULL ORDER BY turn DESC LIMIT 1)
  ) newest WHERE ${isBehind(rows)};
  UPDATE ${rows} SET waiting = true, turn = NULL WHERE seq IS NULL AND turn <= (SELECT done_turn FROM ${relay});
EXCEPTION WHEN serialization_failure THEN
  NULL; /* A concurrent repair has committed first. */
END
`)}`;
}

/**
 * The repair for `migrate`. If the row exists, a lock or a missing right must not delay or fail the application's
 * start, so the repair is then left to a relay. It may run in the caller's transaction, which stays usable.
 */
export function buildStartupRepair(tables: Tables): string {
  return `DO ${quoteText(`
DECLARE
  has_row boolean := EXISTS (SELECT FROM ${tables.relay});
  session_timeout text := current_setting('lock_timeout');
BEGIN
  IF has_row THEN SET LOCAL lock_timeout = ${MIGRATION_LOCK_TIMEOUT_MS}; END IF;
  ${buildRepair(tables)};
  PERFORM set_config('lock_timeout', session_timeout, true);
EXCEPTION WHEN lock_not_available OR insufficient_privilege OR read_only_sql_transaction THEN
  IF NOT has_row THEN RAISE; END IF;
END
`)}`;
}
