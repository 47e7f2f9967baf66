/** Sweeps expired streams, renews lifetimes, and logs both, so that no stream is deleted silently. */
import type { Command } from './commands.ts';
import type { LogTailer } from './log-tailer.ts';
import type { StateMachine } from './state-machine.ts';
import { hasDefaultLifetime, isExpired, type Stream } from './stream.ts';
import type { StreamsLog, Warnings } from './warnings.ts';

export interface ExpiryOptions {
  /** The idle timeout of streams that have no TTL or expiry time; 0 for none. */
  readonly lifetimeMs: number;
  readonly log: StreamsLog;
}

/** The minimum time between two sweeps. */
const SWEEP_INTERVAL_MS = 500;
/** The minimum time between two log lines that count expired streams. */
const REPORT_INTERVAL_MS = 1000;
/**
 * A stream is overdue this share of its lifetime after its expiry: ten minutes for a week. Streams that
 * expire during an ordinary restart cause no warning.
 */
const OVERDUE_SHARE = 0.001;
/** Even a running gateway may take this long to sweep a stream. */
const OVERDUE_MS_MIN = 1000;

export class Sweeper {
  readonly #tailer: Pick<LogTailer, 'write'>;
  readonly #machine: StateMachine;
  readonly #warnings: Warnings;
  readonly #options: ExpiryOptions;
  /** The state machine's `expiredCount` at the last log line. Expiries in the replayed log are history. */
  #reportedCount: number;
  /** The earliest times of the next sweep and of the next log line. */
  #sweepAt = 0;
  #reportAt = 0;

  constructor(
    tailer: Pick<LogTailer, 'write'>,
    machine: StateMachine,
    warnings: Warnings,
    options: ExpiryOptions,
  ) {
    this.#tailer = tailer;
    this.#machine = machine;
    this.#warnings = warnings;
    this.#options = options;
    this.#reportedCount = machine.expiredCount;
  }

  async step(): Promise<void> {
    const { lifetimeMs } = this.#options;
    const streams = this.#machine.lifetimes.countShorterThan(lifetimeMs);
    this.#warnings.set('streams-shorter-lifetime', streams > 0, { streams, lifetimeMs });
    if (performance.now() >= this.#sweepAt && this.#machine.hasExpired(Date.now())) {
      await this.#tailer.write({ op: 'sweep' });
      this.#sweepAt = performance.now() + SWEEP_INTERVAL_MS;
    }
    if (performance.now() >= this.#reportAt) this.report();
  }

  /** Logs how many streams have expired since the last line, at any gateway. */
  report(): void {
    const streams = this.#machine.expiredCount - this.#reportedCount;
    if (streams === 0) return;
    this.#reportedCount += streams;
    this.#reportAt = performance.now() + REPORT_INTERVAL_MS;
    this.#options.log.info('streams-expired', { streams });
  }
}

/** Gives the gateway's lifetime, counted from now, to every stream without its own expiry. */
export async function renewLifetimes(
  { lifetimes }: StateMachine,
  write: (command: Command) => Promise<unknown>,
  warnings: Warnings,
  { lifetimeMs, log }: ExpiryOptions,
): Promise<void> {
  const streams = lifetimes.countLongerThan(lifetimeMs);
  await write({ op: 'renew', lifetimeMs });
  log.info('streams-renewed', { streams: lifetimes.total, lifetimeMs });
  warnings.set('streams-lifetimes-shortened', streams > 0, { streams, lifetimeMs });
}

/** Warns about the streams that a gateway without `--renew-lifetimes` deletes as soon as it has loaded them. */
export function warnOfOverdueStreams(machine: StateMachine, warnings: Warnings): void {
  const now = Date.now();
  const expired = [...machine.streams.values()].filter(
    (stream) => hasDefaultLifetime(stream) && isExpired(stream, now),
  );
  const isOverdue = (stream: Stream) =>
    isExpired(stream, now - Math.max(OVERDUE_MS_MIN, stream.idleMs * OVERDUE_SHARE));
  warnings.set('streams-overdue', expired.some(isOverdue), { streams: expired.length });
}
