/** A clock that tests can set, and schedules whose ticks they can read. */
import type { TestContext } from 'node:test';
import type { ReplicatedLogClient } from '../../../src/client.ts';
import { EventLog, event, type ScheduleOptions } from '../../../src/events.ts';
import { waitFor } from '../../support/wait.ts';
import { startNodes } from '../client/layouts.ts';
import { clientOf, collected } from '../client/support.ts';

export const TICKS = { due: event<{ at: string; own?: string[] }>((e) => e.own ?? []) };
export const HOUR_MS = 3_600_000;
/** The time at which the day of `timeAt` begins. */
export const SINCE = new Date('2020-01-01T00:00Z');
export const HOURLY = { everyMs: HOUR_MS, since: SINCE };

type Client = ConstructorParameters<typeof EventLog>[0] &
  Pick<ReplicatedLogClient, 'read'> &
  Partial<Pick<ReplicatedLogClient, 'health' | 'nodes'>>;
/** `since` defaults to `SINCE`. */
export type TestOptions = Partial<ScheduleOptions>;
type Tick = ReturnType<typeof buildTick>;
type Build = (at: Date) => Tick | Promise<Tick>;

/** A time on a day long ago, such as `02:00`. */
export const timeAt = (time: string) => `2020-01-01T${time}:00.000Z`;
export const buildTick = (at: Date) => ({ type: 'due', at: at.toISOString() }) as const;

/** Stops `Date.now()` at a time until the test ends, and returns a function that sets it. */
export function stopClock(t: TestContext, start: string): (time: string) => void {
  let now = Date.parse(start);
  t.mock.method(Date, 'now', () => now);
  return (time) => {
    now = Date.parse(time);
  };
}

/** Calls `run` after `ms`, and returns a function that cancels it. */
type StartTimer = (ms: number, run: () => void) => () => void;

const startShortTimer: StartTimer = (ms, run) => {
  const timer = setTimeout(run, Math.min(ms, 2));
  return () => clearTimeout(timer);
};

/**
 * Runs the schedule `s` with another timer, which its signal carries as the internal option of `CancelScope`.
 * By default, it checks the clock and retries after 2 ms.
 */
export function runSchedule(
  log: Client,
  {
    since = SINCE,
    startTimer = startShortTimer,
    ...options
  }: TestOptions & { signal: AbortSignal; startTimer?: StartTimer },
  build: Build = buildTick,
): Promise<void> {
  const { signal } = options;
  const withTimer = Object.assign(AbortSignal.any([signal]), {
    [Symbol.for('replicated-log.startTimer')]: startTimer,
  });
  // The client's hedges and retries keep their real timers.
  const removeTimer = <Call extends Pick<ScheduleOptions, 'signal'> | undefined>(call: Call) =>
    call?.signal === withTimer ? { ...call, signal } : call;
  const client = replaceMethods(log, {
    append: (messages, call) => log.append(messages, removeTimer(call)),
    read: (call) => log.read(removeTimer(call)),
    readAll: (call) => log.readAll(removeTimer(call)),
  });
  return new EventLog(client, TICKS).schedule('s', { ...options, since, signal: withTimer }, build);
}

/** Runs the schedule `s` with short timers until `stop` or the end of the test. */
export function startSchedule(
  t: TestContext,
  log: Client,
  options: TestOptions,
  build: Build = buildTick,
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
  const running = runSchedule(counting, { ...options, signal }, build);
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
  return { setClock, log: clientOf((await startNodes(t)).nodes, { signal: t.signal }) };
}

/** Appends a tick as an earlier run of the schedule would have. */
export function appendTick(log: ReplicatedLogClient, at: string) {
  const tags = ['due', 'schedule:s', `at:${at}`];
  return log.append(JSON.stringify({ type: 'due', at }), { tags, w: 'majority' });
}

export async function listTicks(log: ReplicatedLogClient): Promise<string[]> {
  const entries = await collected(
    log.readAll({ tags: ['due', 'schedule:s'], afterMyWrites: true }),
  );
  return entries.map(({ message }) => JSON.parse(message).at);
}

/** Resolves with all ticks once the log has this one. */
export function waitForTick(log: ReplicatedLogClient, at: string): Promise<string[]> {
  return waitFor(`the tick ${at}`, async () => {
    const ticks = await listTicks(log);
    return ticks.includes(at) && ticks;
  });
}
