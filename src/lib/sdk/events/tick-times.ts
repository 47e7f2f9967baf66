/** The times of a schedule's ticks, in ms since 1970. */

import { formatValue } from '../client/arguments.ts';
import type { CancelScope } from '../client/cancel-scope.ts';

/** A search visits this many missed ticks one by one, which also suits a `next` that only adds an interval. */
const STEPS_MAX = 1000;
/** A search yields to the event loop after this long, in ms. */
const SLICE_MS = 5;

/** Returns the first tick after a time; null if there is none. */
export type NextTick = (after: number) => number | null;

/** @throws TypeError unless exactly one of the options is given, and is valid */
export function buildNextTick(everyMs: unknown, next: unknown): NextTick {
  if ((everyMs === undefined) === (next === undefined))
    throw new TypeError('schedule() needs either everyMs or next');
  if (next !== undefined) {
    if (typeof next !== 'function') throw new TypeError('next must be a function');
    return (after) => checkTick(next(new Date(after)), after);
  }
  if (typeof everyMs !== 'number' || !Number.isSafeInteger(everyMs) || everyMs < 1000)
    throw new TypeError(`everyMs must be an integer from 1000; got ${formatValue(everyMs)}`);
  return (after) => (Math.floor(after / everyMs) + 1) * everyMs;
}

/** @throws TypeError unless the option is a valid Date */
export function parseSince(since: Date): number {
  if (since === undefined)
    throw new TypeError(
      "schedule() needs the option since, or it cannot notice a missed tick; pass the fixed time of this deploy, as in since: new Date('2027-01-01T12:00Z')",
    );
  const time = readTime(since);
  if (Number.isNaN(time))
    throw new TypeError(`since must be a valid Date; got ${formatValue(since)}`);
  return time;
}

/** NaN for anything but a valid Date. `instanceof` is false for a Date of another realm, as under Jest. */
function readTime(date: Date): number {
  return typeof date?.getTime === 'function' ? date.getTime() : Number.NaN;
}

function checkTick(tick: Date | null, after: number): number | null {
  if (tick === null) return null;
  const time = readTime(tick);
  if (Number.isNaN(time))
    throw new TypeError(`next must return a valid Date, or null to end; got ${String(tick)}`);
  if (time > after) return time;
  const [given, returned] = [after, time].map((ms) => new Date(ms).toISOString());
  throw new TypeError(`next must return a time after ${given}; got ${returned}`);
}

/**
 * The newest tick up to `now`. After `STEPS_MAX` it is a binary search, because a year has 31 million seconds.
 * @param due any tick up to `now`
 */
export async function findLatestTick(
  next: NextTick,
  due: number,
  now: number,
  scope: CancelScope,
): Promise<number> {
  let latest = due;
  let upperBound = now;
  let yieldedAt = performance.now();
  for (let step = 0; latest < upperBound; step += 1) {
    const probe = step < STEPS_MAX ? latest : Math.floor((latest + upperBound) / 2);
    const tick = next(probe);
    if (tick !== null && tick <= now) latest = tick;
    else upperBound = probe;
    if (performance.now() - yieldedAt < SLICE_MS) continue;
    await scope.sleep(0);
    yieldedAt = performance.now();
  }
  return latest;
}
