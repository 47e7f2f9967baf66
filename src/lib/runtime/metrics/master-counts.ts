/** What a master counts for its metrics: appends, how long they took, and what went to each secondary. */
import type { Accepted } from '../../core/appends.ts';
import type { WaitEnd } from '../../core/concerns/write-concern.ts';
import { Histogram } from './histogram.ts';

export class MasterCounts {
  /** At index `w - 1`: the appends that asked for `w` nodes. */
  readonly durations: Histogram[];
  messages = 0;
  duplicates = 0;
  /** By the names of secondaries and readers. */
  readonly #attempts = new Map<string, { opened: number; failed: number; sentBytes: number }>();

  constructor(secondaries: readonly { readonly id: string }[]) {
    this.durations = Array.from({ length: 1 + secondaries.length }, () => new Histogram());
  }

  accepted({ count, isDuplicate }: Accepted): void {
    if (isDuplicate) this.duplicates += 1;
    else this.messages += count;
  }

  /** A wait that so many appends share has ended after `ms`. */
  ended(w: number, end: WaitEnd, ms: number, appends: number): void {
    if (end !== 'holds') return;
    // Members may have come.
    while (this.durations.length < w) this.durations.push(new Histogram());
    this.durations[w - 1]?.observe(ms / 1000, appends);
  }

  of(secondary: string) {
    const counts = this.#attempts.get(secondary) ?? { opened: 0, failed: 0, sentBytes: 0 };
    this.#attempts.set(secondary, counts);
    return counts;
  }
}
