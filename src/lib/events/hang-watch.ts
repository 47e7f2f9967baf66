/**
 * Warns about a handler that seems to hang, which blocks its key for ever. The client does that only
 * for a worker without `handlerTimeoutMs`, and `work` must set that option to get a signal.
 */
import { emitWarning } from './warning.ts';

/** The least time between two warnings, in ms. */
const REPEAT_MS = 60_000;

export class HangWatch {
  /** When each running handler has started, oldest first. */
  readonly #running = new Map<{ readonly seq: number }, number>();
  readonly #limitMs: number;
  readonly #warn: (text: string) => void;
  #hasTimer = false;

  constructor(limitMs: number, warn: (text: string) => void) {
    this.#limitMs = limitMs;
    this.#warn = warn;
  }

  add(entry: { readonly seq: number }): void {
    this.#running.set(entry, performance.now());
    if (!this.#hasTimer) this.#checkIn(this.#limitMs);
  }

  delete(entry: { readonly seq: number }): void {
    this.#running.delete(entry);
  }

  #checkIn(ms: number): void {
    this.#hasTimer = true;
    setTimeout(() => this.#check(), ms).unref?.();
  }

  #check(): void {
    this.#hasTimer = false;
    const [oldest] = this.#running;
    if (oldest === undefined) return;
    const [entry, startedAt] = oldest;
    const runMs = Math.round(performance.now() - startedAt);
    this.#checkIn(runMs < this.#limitMs ? this.#limitMs - runMs : REPEAT_MS);
    if (runMs < this.#limitMs) return;
    this.#running.delete(entry);
    const text = `the handler of message ${entry.seq} is still running after ${runMs} ms, and may hang; handlerTimeoutMs sets a limit`;
    try {
      this.#warn(text);
    } catch {
      // In a timer, the error would end the process.
      emitWarning(text);
    }
  }
}
