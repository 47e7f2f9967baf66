/**
 * The size limit of the master's log: rejects the appends that do not fit, and logs why the log is
 * full. A limit that was derived from the node's memory gives way to retention while memory is
 * left, because a log that is full before retention trims it may stay full.
 */
import type { Replica } from './log/replica.ts';
import { estimateUncountedBytes } from './log/uncounted-memory.ts';
import type { LogEvent, Rejection } from './rejection.ts';
import type { FullLogCause, Retention } from './retention.ts';

export interface LogLimits {
  /** Size limit for the log and its keys, in bytes; 0 for no limit. */
  readonly logBytesMax: number;
  /** Whether `logBytesMax` was derived from the node's memory, and not configured. */
  readonly isLogLimitDerived?: boolean;
  /** The memory that the log may use whatever retention keeps, in bytes; by default unlimited. */
  readonly logMemoryBytesMax?: number | undefined;
  /**
   * How far the results of consumers with `holdRetention` may exceed `logBytesMax`, in bytes; default 0.
   * Retention frees no room until those results are stored.
   */
  readonly overflowBytesMax?: number;
}

/** The share of a derived limit by which a consumer or a secondary may always delay retention. */
export const RETENTION_LAG_SHARE = 1 / 4;
/** The minimum interval between two `log-full` events, in ms. */
export const FULL_LOG_INTERVAL_MS = 10_000;
/** `log-over-limit` is logged again when the log has grown by this factor. */
const GROWTH_FACTOR = 1.125;
/** How far results may exceed `logMemoryBytesMax`. They take the memory of the rejected producers. */
const RESULT_MEMORY_BYTES = 16 * 2 ** 20;
/** The log's memory is estimated again when the log has grown by this share of `logMemoryBytesMax`. */
const ESTIMATE_STEP_SHARE = 1 / 1024;

const REMEDIES: Record<FullLogCause['cause'], string> = {
  'no-retention': 'trim the log, or set RETAIN_BYTES, RETAIN_MESSAGES or RETAIN_MS',
  retention: 'lower RETAIN_BYTES, RETAIN_MESSAGES or RETAIN_MS, or trim the log',
  hold: 'run the workers of the consumers in heldBy, or end their holdRetention',
  secondary: 'restore the secondaries in lagging, or append with a higher w',
  burst: 'retry after the next trim',
};

/** By how many bytes retention may lag before a derived limit applies; Infinity for any other limit. */
export function allowedLagBytes({ logBytesMax, isLogLimitDerived }: LogLimits): number {
  return isLogLimitDerived ? RETENTION_LAG_SHARE * logBytesMax : Number.POSITIVE_INFINITY;
}

export class LogLimit {
  readonly #limits: LogLimits;
  readonly #replica: Replica;
  readonly #retention: Retention;
  readonly #isResultKey: (key: string) => boolean;
  readonly #logEvent: (event: LogEvent) => void;
  #quietUntil = Number.NEGATIVE_INFINITY;
  /** The size of the log at the last `log-over-limit` event. */
  #reportedBytes = 0;
  /** The last estimate of the uncounted memory, with the log's start and size at that time. */
  #estimate = { start: 0, bytes: 0, uncountedBytes: 0 };

  constructor(
    limits: LogLimits,
    replica: Replica,
    retention: Retention,
    isResultKey: (key: string) => boolean,
    logEvent: (event: LogEvent) => void,
  ) {
    this.#limits = limits;
    this.#replica = replica;
    this.#retention = retention;
    this.#isResultKey = isResultKey;
    this.#logEvent = logEvent;
  }

  /** Returns the rejection for an append of `addedBytes`, or null if it fits. */
  check(addedBytes: number, key: string | null, now: number): Rejection | null {
    const { logBytesMax, isLogLimitDerived, overflowBytesMax = 0 } = this.#limits;
    const used = this.#replica.bytes;
    const needed = used + addedBytes;
    const allowed = Math.max(logBytesMax, isLogLimitDerived ? this.#retention.requiredBytes : 0);
    const capacity = this.#estimateCapacity(used);
    const base = Math.min(allowed, capacity);
    if (needed <= base) {
      if (needed > logBytesMax) this.#logGrowth(needed);
      return null;
    }
    // After this rejection, the appends of a bulk request are checked one by one.
    const isResult = key !== null && this.#isResultKey(key);
    const limit = isResult
      ? Math.min(base + overflowBytesMax, capacity + RESULT_MEMORY_BYTES)
      : base;
    if (needed <= limit) return null;
    this.#logFull(used, limit, isResult, now);
    return { kind: 'rejected', problem: 'log-full', limit, used };
  }

  get isSet(): boolean {
    return this.#limits.logBytesMax > 0;
  }

  /** The counted size at which the log has used up its memory, in bytes. */
  #estimateCapacity(bytes: number): number {
    const { logMemoryBytesMax } = this.#limits;
    if (logMemoryBytesMax === undefined) return Number.POSITIVE_INFINITY;
    const { start } = this.#replica.log;
    const hasGrown = bytes - this.#estimate.bytes > ESTIMATE_STEP_SHARE * logMemoryBytesMax;
    if (hasGrown || start !== this.#estimate.start)
      this.#estimate = { start, bytes, uncountedBytes: estimateUncountedBytes(this.#replica) };
    return Math.max(1, logMemoryBytesMax - this.#estimate.uncountedBytes);
  }

  #logFull(used: number, limit: number, isResult: boolean, now: number): void {
    if (now < this.#quietUntil) return;
    this.#quietUntil = now + FULL_LOG_INTERVAL_MS;
    const cause = this.#retention.explainFullLog(now);
    const setting = isResult ? 'MAX_OVERFLOW_BYTES' : 'MAX_LOG_BYTES';
    const raise = this.#limits.isLogLimitDerived
      ? `raise the memory limit, from which ${setting} is derived, or set DATA_DIR`
      : `raise ${setting}`;
    const advice = `appends get 507: ${REMEDIES[cause.cause]}; or ${raise}`;
    this.#logEvent({ level: 'warn', event: 'log-full', fields: { used, limit, ...cause, advice } });
  }

  /** Beyond the derived limit, the log takes the memory that is set aside for concurrent requests. */
  #logGrowth(used: number): void {
    if (used < GROWTH_FACTOR * this.#reportedBytes) return;
    this.#reportedBytes = used;
    const advice =
      'retention keeps more than the default of MAX_LOG_BYTES, and appends get 507 when the memory is used up: ' +
      'lower RETAIN_*, raise the memory limit, or set DATA_DIR';
    const fields = { used, limit: this.#limits.logBytesMax, advice };
    this.#logEvent({ level: 'warn', event: 'log-over-limit', fields });
  }
}
