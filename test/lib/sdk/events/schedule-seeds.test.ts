/** Copies of a schedule with `since` through restarts, trims and skewed clocks, on a virtual clock and a model of the log. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { buildTick, TICKS } from '../../../../harness/sdk/events/schedule-support.ts';
import { range } from '../../../../harness/support/range.ts';
import { ConflictError, NoAnswerError } from '../../../../src/client.ts';
import { EventLog } from '../../../../src/events.ts';
import { seededRandom } from '../../../../src/lib/server/runtime/random.ts';

const SEEDS = range(1, 30);
const RETAIN_MS = 40_000;
const SKEW_MS_MAX = 2000;
const RUN_MS = 300_000;

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

/** Runs one timer at a time, and all that follows from it, with the skew of the process that has set it. */
class VirtualClock {
  now = 0;
  #skewMs = 0;
  readonly #timers = new Set<{ at: number; skewMs: number; run: () => void }>();

  setTimer(run: () => void, ms: number, skewMs = this.#skewMs) {
    const timer = { at: this.now + Math.ceil(ms), skewMs, run };
    this.#timers.add(timer);
    return timer;
  }

  /** Replaces the globals by hand, because a mock would record each call. */
  async run(): Promise<void> {
    const real = { setTimeout, clearTimeout, performance, Date: Date.now, random: Math.random };
    Object.assign(globalThis, {
      setTimeout: (run: () => void, ms: number) => this.setTimer(run, ms),
      clearTimeout: (timer: never) => this.#timers.delete(timer),
      performance: { now: () => this.now },
    });
    Date.now = () => this.now + this.#skewMs;
    Math.random = seededRandom(1);
    try {
      while (this.#timers.size > 0) {
        const timer = [...this.#timers].reduce((a, b) => (b.at < a.at ? b : a));
        this.#timers.delete(timer);
        this.now = timer.at;
        this.#skewMs = timer.skewMs;
        timer.run();
        await new Promise(setImmediate);
      }
    } finally {
      const { Date: now, random, ...globals } = real;
      Object.assign(globalThis, globals);
      Date.now = now;
      Math.random = random;
    }
  }
}

function createLog(clock: VirtualClock, random: () => number) {
  const entries: { at: number; tags: string[]; key?: string }[] = [];
  const ticks: number[] = [];
  let trimmed = 0;
  const trim = (ageMs: number) => {
    while ((entries[trimmed]?.at ?? clock.now) < clock.now - ageMs) trimmed += 1;
  };
  const travel = async (signal: AbortSignal) => {
    signal.throwIfAborted();
    await sleep(random() * 40);
    trim(RETAIN_MS);
  };
  type Call = { signal: AbortSignal };
  const client = {
    health: async () => ({ role: 'master', limits: { retainMs: RETAIN_MS } }),
    async read({ signal }: Call) {
      await travel(signal);
      const { length } = entries;
      return { logId: 'log', epoch: 1, start: trimmed + 1, length, position: String(length) };
    },
    async *readAll({
      signal,
      tags = [],
      last = 0,
      limit,
    }: Call & { tags?: string[]; last?: number; limit?: number }) {
      await travel(signal);
      const matches = entries
        .slice(trimmed)
        .filter((entry) => tags.every((tag) => entry.tags.includes(tag)));
      for (const entry of matches.slice(-last, limit))
        yield { tags: entry.tags, time: new Date(entry.at).toISOString() };
    },
    async append(
      message: string,
      {
        signal,
        tags,
        key,
        unless,
      }: Call & { tags: string[]; key: string; unless: { after: string } },
    ) {
      await travel(signal);
      if (entries.slice(trimmed).some((entry) => entry.key === key)) return;
      if (Number(unless.after) < trimmed) throw new ConflictError('', { reason: 'trimmed' });
      if (entries.slice(Number(unless.after)).some((entry) => entry.tags.length > 0))
        throw new ConflictError('', { reason: 'match' });
      entries.push({ at: clock.now, tags, key });
      ticks.push(Date.parse(JSON.parse(message).at));
      if (random() < 0.1) throw new NoAnswerError('the response is lost');
    },
  };
  return { client, ticks, trim, appendOther: () => entries.push({ at: clock.now, tags: [] }) };
}

async function simulate(seed: number, { trafficMs = 2000, downtimeMs = RETAIN_MS / 2, trims = 0 }) {
  const random = seededRandom(seed);
  const clock = new VirtualClock();
  const log = createLog(clock, random);
  const everyMs = [7000, 41_000, 60_000][seed % 3] as number;
  const warnings: string[] = [];
  const copies: Promise<void>[] = [];
  const runCopy = (lifeMs: number) => {
    const stop = new AbortController();
    setTimeout(() => stop.abort(), lifeMs);
    const onWarning = (text: string) => warnings.push(text);
    const options = {
      everyMs,
      since: new Date(0),
      missed: 'all',
      signal: stop.signal,
      onWarning,
    } as const;
    copies.push(new EventLog(log.client as never, TICKS).schedule('s', options, buildTick));
  };
  const endMs = RUN_MS + 2 * RETAIN_MS;
  for (let at = 0; at < endMs; at += random() * downtimeMs) {
    const lifeMs = 2000 + random() * 8000;
    for (const _ of range(0, Math.floor(random() * 3)))
      clock.setTimer(() => runCopy(lifeMs), at, Math.round((2 * random() - 1) * SKEW_MS_MAX));
    at += lifeMs;
  }
  for (let at = 0; at < endMs; at += random() * trafficMs) clock.setTimer(log.appendOther, at);
  // A manual trim leaves each tick in the log for longer than two clocks differ.
  for (let count = 0; count < trims; count += 1)
    clock.setTimer(() => log.trim(2 * SKEW_MS_MAX), random() * endMs);
  await clock.run();
  await Promise.all(copies);
  const due = range(1, Math.floor(RUN_MS / everyMs)).map((count) => count * everyMs);
  return { due, ticks: log.ticks.filter((tick) => tick <= RUN_MS), warnings };
}

it('appends each tick once in a log with traffic, after downtimes below half the retention', async () => {
  for (const seed of SEEDS) {
    const { due, ticks } = await simulate(seed, {});
    assert.deepEqual(ticks, due, `seed ${seed}`);
  }
});

it('repeats no tick after manual trims and long downtimes', async () => {
  let count = 0;
  for (const seed of SEEDS) {
    const { ticks } = await simulate(seed, { downtimeMs: 1.5 * RETAIN_MS, trims: 20 });
    assert.deepEqual(
      ticks,
      [...new Set(ticks)].sort((a, b) => a - b),
      `seed ${seed}`,
    );
    count += ticks.length;
  }
  assert(count > SEEDS.length, `${count} ticks`);
});

it('appends each tick once in a quiet log, or warns that it is skipped', async () => {
  let skipped = 0;
  for (const seed of SEEDS) {
    const { due, ticks, warnings } = await simulate(seed, { trafficMs: 4 * RETAIN_MS, trims: 3 });
    assert.equal(new Set(ticks).size, ticks.length, `seed ${seed}`);
    const ranges = [...warnings.join().matchAll(/from (\S+) to (\S+) are skipped/g)];
    for (const tick of due.filter((time) => !ticks.includes(time))) {
      // A later start's range covers every old tick, so only a timely warning counts.
      const isReported = ranges.some(
        ([, from = '', to = '']) =>
          Date.parse(from) <= tick && tick <= Date.parse(to) && Date.parse(to) < tick + RETAIN_MS,
      );
      assert(isReported, `seed ${seed}, tick ${tick}`);
      skipped += 1;
    }
  }
  assert(skipped > 0);
});
