/** `npm run documents`: takes an import and two uploads through a deploy, and prints their status. */
import { setTimeout as sleep } from 'node:timers/promises';
import { PermanentError, ReplicatedLogClient } from 'replicated-log';
import { startLog } from 'replicated-log/testing';
import { db } from './database.ts';
import { openDocuments } from './documents.ts';

const { NODES = '', API_TOKEN } = process.env;
const server = NODES ? null : await startLog();
const log =
  server?.client ??
  new ReplicatedLogClient({ nodes: NODES.split(','), token: API_TOKEN || undefined });

let scanMs = 30 * 60_000;
let indexed = 0;
const documents = await openDocuments(log, {
  async convert(file, signal) {
    if (file === 'broken.pdf') throw new PermanentError('not a PDF');
    if (file.startsWith('scan')) await sleep(scanMs, null, { signal });
    return `the text of ${file}`;
  },
  async rebuildIndex(tenant) {
    indexed = (await documents.countByStatus(tenant)).done ?? 0;
  },
  logger: { warn: console.warn, error: (...values) => console.error(values.join(' ')) },
});

/** Stands for a user who reloads the status page. The service itself never polls its rows. */
async function printStatusWhen(isReached: (counts: Record<string, number>) => boolean) {
  for (;;) {
    const counts = await documents.countByStatus('acme');
    const parts = Object.entries(counts).map(([status, count]) => `${count} ${status}`);
    if (isReached(counts)) return console.log(parts.join(', '));
    await sleep(50);
  }
}

const oldVersion = new AbortController();
const oldJobs = documents.runJobs(oldVersion.signal);

console.log('Acme imports 100 slow scans');
const scans = Array.from({ length: 100 }, (_, index) => `scan-${index}.pdf`);
await documents.startImport('acme', scans);
await printStatusWhen(({ running }) => running === 4);

console.log('It uploads two files, and cancels a scan');
await documents.upload('acme', 'offer.pdf');
await documents.upload('acme', 'broken.pdf');
await documents.cancel(100);
await printStatusWhen(({ done, failed }) => done === 1 && failed === 1);

console.log('A deploy interrupts the scans, and the new version finishes them');
oldVersion.abort();
await oldJobs;
scanMs = 0;
const newVersion = new AbortController();
const newJobs = documents.runJobs(newVersion.signal);
await printStatusWhen(() => indexed === 100);

newVersion.abort();
await newJobs;
await db.query(`DROP TABLE example_documents, example_batches,
  example_document_jobs.outbox, example_document_jobs.outbox_relay`);
await db.query('DROP SCHEMA example_document_jobs');
await db.close();
await server?.stop();
