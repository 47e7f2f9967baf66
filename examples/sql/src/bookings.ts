/** The application: bookings in SQL, with a confirmation, a reminder and a nightly report. */
import { randomUUID } from 'node:crypto';
import { Cron } from 'croner';
import type { ReplicatedLogClient } from 'replicated-log';
import { EventLog, event } from 'replicated-log/events';
import { Outbox } from 'replicated-log/postgres';
import { db, type Transaction } from './database.ts';

export const DAY_MS = 24 * 60 * 60 * 1000;

type Booking = { id: string; email: string; starts_at: Date };

/** A mail provider sends only the first mail with a given `key`. */
type SendMail = (mail: { to: string; text: string; key: string }) => Promise<void>;

export async function openBookings(log: ReplicatedLogClient, sendMail: SendMail) {
  // In production, use your migrations: this statement can fail if two copies start at once.
  await db.query(`CREATE TABLE IF NOT EXISTS example_bookings
    (id uuid PRIMARY KEY, email text NOT NULL, starts_at timestamptz NOT NULL)`);

  const events = new EventLog(log, {
    booked: event<{ id: string }>(() => ['to:mails']),
    'reminder-due': event<{ id: string }>(() => ['to:mails']),
    'report-due': event<{ at: string }>(() => ['to:mails']),
  });
  // A schema of its own keeps the outbox away from tools that drop the tables they do not know.
  const outbox = new Outbox(db, log, { table: 'example_jobs.outbox' });
  await outbox.migrate();

  async function book(email: string, startsAt: Date) {
    const id = randomUUID();
    await db.transaction(async (tx) => {
      await tx.query('INSERT INTO example_bookings VALUES ($1, $2, $3)', [id, email, startsAt]);
      await outbox.add(tx, await events.encode({ type: 'booked', id }));
      await setReminder(tx, id, startsAt);
    });
    return id;
  }

  async function setReminder(tx: Transaction, id: string, startsAt: Date) {
    const reminder = await events.encode({ type: 'reminder-due', id });
    const runAt = new Date(startsAt.getTime() - DAY_MS);
    await outbox.add(tx, reminder, { name: `remind:${id}`, runAt });
  }

  async function move(id: string, startsAt: Date) {
    await db.transaction(async (tx) => {
      await tx.query('UPDATE example_bookings SET starts_at = $2 WHERE id = $1', [id, startsAt]);
      await setReminder(tx, id, startsAt);
    });
  }

  async function cancel(id: string) {
    await db.transaction(async (tx) => {
      await tx.query('DELETE FROM example_bookings WHERE id = $1', [id]);
      await outbox.cancel(tx, `remind:${id}`);
    });
  }

  async function confirm(id: string) {
    const { rows } = await db.query<Booking>('SELECT * FROM example_bookings WHERE id = $1', [id]);
    for (const { email } of rows)
      await sendMail({ to: email, text: 'Your booking is confirmed', key: `confirm:${id}` });
  }

  async function remind(id: string) {
    // The booking may have been moved or cancelled since the relay sent its reminder.
    const { rows } = await db.query<Booking>(
      "SELECT * FROM example_bookings WHERE id = $1 AND starts_at <= now() + interval '24 hours'",
      [id],
    );
    for (const { email, starts_at } of rows) {
      const key = `remind:${id}:${starts_at.toISOString()}`;
      await sendMail({ to: email, text: 'Your booking starts soon', key });
    }
  }

  async function report(at: string) {
    const { rows } = await db.query<{ count: string }>(
      'SELECT count(*)::text FROM example_bookings',
    );
    const text = `Bookings: ${rows[0]?.count}`;
    await sendMail({ to: 'owner@example.org', text, key: `report:${at}` });
  }

  async function runJobs(signal: AbortSignal) {
    const queue = { tags: ['to:mails'], maxAttempts: 36, signal };
    const worker = events.work('mails', queue, {
      booked: ({ event }) => confirm(event.id),
      'reminder-due': ({ event }) => remind(event.id),
      'report-due': ({ event }) => report(event.at),
    });
    return Promise.all([worker, outbox.relay({ signal })]);
  }

  function scheduleReports(signal: AbortSignal) {
    const cron = new Cron('0 3 * * *', { timezone: 'Europe/Kyiv' });
    const next = (after: Date) => cron.nextRun(after);
    const since = new Date('2026-01-01T12:00Z'); // When this schedule was first deployed.
    return events.schedule('report', { next, since, signal }, (at) => ({
      type: 'report-due',
      at: at.toISOString(),
    }));
  }

  return { outbox, book, move, cancel, runJobs, scheduleReports };
}
