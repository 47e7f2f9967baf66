/** Sweeps expired streams, renews lifetimes, and logs both, so that no stream is deleted silently. */
import type { Command } from './commands.ts';
import type { LogTailer } from './log-tailer.ts';
import type { StateMachine } from './state-machine.ts';
import { hasDefaultLifetime, isExpired } from './stream.ts';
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
/** A running gateway would have swept a stream that expired this long ago. */
const OVERDUE_MS = 1000;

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
  { lifetimeMs, log }: ExpiryOptions,
): Promise<void> {
  const shortened = lifetimes.countLongerThan(lifetimeMs);
  await write({ op: 'renew', lifetimeMs });
  log.info('streams-renewed', { streams: lifetimes.total, lifetimeMs });
  if (shortened === 0) return;
  const reason =
    'these streams had a longer lifetime, or never expired; to undo that, start again with --renew-lifetimes and the longer --lifetime';
  log.warn('streams-lifetimes-shortened', { streams: shortened, lifetimeMs, reason });
}

/** Warns about the streams that a gateway without `--renew-lifetimes` deletes as soon as it has loaded them. */
export function warnOfOverdueStreams({ streams }: StateMachine, log: StreamsLog): void {
  const time = Date.now() - OVERDUE_MS;
  const overdue = [...streams.values()].filter(
    (stream) => hasDefaultLifetime(stream) && isExpired(stream, time),
  );
  if (overdue.length === 0) return;
  const reason =
    'these streams have expired while no gateway was running, and are deleted now; if the log is from a backup, restore it again, and start the first gateway with --renew-lifetimes';
  log.warn('streams-overdue', { streams: overdue.length, reason });
}
