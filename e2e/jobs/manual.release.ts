/** Runs the excerpts of docs/build/jobs.md. `commands.release.ts` runs its program and its commands. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Cron } from 'croner';
import { z } from 'zod';
import { findExcerpt, runCode } from '../../harness/manual/excerpts.ts';
import { readSection } from '../../harness/manual/pages.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { consumerOf } from '../../harness/server/consumers/consumer-harness.ts';
import { startMaster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { type EventEntry, EventLog, event } from '../../src/events.ts';

const QUEUE = { tags: ['to:hooks'], orderBy: 'tenant:' };
const Invoice = z.object({ tenant: z.string(), invoice: z.string() });
const tagHook = (e: { tenant: string }) => ['to:hooks', `tenant:${e.tenant}`];
const definitions = { 'invoice-sent': event(Invoice, tagHook) };
const sent = (tenant: string, invoice = 'i1') =>
  ({ type: 'invoice-sent', tenant, invoice }) as const;

/** Runs the excerpt under a heading with these variables, and returns the expression `result`. */
function runExcerpt(heading: string, scope: object, result = '') {
  return runCode(findExcerpt('docs/build/jobs.md', heading), scope, result);
}

async function setUp(t: TestContext) {
  const log = clientOf([await startMaster(t, [])], { signal: t.signal });
  const stop = new AbortController();
  return { log, events: new EventLog(log, definitions), stop, signal: stop.signal };
}

describe('docs/build/jobs.md', { concurrency: true }, () => {
  it("runs a new type that an old worker has postponed, in its tenant's order", async (t) => {
    const { log, events, stop, signal } = await setUp(t);
    const posted: string[] = [];
    const post = (e: z.infer<typeof Invoice>) => posted.push(`${e.tenant} ${e.invoice}`);
    const newer = new EventLog(log, { 'invoice-paid': event(Invoice, tagHook) });
    await newer.append({ type: 'invoice-paid', tenant: 'acme', invoice: 'paid' });
    await events.append([sent('acme'), sent('other')]);

    const stopOld = new AbortController();
    const options = { ...QUEUE, maxAttempts: 1, signal: stopOld.signal, onWarning: () => {} };
    const old = events.work('hooks', options, { 'invoice-sent': ({ event }) => post(event) });
    await waitFor('the other tenant', () => posted.length > 0);
    stopOld.abort();
    await old;
    await log.retryMessages('hooks', [1]);

    const scope = { EventLog, event, log, definitions, Invoice, post, signal };
    const running = runExcerpt('Deploy a new job type', scope);
    await waitFor('all jobs', () => posted.length === 3);
    stop.abort();
    await running;
    assert.deepEqual(posted, ['other i1', 'acme paid', 'acme i1']);
  });

  it('retries for about a day with the maxAttempts that it names', () => {
    const section = readSection('docs/build/jobs.md', 'Results and failures');
    const maxAttempts = Number(/`maxAttempts: (\d+)`/.exec(section)?.[1] ?? 1);
    const harness = consumerOf(1, { maxAttempts, retryMs: 1000 });
    while (harness.counts().dead === 0) {
      if (harness.pull().length > 0) harness.nack(1);
      else harness.tick(harness.now + 10_000);
    }
    assert.equal(Math.round(harness.now / 3_600_000), 24);
  });

  it('bills only the newest missed night, once for two copies', async (t) => {
    const { log, stop, signal } = await setUp(t);
    await log.append('{}', { tags: ['schedule:billing', 'at:2020-01-01T01:00:00.000Z'] });
    const billed: string[] = [];
    const bill = (at: string) => billed.push(at);
    const scope = { EventLog, event, log, z, Cron, bill, signal };
    const copies = [runExcerpt('Schedules', scope), runExcerpt('Schedules', scope)];
    await waitFor('a tick', () => billed.length > 0);
    stop.abort();
    await Promise.all(copies);
    const { messages } = await log.read({ tags: ['billing-due'] });
    assert.equal(new Set(messages).size, messages.length);
    const at = new Date(billed[0] as string);
    // The change to summer time skips 03:00.
    assert.match(at.toLocaleTimeString('en-GB', { timeZone: 'Europe/Kyiv' }), /^0[34]:00:00$/);
    assert(Date.now() - at.getTime() < 2 * 86_400_000, billed[0]);
  });

  it("spaces a tenant's jobs by a second, and runs another tenant's meanwhile", async (t) => {
    const { log, events, stop, signal } = await setUp(t);
    await events.append([sent('acme'), sent('acme'), sent('other')]);
    const tenants: string[] = [];
    const handlers = {
      'invoice-sent': ({ event }: EventEntry<{ tenant: string }>) => tenants.push(event.tenant),
    };
    const startedAt = performance.now();
    const running = runExcerpt('Rate limits', { events, handlers, signal });
    await waitFor('all jobs', () => tenants.length === 3);
    assert(performance.now() - startedAt >= 950);
    stop.abort();
    await running;
    assert.deepEqual(tenants.toSorted(), ['acme', 'acme', 'other']);
    assert.equal((await log.consumer('hooks')).maxPerMinute, 600);
  });

  it('names the failing tenant, whose jobs cause no ready lag', async (t) => {
    const { log, events, stop, signal } = await setUp(t);
    await events.append([sent('acme'), sent('acme')]);
    let hasFailed = false;
    const onError = () => {
      hasFailed = true;
    };
    const options = { ...QUEUE, retryMs: 3_600_000, signal, onError };
    const running = events.work('hooks', options, {
      'invoice-sent': () => Promise.reject(new Error('503')),
    });
    await waitFor('the failure', () => hasFailed);
    stop.abort();
    await running;
    const lines: string[] = [];
    const console = { log: (...values: unknown[]) => lines.push(values.join(' ')) };
    const result = '[readyLagMs, typeof lastPullAgoMs, inFlight, retrying, dead]';
    const figures = await runExcerpt('Who is failing?', { log, console }, result);
    assert.deepEqual(figures, [0, 'number', 0, 1, 0]);
    assert.match(lines.join('\n'), /^tenant:acme 1 503[^\n]*$/);
  });

  it('pages a history whose events share one time, newest first', async (t) => {
    const { events } = await setUp(t);
    const invoices = Array.from({ length: 50 }, (_, index) => `i${index}`);
    await events.append(invoices.flatMap((id) => [sent('acme', id), sent('other', id)]));
    const readHistory = await runExcerpt('Show a history, newest first', { events }, 'readHistory');
    const pages: EventEntry<{ invoice: string }>[][] = [await readHistory('acme')];
    while (pages.length < 4) pages.push(await readHistory('acme', pages.at(-1)?.at(-1)?.seq));
    assert.deepEqual(
      pages.map((page) => page.length),
      [20, 20, 10, 0],
    );
    assert.deepEqual(
      pages.flat().map(({ event }) => event.invoice),
      invoices.toReversed(),
    );
  });
});
