/** Runs the Python handler of docs/build/events.md between a producer and a worker in TypeScript, with the real OpenTelemetry SDKs. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, it, type TestContext } from 'node:test';
import * as openTelemetry from '@opentelemetry/api';
import { examplesOf } from '../../harness/manual/examples.ts';
import { readSection } from '../../harness/manual/pages.ts';
import { PACKAGES, PYTHON } from '../../harness/python/support.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { recordSpans } from '../../harness/sdk/events/spans.ts';
import { drain } from '../../harness/sdk/events/support.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { EventLog, event } from '../../src/events.ts';

const APP_PYTHON = process.env.APP_PYTHON ?? PYTHON;
const skip =
  spawnSync(APP_PYTHON, ['-c', 'import opentelemetry.sdk']).status !== 0 &&
  'APP_PYTHON names no interpreter with opentelemetry-sdk';

const [HANDLER] = examplesOf(readSection('docs/build/events.md', 'A trace through Python'));
/** Handles one job, and prints its span. */
const WORKER = `${HANDLER?.text}
import sys, threading
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import ConsoleSpanExporter, SimpleSpanProcessor
from replicated_log import Log
provider, stop = TracerProvider(), threading.Event()
provider.add_span_processor(SimpleSpanProcessor(ConsoleSpanExporter()))
trace.set_tracer_provider(provider)
def handle(delivery):
    stop.set()
    return send_ticket(delivery)
Log(sys.argv[1]).consume("tickets", handle, tags=["seat-booked"], stop=stop)`;

async function bookSeat(t: TestContext) {
  const node = await startRecovered(t, []);
  const log = clientOf([node], { signal: t.signal });
  const seatEvent = event<{ seat: string }>();
  const definitions = { 'seat-booked': seatEvent, 'ticket-sent': seatEvent };
  const events = new EventLog(log, definitions, { openTelemetry });
  const listSpans = recordSpans(t);
  await events.append({ type: 'seat-booked', seat: 'a1' });
  const runWorker = async () => {
    const run = new CommandRun(t, [APP_PYTHON, '-c', WORKER, node.url], { PYTHONPATH: PACKAGES });
    return JSON.parse(await run.succeeded());
  };
  return { log, events, listSpans, runWorker };
}

describe("the manual's traced Python handler", { skip }, () => {
  it("continues its event's trace, and is the parent of its result's worker", async (t) => {
    const { log, events, listSpans, runWorker } = await bookSeat(t);
    const { context, parent_id } = await runWorker();
    await drain(log, (signal) =>
      events.work('jobs', { types: ['ticket-sent'], signal }, { 'ticket-sent': () => {} }),
    );
    const [producer, consumer] = listSpans();
    assert(producer && consumer);
    const { traceId, spanId } = producer.spanContext();
    assert.deepEqual([context.trace_id, parent_id], [`0x${traceId}`, `0x${spanId}`]);
    assert.equal(consumer.spanContext().traceId, traceId);
    assert.equal(`0x${consumer.parentSpanContext?.spanId}`, context.span_id);
  });

  it('appends one result for a repeated job, although its span differs', async (t) => {
    const { log, runWorker } = await bookSeat(t);
    await runWorker();
    await log.replayConsumer('tickets', { from: 1 });
    await runWorker();
    const { messages } = await log.read({ tags: ['ticket-sent'] });
    const { backlog, dead } = await log.consumer('tickets');
    assert.deepEqual([messages.length, backlog, dead], [1, 0, 0]);
  });
});
