/** The application of rolling-deploys.release.ts. Its version 2 adds a job type. It prints a line at each start of a handler. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ReplicatedLogClient } from 'replicated-log';
import { EventLog, event } from 'replicated-log/events';

const { VERSION, NODES, TOKEN, RATES, SINCE } = process.env;
const log = new ReplicatedLogClient({ nodes: NODES.split(','), token: TOKEN });
const hook = event((e) => ['to:hooks', `tenant:${e.tenant}`]);
const events = new EventLog(log, {
  'invoice-sent': hook,
  ...(VERSION === '2' && { 'invoice-paid': hook }),
  'hook-delivered': event(),
  'billing-due': event(() => ['to:billing']),
  billed: event(),
});

async function deliver({ event: { tenant, invoice }, signal, emit }) {
  // All processes of a machine share this clock.
  console.log(JSON.stringify({ tenant, startedMs: Number(process.hrtime.bigint()) / 1e6 }));
  await sleep(20, null, { signal });
  emit({ type: 'hook-delivered', tenant, invoice });
}

const stop = new AbortController();
const { signal } = stop;
process.once('SIGTERM', () => stop.abort());
console.error('started');
const options = { signal, ackTimeoutMs: 5000 };
await Promise.all([
  events.work(
    'hooks',
    { ...options, ...JSON.parse(RATES), tags: ['to:hooks'], orderBy: 'tenant:', concurrency: 4 },
    { 'invoice-sent': deliver, ...(VERSION === '2' && { 'invoice-paid': deliver }) },
  ),
  events.work(
    'billing',
    { ...options, tags: ['to:billing'], orderBy: 'schedule:' },
    { 'billing-due': ({ event, emit }) => emit({ type: 'billed', at: event.at }) },
  ),
  events.schedule(
    'billing',
    { everyMs: 1000, since: new Date(SINCE), missed: 'all', signal },
    (at) => ({
      type: 'billing-due',
      at: at.getTime(),
    }),
  ),
]);
