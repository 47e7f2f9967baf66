/** The outbox, on a real Postgres. It reports success when the row is no longer due, because no relay sends it again. */
import type { TestContext } from 'node:test';
import pg from 'pg';
import {
  type Postgres,
  skipWithoutPostgres,
  startPostgres,
} from '../../../harness/support/postgres.ts';
import { DEADLINE_MS, waitFor } from '../../../harness/support/wait.ts';
import type { ReplicatedLogClient } from '../../../src/client.ts';
import { Outbox } from '../../../src/postgres.ts';
import { type Cell, interruptBy, keepWaiting, limitBy, type Report, type Row } from '../table.ts';
import { connect } from './support.ts';

/** The relay's fixed limit for the appends of a batch. */
const BATCH_TIMEOUT_MS = 10_000;

/** The cells of a test share a server. */
const servers = new WeakMap<TestContext, Promise<Postgres>>();

export const OUTBOX_ROW: Row = {
  name: 'outbox',
  columns: [
    ...interruptBy('signal', 'client signal', 'pool.end'),
    ...keepWaiting(limitBy('batch timeout', [BATCH_TIMEOUT_MS])),
  ],
  skip: skipWithoutPostgres,
  run: relayRow,
};

async function relayRow(cell: Cell): Promise<Report> {
  const log = await connectWithEarlyRead(cell);
  const pool = await openPool(cell.t);
  const outbox = new Outbox(pool, log, { table: cell.id });
  await outbox.migrate();
  await outbox.add(pool, { message: cell.text });
  const hasLeft = async () => (await outbox.status()).due === 0;
  await cell.waitForTurn();

  const relayPool = await openPool(cell.t);
  cell.signal('pool.end').addEventListener('abort', () => endPool(relayPool));
  const stop = new AbortController();
  cell.signal('signal').addEventListener('abort', () => stop.abort());
  const relay = new Outbox(relayPool, log, { table: cell.id });
  const ended = relay.relay({ signal: stop.signal, onError: () => {} });
  if (cell.column.name !== 'signal') {
    await cell.waitForFailover();
    if (cell.column.kind !== 'interruption') await waitFor('the row to be sent', hasLeft);
    stop.abort();
  }
  await ended;
  return (await hasLeft()) ? 'success' : 'pending';
}

/**
 * A relay appends only after a linearizable read, which a partitioned master cannot serve. Until that append, this client
 * returns an earlier response, as if the partition had begun between the two requests.
 */
async function connectWithEarlyRead(cell: Cell): Promise<ReplicatedLogClient> {
  const log = connect(cell);
  const read = log.read.bind(log);
  const page = await read({ last: 0, readConcern: 'linearizable', waitMs: DEADLINE_MS });
  log.read = async (options) => (cell.isStored ? read(options) : page);
  return log;
}

async function openPool(t: TestContext): Promise<pg.Pool> {
  const server = servers.get(t) ?? startPostgres(t);
  servers.set(t, server);
  const pool = new pg.Pool({ connectionString: (await server).url }).on('error', () => {});
  t.after(() => endPool(pool));
  return pool;
}

async function endPool(pool: pg.Pool): Promise<void> {
  if (!pool.ending) await pool.end();
}
