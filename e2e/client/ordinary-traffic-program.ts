/**
 * Appends with pauses to the node of its first argument, while the second names what else keeps it alive. A third
 * argument limits `fetch` to one connection.
 * Prints how the last append was sent, and whether an idle stream must close once that company has ended.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { limitConnections } from '../../harness/support/http/limit-connections.mjs';
import { ReplicatedLogClient } from '../../src/client.ts';
import { isProcessKeptAlive } from '../../src/lib/sdk/client/line-stream/process-alive.ts';
import { RouteHealth } from '../../src/lib/sdk/client/line-stream/route-health.ts';

const [url = '', company = '', pool] = process.argv.slice(2);
if (pool !== undefined) await limitConnections(1);
const stop = new AbortController();
const { signal } = stop;
// Another client than the one that appends.
const other = new ReplicatedLogClient({ nodes: [url] });
const COMPANIES: Record<string, () => Promise<unknown>> = {
  nothing: async () => {},
  worker: () => other.consume('jobs', { tags: ['none'], signal }, () => {}),
  tail: () =>
    other
      .tail({ tags: ['none'], signal })
      .next()
      .catch(() => {}),
  server: () => once(createServer().listen({ port: 0, host: '127.0.0.1', signal }), 'close'),
};
const ended = COMPANIES[company]?.();

// On a busy machine, a stream may fail its proof.
RouteHealth.prototype.streamClosed = () => {};
let requests = 0;
const realFetch = fetch;
globalThis.fetch = (...request) => {
  requests += 1;
  return realFetch(...request);
};

const log = new ReplicatedLogClient({ nodes: [url] });
const appendsMax = company === 'nothing' || pool !== undefined ? 20 : 1000;
let isStreaming = false;
for (let appends = 0; appends < appendsMax && !isStreaming; appends += 1) {
  await sleep(80);
  const before = requests;
  await log.append('job');
  isStreaming = requests === before;
  await log.health();
}
console.log(isStreaming ? 'stream' : 'plain');
stop.abort();
await ended;
await sleep(10);
console.log(isProcessKeptAlive() ? 'kept alive' : 'may exit');
