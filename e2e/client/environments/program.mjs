/**
 * A user's program: appends through the client in a given environment, prints the receipts as JSON, and must then exit by
 * itself.
 *
 *     node program.mjs '{"client":"/path/client.cjs","url":"http://127.0.0.1:8080","timers":"jest"}'
 *
 * `Setup` in `../environments.release.ts` describes the argument.
 */
import { createRequire } from 'node:module';
import { limitConnections } from '../../../harness/support/http/limit-connections.mjs';
import { mockFetch } from './fetch-mock.mjs';
import { JestSandbox } from './jest-sandbox.mjs';

const APPENDS = 30;

const setup = JSON.parse(process.argv[2]);
const sandbox = setup.timers === 'jest' ? new JestSandbox() : null;
const timers = sandbox ?? (setup.timers ? await nodeTestTimers(setup.timers) : null);

async function nodeTestTimers(apis) {
  const { mock } = await import('node:test');
  return {
    useFakeTimers: () => mock.timers.enable({ apis }),
    useRealTimers: () => mock.timers.reset(),
  };
}

if (setup.connections) await limitConnections(setup.connections);
if (setup.fakesTimersBeforeImport) timers.useFakeTimers();
const { ReplicatedLogClient } =
  sandbox?.require(setup.client) ?? createRequire(import.meta.url)(setup.client);
const requests = [];
if (setup.mock) (sandbox?.global ?? globalThis).fetch = mockFetch(setup.mock, requests);

const receipts = [];
const retries = [];

function newClient() {
  const onRetry = ({ error }) => retries.push(error.message);
  return new ReplicatedLogClient({ nodes: [setup.url], token: setup.token, onRetry });
}

async function append(client, message) {
  const receipt = await client.append(message, { w: 1 });
  receipts.push({ message, ...receipt });
}

const messagesOf = (step) => Array.from({ length: APPENDS }, (_, index) => `${step} ${index}`);

async function appendSequentially(client, step) {
  for (const message of messagesOf(step)) {
    process.stderr.write(`appending '${message}'\n`);
    await append(client, message);
  }
}

async function appendConcurrently(client, step) {
  process.stderr.write(`appending '${step}'\n`);
  await Promise.all(messagesOf(step).map((message) => append(client, message)));
}

async function consumeOne(client) {
  process.stderr.write('consuming\n');
  const stop = new AbortController();
  await client.consume('one', { signal: stop.signal }, () => stop.abort());
}

// Each workload starts with a new client, so that neither profits from a fallback that the other has triggered.
const [first, second] = [newClient(), newClient()];
await append(first, 'before');
if (!setup.fakesTimersBeforeImport) timers?.useFakeTimers();
await appendSequentially(first, 'sequential');
await appendConcurrently(second, 'concurrent');
await appendConcurrently(second, 'concurrent again');
await appendConcurrently(first, 'concurrent after sequential');
// A read must not wait for a connection that appends still occupy.
if (!setup.mock) await first.get(1);
if (timers && !setup.mock) await consumeOne(first);
timers?.useRealTimers();
await append(first, 'after');
await append(second, 'last');
process.stdout.write(JSON.stringify({ receipts, retries, requests }));
process.stderr.write('waiting for the process to exit\n');
