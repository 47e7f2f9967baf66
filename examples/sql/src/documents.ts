/** A document service: slow conversions for many tenants, with the status of each file in SQL. */
import { randomUUID } from 'node:crypto';
import type { ReplicatedLogClient } from 'replicated-log';
import { EventLog, event } from 'replicated-log/events';
import { Outbox } from 'replicated-log/postgres';
import { db, type Transaction } from './database.ts';

/** A tenant has this many order keys for imports, and as many for uploads. */
const LANES = 4;
const BATCH_SIZE = 20;
/** The search index is rebuilt once a tenant's documents have not changed for this long. */
const DEBOUNCE_MS = 2000;
const MINUTE_MS = 60_000;

type Conversion = { id: number; tenant: string; lane: string };
type Batch = { id: string; tenant: string; lane: string };

interface Services {
  /** Returns the text of a file. It must stop when `signal` aborts. */
  convert(file: string, signal: AbortSignal): Promise<string>;
  rebuildIndex(tenant: string, signal: AbortSignal): Promise<void>;
  logger: Pick<Console, 'error' | 'warn'>;
}

export async function openDocuments(log: ReplicatedLogClient, services: Services) {
  // In production, use your migrations: these statements can fail if two copies start at once.
  // A status goes from waiting (for its batch) to queued, running, and done, failed or cancelled.
  await db.query(`CREATE TABLE IF NOT EXISTS example_documents (id serial PRIMARY KEY,
    tenant text NOT NULL, file text NOT NULL, status text NOT NULL, result text)`);
  await db.query(`CREATE INDEX IF NOT EXISTS example_documents_by_status
    ON example_documents (tenant, status, id)`);
  await db.query('CREATE TABLE IF NOT EXISTS example_batches (id uuid PRIMARY KEY)');

  const tagJob = (tenant: string, lane: string) => ['to:documents', `lane:${tenant}:${lane}`];
  const events = new EventLog(log, {
    'conversion-due': event<Conversion>((e) => tagJob(e.tenant, e.lane)),
    'batch-due': event<Batch>((e) => tagJob(e.tenant, e.lane)),
    'index-due': event<{ tenant: string }>((e) => tagJob(e.tenant, 'index')),
  });
  const outbox = new Outbox(db, log, { table: 'example_document_jobs.outbox' });
  await outbox.migrate();

  async function upload(tenant: string, file: string) {
    await db.transaction(async (tx) => {
      const { rows } = await tx.query<{ id: number }>(
        `INSERT INTO example_documents (tenant, file, status)
          VALUES ($1, $2, 'queued') RETURNING id`,
        [tenant, file],
      );
      for (const { id } of rows) {
        const lane = `upload-${id % LANES}`;
        await outbox.add(tx, await events.encode({ type: 'conversion-due', id, tenant, lane }));
      }
    });
  }

  async function startImport(tenant: string, files: string[]) {
    await db.transaction(async (tx) => {
      await tx.query(
        `INSERT INTO example_documents (tenant, file, status)
          SELECT $1, unnest($2::text[]), 'waiting'`,
        [tenant, files],
      );
      for (let index = 0; index < LANES; index++) await addBatch(tx, tenant, `import-${index}`);
    });
  }

  async function addBatch(tx: Transaction, tenant: string, lane: string) {
    const id = randomUUID();
    await outbox.add(tx, await events.encode({ type: 'batch-due', id, tenant, lane }));
  }

  async function runBatch({ id, tenant, lane }: Batch) {
    await db.transaction(async (tx) => {
      const inserted = await tx.query(
        'INSERT INTO example_batches VALUES ($1) ON CONFLICT DO NOTHING RETURNING id',
        [id],
      );
      if (inserted.rows.length === 0) return; // An earlier attempt has committed.
      const { rows } = await tx.query<{ id: number }>(
        `UPDATE example_documents SET status = 'queued' WHERE id = ANY (ARRAY(
          SELECT id FROM example_documents WHERE tenant = $1 AND status = 'waiting'
          ORDER BY id LIMIT $2 FOR UPDATE)) RETURNING id`,
        [tenant, BATCH_SIZE],
      );
      for (const { id } of rows)
        await outbox.add(tx, await events.encode({ type: 'conversion-due', id, tenant, lane }));
      // It has the order key of these conversions, so it runs after them.
      if (rows.length > 0) await addBatch(tx, tenant, lane);
    });
  }

  /** Returns the row, or undefined if it is already done, failed or cancelled. */
  async function setStatus(tx: Transaction, id: number, status: string, result?: string) {
    const { rows } = await tx.query<{ file: string }>(
      `UPDATE example_documents SET status = $2, result = $3
        WHERE id = $1 AND status IN ('waiting', 'queued', 'running') RETURNING file`,
      [id, status, result],
    );
    return rows[0];
  }

  async function runConversion({ id, tenant }: Conversion, signal: AbortSignal) {
    const row = await setStatus(db, id, 'running');
    if (!row) return;
    const text = await services.convert(row.file, signal);
    await db.transaction(async (tx) => {
      if (!(await setStatus(tx, id, 'done', text))) return;
      const job = await events.encode({ type: 'index-due', tenant });
      const runAt = new Date(Date.now() + DEBOUNCE_MS);
      await outbox.add(tx, job, { name: `index:${tenant}`, runAt });
    });
  }

  /** Returns false if it is too late. A running conversion continues, and its text is dropped. */
  async function cancel(id: number) {
    return (await setStatus(db, id, 'cancelled')) !== undefined;
  }

  async function countByStatus(tenant: string) {
    const { rows } = await db.query<{ status: string; count: number }>(
      'SELECT status, count(*)::int FROM example_documents WHERE tenant = $1 GROUP BY 1 ORDER BY 1',
      [tenant],
    );
    return Object.fromEntries(rows.map(({ status, count }) => [status, count]));
  }

  /** Runs the worker and the relay. Abort `stop` on SIGTERM, and await the call. */
  async function runJobs(stop: AbortSignal) {
    const { logger } = services;

    async function yieldOnStop(signal: AbortSignal, run: (signal: AbortSignal) => Promise<void>) {
      try {
        await run(AbortSignal.any([signal, stop]));
      } catch (error) {
        throw stop.aborted ? stop.reason : error;
      }
    }

    const worker = events.work(
      'documents',
      {
        tags: ['to:documents'],
        orderBy: 'lane:',
        concurrency: 8,
        handlerTimeoutMs: 45 * MINUTE_MS,
        maxAttempts: 4,
        retryMs: MINUTE_MS, // The attempts outlast a restart of Postgres.
        signal: stop,
        onFinalFailure: async ({ event, error, seq }) => {
          logger.error(`job ${seq} has failed for good:`, error); // onError sees no crash.
          // The rest of an import depends on its batch, so keep that as a dead letter.
          if (event.type === 'batch-due') throw error;
          if (event.type === 'conversion-due') await setStatus(db, event.id, 'failed', `${error}`);
        },
        onError: (error, { seq }) => logger.error(`job ${seq} failed:`, error),
        onSkipped: (count) => logger.error(`retention dropped ${count} jobs`),
        onStopped: (reason) => logger.error(reason),
        onExpired: (count) => logger.warn(`${count} jobs may run twice`),
        onWarning: (text) => logger.warn(text),
      },
      {
        'conversion-due': ({ event, signal }) =>
          yieldOnStop(signal, (signal) => runConversion(event, signal)),
        'index-due': ({ event, signal }) =>
          yieldOnStop(signal, (signal) => services.rebuildIndex(event.tenant, signal)),
        'batch-due': ({ event }) => runBatch(event),
      },
    );
    const onError = (error: unknown) => logger.error('the relay failed:', error);
    await Promise.all([worker, outbox.relay({ signal: stop, onError })]);
  }

  return { upload, startImport, cancel, countByStatus, runJobs };
}
