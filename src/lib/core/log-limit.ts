/**
 * The size limit of the master's log: rejects the appends that do not fit, and logs why the log is
 * full. A limit that was derived from the node's memory never undercuts retention, because a log
 * that is full before retention trims it would stay full.
 */
import type { Replica } from './log/replica.ts';
import type { LogEvent, Rejection } from './rejection.ts';
import type { FullLogCause, Retention } from './retention.ts';

export interface LogLimits {
  /** Size limit for the log and its keys, in bytes; 0 for no limit. */
  readonly logBytesMax: number;
  /** Whether `logBytesMax` was derived from the node's memory, and not configured. */
  readonly isLogLimitDerived?: boolean;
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
    if (needed <= logBytesMax) return null;
    const base = Math.max(logBytesMax, isLogLimitDerived ? this.#retention.requiredBytes : 0);
    if (needed <= base) {
      this.#logGrowth(needed);
      return null;
    }
    // After this rejection, the appends of a bulk request are checked one by one.
    const isResult = key !== null && this.#isResultKey(key);
    const limit = base + (isResult ? overflowBytesMax : 0);
    if (needed <= limit) return null;
    this.#logFull(used, limit, isResult, now);
    return { kind: 'rejected', problem: 'log-full', limit, used };
  }

  get isSet(): boolean {
    return this.#limits.logBytesMax > 0;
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

  /** A node that runs out of memory is killed without a message, so it warns on the way there. */
  #logGrowth(used: number): void {
    if (used < GROWTH_FACTOR * this.#reportedBytes) return;
    this.#reportedBytes = used;
    const advice =
      'retention keeps more than the default of MAX_LOG_BYTES, so the node may run out of memory: ' +
      'lower RETAIN_*, raise the memory limit, or set MAX_LOG_BYTES to get 507 instead';
    const fields = { used, limit: this.#limits.logBytesMax, advice };
    this.#logEvent({ level: 'warn', event: 'log-over-limit', fields });
  }
}
