/**
 * The approximate age of log entries, from periodic samples of the log length. When there are too
 * many samples, close neighbours are merged into the later one. An entry may therefore appear
 * younger than it is, by a small fraction of the time that the log covers, but never older. Time
 * advances only while a node has the log open, so changing the wall clock cannot cause deletions.
 */

/** The log length at a point in time, in ms on the core's clock. */
export interface LengthSample {
  readonly length: number;
  readonly at: number;
}

/** The maximum number of samples. */
export const SAMPLES_MAX = 1024;

export class AgeIndex {
  #samples: LengthSample[] = [];
  /** How long earlier incarnations had the log open, in ms. */
  readonly #openBeforeMs: number;
  /** When this incarnation took its first sample, on the core's clock; null before that. */
  #startedAt: number | null = null;
  /** The minimum time between the first and the last of any three consecutive samples, in ms. */
  #gapMs = 0;

  /**
   * @param before the samples of earlier incarnations, timed by how long the log had been open, in
   *   ms
   */
  constructor(before: readonly LengthSample[] = []) {
    this.#openBeforeMs = before.at(-1)?.at ?? 0;
    this.#samples = [...before];
  }

  /** The retained samples, oldest first. */
  get samples(): readonly LengthSample[] {
    return this.#samples;
  }

  /** Records the current length of the log. */
  record(length: number, now: number): void {
    if (this.#startedAt === null) this.#start(now);
    if (length <= (this.#samples.at(-1)?.length ?? 0)) return;
    this.#add({ length, at: now });
    if (this.#samples.length <= SAMPLES_MAX) return;
    const samples = this.#samples;
    this.#gapMs = (4 * (now - (samples[0] as LengthSample).at)) / SAMPLES_MAX;
    this.#samples = [];
    for (const sample of samples) this.#add(sample);
  }

  /**
   * Rebases the samples of earlier incarnations onto the core's clock, as if no time had passed
   * between incarnations.
   */
  #start(now: number): void {
    this.#startedAt = now;
    const before = this.#samples;
    this.#samples = [];
    for (const { length, at } of before) this.record(length, at + now - this.#openBeforeMs);
  }

  /**
   * How long the log has been open across all incarnations, in ms. Requires an earlier call of
   * `record`.
   */
  openMs(now: number): number {
    return this.#openBeforeMs + now - (this.#startedAt as number);
  }

  #add(sample: LengthSample): void {
    const before = this.#samples.at(-2);
    if (before !== undefined && sample.at - before.at < this.#gapMs) this.#samples.pop();
    this.#samples.push(sample);
  }

  /**
   * A lower bound on the log length at `time`: all entries up to that seq are at least that old.
   */
  estimateLength(time: number): number {
    let length = 0;
    for (const sample of this.#samples) {
      if (sample.at > time) break;
      length = sample.length;
    }
    return length;
  }

  /**
   * An upper bound on when the entry at `seq` was appended; Infinity if no sample covers it yet.
   */
  estimateTime(seq: number): number {
    return this.#samples.find(({ length }) => length >= seq)?.at ?? Number.POSITIVE_INFINITY;
  }

  /** Drops the samples beyond `length`, because other entries will take those seqs. */
  truncate(length: number): void {
    while ((this.#samples.at(-1)?.length ?? 0) > length) this.#samples.pop();
  }

  /** Drops the samples of entries before `start`. */
  trim(start: number): void {
    const first = this.#samples.findIndex(({ length }) => length >= start);
    this.#samples.splice(0, first < 0 ? this.#samples.length : first);
  }
}
