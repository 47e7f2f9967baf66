/** `npm start`: takes two bookings through their jobs, and prints each mail. */
import { setTimeout as sleep } from 'node:timers/promises';
import { startLog } from 'replicated-log/testing';
import { DAY_MS, openBookings } from './bookings.ts';
import { db } from './database.ts';

// A node in memory is enough to try it. In production, create a client of your cluster.
const log = await startLog();
const sentKeys = new Set<string>();
const bookings = await openBookings(log.client, async ({ to, text, key }) => {
  if (!sentKeys.has(key)) console.log(`mail to ${to}: ${text}`);
  sentKeys.add(key);
});

async function waitForMails(count: number) {
  while (sentKeys.size < count) await sleep(10);
}

async function printReminders() {
  console.log(`scheduled reminders: ${(await bookings.outbox.status()).scheduled}`);
}

const stop = new AbortController();
const jobs = bookings.runJobs(stop.signal);

console.log('Ann and Bob book for next week');
const nextWeek = new Date(Date.now() + 7 * DAY_MS);
const ann = await bookings.book('ann@example.org', nextWeek);
const bob = await bookings.book('bob@example.org', nextWeek);
await waitForMails(2);
await printReminders();

console.log('Bob cancels');
await bookings.cancel(bob);
await printReminders();

console.log('Ann moves to tomorrow');
await bookings.move(ann, new Date(Date.now() + DAY_MS + 500));
await waitForMails(3);
await printReminders();

console.log('The report of last night was missed, so it runs now');
const reports = bookings.scheduleReports(stop.signal);
await waitForMails(4);

stop.abort();
await Promise.all([jobs, reports]);
await db.query('DROP TABLE example_bookings, example_jobs.outbox, example_jobs.outbox_relay');
await db.query('DROP SCHEMA example_jobs');
await db.close();
await log.stop();
