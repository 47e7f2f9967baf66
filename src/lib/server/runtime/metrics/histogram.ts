/** A histogram of durations. Recording a value takes a few nanoseconds. */
import type { Sample } from '../../wire/exposition.ts';

/** Bucket upper bounds in seconds, from one event loop iteration to a long wait. */
const BOUNDS = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
  30, 60,
];

export class Histogram {
  /** `#counts[i]` counts the values in (`BOUNDS[i - 1]`, `BOUNDS[i]`]. */
  readonly #counts: number[] = BOUNDS.map(() => 0);
  #sum = 0;
  #count = 0;

  /** Records a duration `times` times. */
  observe(seconds: number, times = 1): void {
    let i = 0;
    while (i < BOUNDS.length && seconds > (BOUNDS[i] as number)) i += 1;
    if (i < BOUNDS.length) this.#counts[i] = (this.#counts[i] as number) + times;
    this.#sum += seconds * times;
    this.#count += times;
  }

  /** Returns Prometheus samples with cumulative buckets. */
  samples(labels: Readonly<Record<string, number>>): Sample[] {
    let cumulative = 0;
    const buckets = BOUNDS.map((le, i): Sample => {
      cumulative += this.#counts[i] as number;
      return [cumulative, { ...labels, le }, '_bucket'];
    });
    return [
      ...buckets,
      [this.#count, { ...labels, le: '+Inf' }, '_bucket'],
      [this.#sum, labels, '_sum'],
      [this.#count, labels, '_count'],
    ];
  }
}
