/**
 * One call of `schedule`. Each pass reads the newest tick, and then either waits for the next or appends
 * it. The append is conditional on that read, so copies need no leader, and tick times only increase.
 */

import { requireFunction, requireOptions, requireSignal } from '../client/arguments.ts';
import { warnOnRejection } from '../client/callbacks.ts';
import { CancelScope } from '../client/cancel-scope.ts';
import {
  ConflictError,
  LogResetError,
  NoAnswerError,
  ProblemError,
  TrimmedError,
} from '../client/errors.ts';
import { emitWarning } from '../client/stall-warning.ts';
import type { Codec, EncodedEvent } from './codec.ts';
import { toTracedDecision } from './handler.ts';
import { ScheduleWarnings } from './schedule-warnings.ts';
import { type TickClient, TickLog, type TickState } from './tick-log.ts';
import {
  CLOCK_SKEW_MS_MAX,
  computeSkewMs,
  fetchLimits,
  type HealthClient,
  isExpired,
  type RetentionLimits,
} from './tick-retention.ts';
import { buildNextTick, findLatestTick, type NextTick, parseSince } from './tick-times.ts';
import type { Tracing } from './tracing.ts';

/** Timers ignore a suspended machine and changes of the clock, so a wait reads the clock at this interval, in ms. */
const CLOCK_CHECK_MS = 1000;
/** A long wait reads the log again after this many checks, to notice a restore or another version's tick. */
const CHECKS_MAX = 60;
/** A wait also reads the log this long before its tick, so that a trim of older messages leaves no doubt, in ms. */
const LAST_READ_MS = 500;
const BACKOFF_BASE_MS = 20;
const BACKOFF_MS_MAX = 2000;
/** A conflict is normal, and gets a warning only as the last of this many failures in a row. */
const CONFLICTS_MAX = 20;
/** Besides 5xx: a paused process, a master outside `nodes`, a proxy's limit. */
const RETRIED_STATUSES = [408, 421, 429];
const OPTIONS = ['everyMs', 'missed', 'next', 'onWarning', 'signal', 'since'];

export interface ScheduleOptions {
  /** Ticks at the multiples of this interval since 1970, in ms; at least 1000. */
  readonly everyMs?: number | undefined;
  /** Instead of `everyMs`: returns the first tick after any given time, or null to end the schedule. */
  readonly next?: ((after: Date) => Date | null) | undefined;
  /**
   * A fixed time, such as that of the first deploy. Only later ticks are appended, and each of those that
   * the log lacks counts as missed.
   */
  readonly since: Date;
  /** After downtime, `latest` (the default) appends only the newest missed tick, and `all` each, in order. */
  readonly missed?: 'latest' | 'all' | undefined;
  /** Stops the schedule, and the call resolves. */
  readonly signal?: AbortSignal | undefined;
  /** Called once for each outage or full log, which the schedule outlasts, and when ticks are skipped; default a `ReplicatedLogWarning`. */
  readonly onWarning?: ((text: string) => void) | undefined;
}

interface Parts {
  readonly log: TickClient & HealthClient;
  readonly codec: Codec;
  readonly tracing: Tracing | undefined;
}

type Build = (at: Date) => unknown;

export async function runSchedule(
  parts: Parts,
  name: string,
  options: ScheduleOptions,
  build: Build,
): Promise<void> {
  const schedule = new Schedule(parts, name, options ?? {}, build);
  const { scope } = schedule;
  try {
    if (!scope.isOver) await scope.within(schedule.run());
  } catch (error) {
    if (!scope.isOver) throw error;
  } finally {
    scope.close();
  }
}

class Schedule {
  readonly scope: CancelScope;
  readonly #parts: Parts;
  readonly #ticks: TickLog;
  readonly #next: NextTick;
  readonly #build: Build;
  readonly #appendsAll: boolean;
  readonly #warn: (text: string) => void;
  readonly #warnings: ScheduleWarnings;
  readonly #givenNext: ScheduleOptions['next'];
  readonly #since: number;
  #limits: RetentionLimits | undefined;
  /** Without a retained tick, the next is the first after this time: `since`, or the newest known tick. */
  #fallback: number;
  #lastRead: TickState | null = null;
  #failures = 0;
  #hasWarned = false;

  constructor(parts: Parts, name: string, options: ScheduleOptions, build: Build) {
    requireOptions('schedule', options, OPTIONS);
    const { everyMs, next, since, missed = 'latest', signal, onWarning } = options;
    this.#ticks = new TickLog(parts.log, name, signal);
    this.#next = buildNextTick(everyMs, next);
    this.#givenNext = next;
    this.#since = parseSince(since);
    this.#fallback = this.#since;
    if (missed !== 'latest' && missed !== 'all')
      throw new TypeError(`missed must be 'latest' or 'all'; got '${missed}'`);
    requireSignal(signal);
    if (onWarning !== undefined) requireFunction(onWarning, 'onWarning');
    requireFunction(build, 'build, the last argument of schedule(),');
    this.#parts = parts;
    this.#build = build;
    this.#appendsAll = missed === 'all';
    this.scope = new CancelScope([signal]);
    this.#warn =
      warnOnRejection(`schedule ${name}: onWarning`, onWarning) ??
      ((text) => emitWarning(`schedule ${name}: ${text}`));
    this.#warnings = new ScheduleWarnings(this.#warn);
  }

