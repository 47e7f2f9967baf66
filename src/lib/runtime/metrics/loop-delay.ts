/**
 * How late the event loop is. Quantiles are those of the last minute or two, so that an alert fires while it is late; sum
 * and count are those since the start.
 */
import { type IntervalHistogram, monitorEventLoopDelay } from 'node:perf_hooks';
import type { Sample } from '../../wire/exposition.ts';

/** How often the delay is measured, in ms. */
export const RESOLUTION_MS = 20;
/** The monitor begins anew at the first read after so long, in ms. */
const WINDOW_MS = 60_000;
const QUANTILES = [0.5, 0.9, 0.99];

type Monitor = Pick<IntervalHistogram, 'count' | 'mean' | 'percentile' | 'reset' | 'enable'>;

export class LoopDelay {
  readonly #monitor: Monitor;
  /** When the last window ended, its quantiles, and sum and count until then. */
  #before = { at: 0, quantiles: [0, 0, 0], sum: 0, count: 0 };

  constructor(monitor: Monitor = monitorEventLoopDelay({ resolution: RESOLUTION_MS })) {
    this.#monitor = monitor;
    monitor.enable();
  }

  /** The summary, in seconds. Each quantile is the larger one of this window and the last. */
  samples(now: number): Sample[] {
    const [monitor, before] = [this.#monitor, this.#before];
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

/** The monitor measures the time between two samples; the delay is what exceeds the resolution. */
function seconds(nanoseconds: number): number {
  return Math.max(0, nanoseconds / 1e6 - RESOLUTION_MS) / 1000 || 0;
}
