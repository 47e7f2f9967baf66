/**
 * The web process of the document service, which the test copies into `examples/sql/`. Each line of
 * its stdin is a JSON array of a function's name and arguments, and it prints the result.
 */
import { createInterface } from 'node:readline';
import { ReplicatedLogClient } from 'replicated-log';
import { openDocuments } from './src/documents.ts';

const log = new ReplicatedLogClient({ nodes: process.env.NODES.split(',') });
const documents = await openDocuments(log, {});
for await (const line of createInterface({ input: process.stdin })) {
  const [name, ...args] = JSON.parse(line);
  console.log(JSON.stringify((await documents[name](...args)) ?? null));
}
