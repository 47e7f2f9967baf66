/**
 * Logs the lifecycle of one append on the master: its seq, the outcome of its write concern, and
 * the response. The replication events in between are logged where they happen.
 */
import type { Accepted } from '../../core/appends.ts';
import type { WaitEnd } from '../../core/concerns/write-concern.ts';
import type { Master } from '../../core/master.ts';
import type { Rejection } from '../../core/rejection.ts';
import { type Origin, originFields } from '../../http/trace.ts';
import type { Logger, LogLevel } from './logger.ts';

export class AppendLogger {
  readonly #logger: Logger;
  readonly #level: LogLevel;
  readonly #origin: Readonly<Record<string, string>>;

  /**
   * Returns null if nothing would be logged. Appends with a sampled trace are logged at `info`,
   * others at `debug`.
   */
  static of(logger: Logger, origin: Origin): AppendLogger | null {
    return logger.isVerbose || origin.trace !== null ? new AppendLogger(logger, origin) : null;
  }

  private constructor(logger: Logger, origin: Origin) {
    this.#logger = logger;
    this.#level = origin.trace?.isSampled ? 'info' : 'debug';
    this.#origin = originFields(origin);
  }

  decided(outcome: Accepted | Rejection): void {
    const level = this.#level;
    const origin = this.#origin;
    if (outcome.kind === 'accepted') {
      const { seq, count, w, isDuplicate } = outcome;
      this.#logger.log(level, 'append', { seq, count, w, isDuplicate, ...origin });
    } else this.#logger.log(level, 'append-refused', { problem: outcome.problem, ...origin });
  }

  /** Logs how the wait for the write concern ended, `afterMs` after the append arrived. */
  ended({ seq, count, w }: Accepted, end: WaitEnd, master: Master, afterMs: number): void {
    const level = this.#level;
    const { acked, pending } = master.holders(seq + count - 1);
    const seqs = count === 1 ? { seq } : { seq, count };
    const fields = { ...seqs, w, acked, pending, waitedMs: Math.round(afterMs) };
    const reason = end === 'timeout' ? 'time-is-up' : end;
    if (end === 'acked') this.#logger.log(level, 'write-concern-reached', fields);
    else this.#logger.log(level, 'write-concern-not-reached', { ...fields, reason });
    this.#logger.log(level, 'answered', { ...seqs, ...this.#origin });
  }
}
