/** A clock that tests can set, and schedules whose ticks they can read. */
import type { TestContext } from 'node:test';
import type { ReplicatedLogClient } from '../../../src/client.ts';
import { EventLog, event, type ScheduleOptions } from '../../../src/events.ts';
import { startMaster } from '../../support/nodes/local.ts';
import { waitFor } from '../../support/wait.ts';
import { clientOf, collected } from '../support.ts';

export const TICKS = { due: event<{ at: string; own?: string[] }>((e) => e.own ?? []) };
export const HOUR_MS = 3_600_000;
export const HOURLY = { everyMs: HOUR_MS };

type Client = ConstructorParameters<typeof EventLog>[0] &
  Pick<ReplicatedLogClient, 'read'> &
  Partial<Pick<ReplicatedLogClient, 'health' | 'nodes'>>;

/** A time on a day long ago, such as `02:00`. */
export const timeAt = (time: string) => `2020-01-01T${time}:00.000Z`;
export const buildTick = (at: Date) => ({ type: 'due', at: at.toISOString() }) as const;

/**
 * Stops `Date.now()` at a time until the test ends, and returns a function that sets it. A waiting
 * schedule checks the clock after 2 ms instead of a second.
 */
export function stopClock(t: TestContext, start: string): (time: string) => void {
  let now = Date.parse(start);
  t.mock.method(Date, 'now', () => now);
  const { setTimeout } = globalThis;
  const isSchedule = () => /cancel-scope.*\n.*events.schedule/.test(new Error().stack ?? '');
  t.mock.method(globalThis, 'setTimeout', (work: () => void, ms: number, ...args: []) =>
    setTimeout(work, ms > 2 && ms <= 2000 && isSchedule() ? 2 : ms, ...args),
  );
  return (time) => {
    now = Date.parse(time);
  };
}

/** Runs the schedule `s` until `stop` or the end of the test. */
export function startSchedule(
  t: TestContext,
  log: Client,
  options: ScheduleOptions,
  build: (
    at: Date,
  ) => ReturnType<typeof buildTick> | Promise<ReturnType<typeof buildTick>> = buildTick,
) {
  const controller = new AbortController();
  let reads = 0;
  const counting = replaceMethods(log, {
    read(options) {
      reads += 1;
      return log.read(options);
    },
  });
  const { signal } = controller;
  const running = new EventLog(counting, TICKS).schedule('s', { ...options, signal }, build);
  const stop = () => {
    controller.abort();
    return running;
  };
  t.after(stop);
  /** Resolves after a whole pass that began after this call. A pass has one or two reads. */
  const settle = () => {
    const wanted = reads + 4;
    // A wait that has lost the race would keep the process alive until its deadline.
    let isOver = false;
    const pass = waitFor('a pass of the schedule', () => isOver || reads >= wanted);
    return Promise.race([running, pass]).finally(() => {
      isOver = true;
    });
  };
  return { stop, settle };
}

/** A client that has these methods instead of its own. */
export function replaceMethods(log: Client, methods: Partial<Client>): Client {
  const names = [
    'append',
    'consume',
    'decide',
    'get',
    'read',
    'readAll',
    'tail',
    'tailBatches',
  ] as const;
  const own = Object.fromEntries(names.map((name) => [name, log[name].bind(log)]));
  return { ...own, health: log.health?.bind(log), nodes: log.nodes, ...methods } as Client;
}

/** A node, and a clock at 00:30. */
export async function setUpClock(t: TestContext, start = timeAt('00:30')) {
  const setClock = stopClock(t, start);
  return { setClock, log: clientOf([await startMaster(t, [])], { signal: t.signal }) };
}

/** Appends a tick as an earlier run of the schedule would have. */
export function appendTick(log: ReplicatedLogClient, at: string) {
  const tags = ['due', 'schedule:s', `at:${at}`];
  return log.append(JSON.stringify({ type: 'due', at }), { tags, w: 'majority' });
}

export async function listTicks(log: ReplicatedLogClient): Promise<string[]> {
  const entries = await collected(log.readAll({ tags: ['due', 'schedule:s'] }));
  return entries.map(({ message }) => JSON.parse(message).at);
}

/** Resolves with all ticks once the log has this one. */
export function waitForTick(log: ReplicatedLogClient, at: string): Promise<string[]> {
  return waitFor(`the tick ${at}`, async () => {
    const ticks = await listTicks(log);
    return ticks.includes(at) && ticks;
  });
}
