/** The definitions and the setup that the tests of typed events share. */
import type { TestContext } from 'node:test';
import { z } from 'zod';
import type { ReplicatedLogClient } from '../../../src/client.ts';
import { EventLog, type EventLogOptions, event } from '../../../src/events.ts';
import { waitFor } from '../../support/wait.ts';
import { startNodes } from '../client/layouts.ts';
import { clientOf, collected } from '../client/support.ts';

export const DEFINITIONS = {
  placed: event(z.object({ order: z.string(), cents: z.number() }), (e) => [`order:${e.order}`]),
  paid: event<{ order: string }>((e) => [`order:${e.order}`]),
  mailed: event<{ order: string }>(),
};

export const PLACED = { type: 'placed', order: 'o1', cents: 450 } as const;
export const PAID = { type: 'paid', order: 'o1' } as const;
export const MAILED = { type: 'mailed', order: 'o1' } as const;

export async function setUp(t: TestContext, options?: EventLogOptions) {
  const log = clientOf((await startNodes(t)).nodes, { signal: t.signal });
  return { log, events: new EventLog(log, DEFINITIONS, options) };
}

export async function listEvents<Event>(entries: AsyncIterable<{ event: Event }>) {
  return (await collected(entries)).map((entry) => entry.event);
}

/** Runs a worker of the consumer `jobs` until it has nothing left to do. */
export async function drain(
  log: ReplicatedLogClient,
  consume: (signal: AbortSignal) => Promise<void>,
) {
  const stop = new AbortController();
  const worker = consume(stop.signal);
  const idle = waitFor('an idle consumer', async () => {
    const jobs = (await log.consumers()).find(({ name }) => name === 'jobs');
    return jobs?.backlog === 0 && jobs.inFlight === 0;
  });
  await Promise.all([idle.finally(() => stop.abort()), worker]);
}
