/** Runs the advice of docs/build/events.md that is no complete program. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import * as openTelemetry from '@opentelemetry/api';
import { suppressTracing } from '@opentelemetry/core';
import { z } from 'zod';
import { textOf } from '../../../../harness/manual/pages.ts';
import { recordSpans } from '../../../../harness/sdk/events/spans.ts';
import { listEvents, PAID, setUp } from '../../../../harness/sdk/events/support.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import { EventLog, type EventLogOptions, event } from '../../../../src/events.ts';

/** Runs the page's worker for two events, and returns the names of the spans before it is stopped. */
async function traceWorker(
  t: TestContext,
  logOptions: EventLogOptions,
  suppress = suppressTracing,
) {
  const { log, events } = await setUp(t, logOptions);
  await events.append([PAID, PAID]);
  const listSpans = recordSpans(t);
  const record = (name: string) => openTelemetry.trace.getTracer('test').startSpan(name).end();
  const { fetch } = globalThis;
  t.mock.method(globalThis, 'fetch', (...request: Parameters<typeof fetch>) => {
    if (String(request[0]).includes('/consumers/tickets')) record('fetch');
    return fetch(...request);
  });
  const stop = new AbortController();
  const scope = {
    context: openTelemetry.context,
    suppressTracing: suppress,
    events,
    options: { types: ['paid'], signal: stop.signal },
    handlers: { paid: () => record('query') },
  };
  const [, call] =
    /^await (context\.with\(suppress.*)$/m.exec(textOf('docs/build/events.md')) ?? [];
  const worker = new Function(...Object.keys(scope), `return ${call}`)(...Object.values(scope));
  await waitFor('both acks', async () => {
    const [tickets] = await log.consumers();
    return tickets?.backlog === 0 && tickets.inFlight === 0;
  });
  const names = listSpans().map(({ name }) => name);
  stop.abort();
  await worker;
  return names.sort();
}

it("an instrumented fetch records a worker's polls", async (t) => {
  assert((await traceWorker(t, { openTelemetry }, (context) => context)).includes('fetch'));
});

it('suppressTracing omits the polls, and keeps the spans of a traced handler', async (t) => {
  assert.deepEqual(await traceWorker(t, { openTelemetry }), [
    'process paid',
    'process paid',
    'query',
    'query',
  ]);
});

it('any other handler inherits the suppression', async (t) => {
  assert.deepEqual(await traceWorker(t, {}), []);
});

it('a new field of a strict schema is invalid for an older reader, but not the reverse', async (t) => {
  const { log } = await setUp(t);
  const schema = z.strictObject({ order: z.string() });
  const older = new EventLog(log, { paid: event(schema) });
  const newer = new EventLog(log, { paid: event(schema.extend({ note: z.string().optional() })) });
  await older.append(PAID);
  await newer.append({ ...PAID, note: 'new' });
  assert.equal((await listEvents(newer.readAll())).length, 2);
  await assert.rejects(listEvents(older.readAll()), { name: 'InvalidEventError', seq: 2 });
});
