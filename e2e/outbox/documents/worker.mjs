/**
 * A process of the document service, which the test copies into `examples/sql/`. It runs the jobs
 * until SIGTERM, and reports each conversion to the test, which decides when and how it ends.
 */
import { PermanentError, ReplicatedLogClient } from 'replicated-log';
import { db } from './src/database.ts';
import { openDocuments } from './src/documents.ts';

const { NODES, CONVERTER } = process.env;

async function call(path, signal) {
  return (await fetch(`${CONVERTER}/${path}/${process.pid}`, { signal })).text();
}

const log = new ReplicatedLogClient({ nodes: NODES.split(',') });
const documents = await openDocuments(log, {
  async convert(file, signal) {
    const text = await call(`convert/${file}`, signal).catch(() => {
      // Like many libraries, it does not forward the reason of the abort.
      throw new Error('the converter was interrupted');
    });
    if (text === 'crash') process.kill(process.pid, 'SIGKILL');
    if (text === 'reject') throw new PermanentError('not a PDF');
    return text;
  },
  rebuildIndex: (tenant, signal) => call(`index/${tenant}`, signal),
  logger: console,
});

const stop = new AbortController();
process.once('SIGTERM', () => stop.abort());
await documents.runJobs(stop.signal);
await db.close();