  async run(): Promise<void> {
    this.#warnings.checkParameter(this.#givenNext);
    for (;;) {
      const state = await this.#read();
      if (state === undefined) continue;
      const after = this.#findResumeTime(state);
      const at = this.#next(after);
      if (at === null) return;
      this.#warnings.checkPlan(after, at);
      if (at > Date.now()) await this.#wait(at);
      else if (this.#appendsAll) await this.#append(at, state);
      else await this.#append(await findLatestTick(this.#next, at, Date.now(), this.scope), state);
    }
  }

  /** The next tick is the first after this time. */
  #findResumeTime({ time }: TickState): number {
    const newest = time === null ? this.#fallback : this.#ticks.newestTime;
    return Math.max(newest, this.#since);
  }

  /** Resolves with undefined after a temporary failure. */
  async #read(): Promise<TickState | undefined> {
    const backOff = (error: unknown) => this.#backOff(error);
    const state = await this.#ticks.read().catch(backOff);
    if (state === undefined) return undefined;
    // A copy that keeps losing to another is not failing.
    if (state.time !== (this.#lastRead?.time ?? null)) this.#resetFailures();
    // A restored log may lack the ticks that this copy remembers.
    if (this.#isNewLog(state)) this.#fallback = this.#since;
    if (state.time !== null) {
      this.#noteTick(state.time);
      this.#warnings.checkNewestTick(state.time);
    }
    // It is read even if no tick is due, because one may be when the response arrives.
    const trimmedTime = await this.#ticks.findTrimmedTime(this.#lastRead).catch(backOff);
    if (trimmedTime === undefined) return undefined;
    await this.#skipTrimmed(state, trimmedTime);
    this.#lastRead = state;
    return state;
  }

  /** Whether this is the first read of this log, after a start or a restore. */
  #isNewLog({ logId }: TickState): boolean {
    return this.#lastRead === null || this.#lastRead.logId !== logId;
  }

  #noteTick(time: number): void {
    this.#fallback = Math.max(this.#fallback, time);
  }

  /**
   * Another copy may have appended the ticks up to this time, and retention may have removed them since. Each start
   * or restore meets trimmed ticks, so this allows for clock skew, and warns selectively.
   */
  async #skipTrimmed(state: TickState, trimmedTime: number): Promise<void> {
    if (trimmedTime === Number.NEGATIVE_INFINITY) return;
    const now = Date.now();
    const first = this.#next(this.#findResumeTime(state));
    if (first === null || first > Math.min(trimmedTime + CLOCK_SKEW_MS_MAX, now)) return;
    this.#limits ??= await fetchLimits(this.#parts.log, this.scope.signal);
    // A retained tick that was appended on time leaves no doubt, and needs no allowance. A late
    // tick may really be a result that copies the tags, and has outlived newer ticks.
    const hasTick = state.time !== null;
    const skewMs = hasTick ? 0 : computeSkewMs(trimmedTime, this.#limits);
    const until = Math.min(trimmedTime + skewMs, now);
    if (first > until) return;
    // Resuming after a tick, instead of `until`, keeps the phase of a `next` that only adds an interval.
    const last = await findLatestTick(this.#next, first, until, this.scope);
    this.#noteTick(last);
    this.#ticks.advanceTo(last);
    const isOrdinaryStart =
      this.#isNewLog(state) && !hasTick && isExpired(last, trimmedTime, this.#limits);
    if (!isOrdinaryStart) this.#warnings.reportSkipped(first, last);
  }

  async #wait(at: number): Promise<void> {
    this.#resetFailures();
    const until = at - Date.now() > 2 * LAST_READ_MS ? at - LAST_READ_MS : at;
    for (let checks = 0; checks < CHECKS_MAX && Date.now() < until; checks += 1)
      await this.scope.sleep(Math.min(until - Date.now(), CLOCK_CHECK_MS));
  }

  async #append(at: number, state: TickState): Promise<void> {
    const { tracing } = this.#parts;
    const encode = () => this.#encode(at);
    // Each tick begins a trace, instead of joining the one in which its schedule was started.
    const { message, tags } = await (tracing === undefined ? encode() : tracing.runInRoot(encode));
    try {
      await this.#ticks.append(at, message, tags, state);
      this.#noteTick(at);
      this.#resetFailures();
    } catch (error) {
      // A conflict does not prove that the log has the tick, because the match may be a result that copies its tag.
      await this.#backOff(error);
    }
  }

  async #encode(at: number): Promise<Pick<EncodedEvent, 'message' | 'tags'>> {
    const { codec, tracing } = this.#parts;
    const event = await this.#build(new Date(at));
    if (Array.isArray(event)) throw new TypeError('build must return one event, not an array');
    const encoded = await codec.encode(event);
    const { message, tags } = toTracedDecision(encoded, tracing) as EncodedEvent;
    return { message, tags: this.#ticks.addTags(tags, at) };
  }

  /** @throws the error of a request, unless another pass may succeed */
  async #backOff(error: unknown): Promise<undefined> {
    const isConflict = [ConflictError, TrimmedError, LogResetError].some(
      (type) => error instanceof type,
    );
    if (this.scope.isOver || !(isConflict || isTemporary(error))) throw error;
    this.#failures += 1;
    if (!this.#hasWarned && (!isConflict || this.#failures >= CONFLICTS_MAX)) {
      this.#hasWarned = true;
      this.#warn(
        `no tick can be appended now, so the schedule retries: ${(error as Error).message}`,
      );
    }
    const limitMs = Math.min(BACKOFF_BASE_MS * 2 ** this.#failures, BACKOFF_MS_MAX);
    await this.scope.sleep(limitMs * (0.5 + Math.random() / 2));
    return undefined;
  }

  #resetFailures(): void {
    this.#failures = 0;
    this.#hasWarned = false;
  }
}

/** Includes a full log, which has room again after a trim. */
function isTemporary(error: unknown): boolean {
  if (!(error instanceof ProblemError)) return error instanceof NoAnswerError;
  return error.status >= 500 || RETRIED_STATUSES.includes(error.status);
}
