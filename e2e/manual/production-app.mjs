/**
 * The `app.js` that the worker of docs/operate/production.md imports. With the argument `produce`,
 * it commits an invoice for each tenant that a line of its stdin lists, and finally prints all invoices.
 */
import { createInterface } from 'node:readline';
import pg from 'pg';
import { ReplicatedLogClient } from 'replicated-log';
import { EventLog, event } from 'replicated-log/events';
import { Outbox } from 'replicated-log/postgres';

const { DATABASE_URL, ENDPOINT, JOB_BYTES, REPLICATED_LOG_NODES } = process.env;

export const pool = new pg.Pool({ connectionString: DATABASE_URL });

export const logger = console;

export const definitions = {
  'invoice-sent': event(({ tenant }) => ['to:deliveries', `tenant:${tenant}`]),
  'hook-delivered': event(() => ['result']),
};

export const handlers = {
  'invoice-sent': async ({ event: { tenant, id }, emit, signal }) => {
    const url = `${ENDPOINT}/${tenant}/${id}/${process.pid}`;
    const { ok } = await fetch(url, { method: 'POST', signal });
    // Compresses the backoff, so that the attempts end long before the retention.
    if (!ok) throw Object.assign(new Error('the endpoint failed'), { retryMs: 1 });
    emit({ type: 'hook-delivered', tenant, id });
  },
};

async function produce() {
  const log = new ReplicatedLogClient({ nodes: REPLICATED_LOG_NODES.split(',') });
  const events = new EventLog(log, definitions);
  const outbox = new Outbox(pool, log, { table: 'jobs.outbox' });
  await outbox.migrate();
  const tx = await pool.connect();
  await tx.query('CREATE TABLE invoices (id serial, tenant text)');
  const text = 'x'.repeat(Number(JOB_BYTES));
  for await (const tenants of createInterface({ input: process.stdin })) {
    await tx.query('BEGIN');
    const insert = 'INSERT INTO invoices (tenant) SELECT unnest($1::text[]) RETURNING *';
    for (const invoice of (await tx.query(insert, [tenants.split(',')])).rows)
      await outbox.add(tx, await events.encode({ type: 'invoice-sent', ...invoice, text }));
    await tx.query('COMMIT');
  }
  console.log(JSON.stringify((await tx.query('SELECT * FROM invoices ORDER BY id')).rows));
  tx.release();
  await pool.end();
}

if (process.argv[2] === 'produce') await produce();
