/**
 * Measures event loop delay. Quantiles cover the last one to two minutes, so that an alert reflects
 * current delay; sum and count are cumulative since startup.
 */
import { type ELDHistogram, monitorEventLoopDelay } from 'node:perf_hooks';
import type { Sample } from '../../wire/exposition.ts';

/** The sampling interval. */
export const RESOLUTION_MS = 20;
/** The monitor is reset by the first scrape after this long. */
const WINDOW_MS = 60_000;
const QUANTILES = [0.5, 0.9, 0.99];

type Monitor = Pick<ELDHistogram, 'count' | 'mean' | 'percentile' | 'reset' | 'enable'>;

export class LoopDelay {
  readonly #monitor: Monitor;
  /**
   * The end time and quantiles of the previous window, and the cumulative sum and count at that
   * time.
   */
  #before = { at: 0, quantiles: [0, 0, 0], sum: 0, count: 0 };

  constructor(monitor: Monitor = monitorEventLoopDelay({ resolution: RESOLUTION_MS })) {
    this.#monitor = monitor;
    monitor.enable();
  }

  /**
   * Returns the summary in seconds. Each quantile is the maximum of the current and the previous
   * window.
   */
  samples(now: number): Sample[] {
    const monitor = this.#monitor;
    const before = this.#before;
    const quantiles = QUANTILES.map((q) => seconds(monitor.percentile(q * 100)));
    const sum = before.sum + seconds(monitor.mean) * monitor.count;
    const count = before.count + monitor.count;
    if (now - before.at >= WINDOW_MS) {
      this.#before = { at: now, quantiles, sum, count };
      monitor.reset();
    }
    const larger = (i: number) => Math.max(quantiles[i] as number, before.quantiles[i] as number);
    return [
      ...QUANTILES.map((quantile, i): Sample => [larger(i), { quantile }]),
      [sum, {}, '_sum'],
      [count, {}, '_count'],
    ];
  }
}

/**
 * The monitor measures the time between samples; the delay is the part that exceeds the sampling
 * interval.
 */
function seconds(nanoseconds: number): number {
  return Math.max(0, nanoseconds / 1e6 - RESOLUTION_MS) / 1000 || 0;
}
