/**
 * Warns about a handler that seems to hang, which blocks its key for ever. The client does that only
 * for a worker without `handlerTimeoutMs`, and `work` must set that option to get a signal.
 */
import { emitWarning } from './warning.ts';

/** The least time between two warnings, in ms. */
const REPEAT_MS = 60_000;
/** Ended runs are removed after this many more have started, which is cheaper than removing each. */
const SWEEP_RUNS = 64;

export interface WatchedRun {
  readonly seq: number;
  readonly hasEnded: boolean;
}

export class HangWatch {
  /** Oldest first. */
  #runs: { readonly run: WatchedRun; readonly startedAt: number }[] = [];
  #sweepAt = SWEEP_RUNS;
  readonly #limitMs: number;
  readonly #warn: (text: string) => void;
  #hasTimer = false;

  constructor(limitMs: number, warn: (text: string) => void) {
    this.#limitMs = limitMs;
    this.#warn = warn;
  }

  add(run: WatchedRun): void {
    if (this.#runs.push({ run, startedAt: performance.now() }) >= this.#sweepAt) this.#sweep();
    if (!this.#hasTimer) this.#checkIn(this.#limitMs);
  }

  #sweep(): void {
    this.#runs = this.#runs.filter(({ run }) => !run.hasEnded);
    this.#sweepAt = 2 * this.#runs.length + SWEEP_RUNS;
  }

  #checkIn(ms: number): void {
    this.#hasTimer = true;
    setTimeout(() => this.#check(), ms).unref?.();
  }

  #check(): void {
    this.#hasTimer = false;
    this.#sweep();
    const [oldest] = this.#runs;
    if (oldest === undefined) return;
    const { run, startedAt } = oldest;
    const runMs = Math.round(performance.now() - startedAt);
    this.#checkIn(runMs < this.#limitMs ? this.#limitMs - runMs : REPEAT_MS);
    if (runMs < this.#limitMs) return;
    this.#runs.shift();
    const text = `the handler of message ${run.seq} is still running after ${runMs} ms, and may hang; handlerTimeoutMs sets a limit`;
    try {
      this.#warn(text);
    } catch {
      // In a timer, the error would end the process.
      emitWarning(text);
    }
  }
}
