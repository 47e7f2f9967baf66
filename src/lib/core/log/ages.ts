/**
 * The approximate age of log entries, from periodic samples of the log length. When there are too
 * many samples, close neighbours are merged into the later one. An entry may therefore appear
 * younger than it is, by a small fraction of the time that the log covers, but never older. Time
 * advances only while a node has the log open, so changing the wall clock cannot cause deletions.
 */

/** The log length at a point in time, in ms on the core's clock. */
export interface LengthAt {
  readonly length: number;
  readonly at: number;
}

/** The maximum number of samples. */
export const NOTES_MAX = 1024;

export class Ages {
  #notes: LengthAt[] = [];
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
  constructor(before: readonly LengthAt[] = []) {
    this.#openBeforeMs = before.at(-1)?.at ?? 0;
    this.#notes = [...before];
  }

  /** The retained samples, oldest first. */
  get notes(): readonly LengthAt[] {
    return this.#notes;
  }

  /** Records the current length of the log. */
  note(length: number, now: number): void {
    if (this.#startedAt === null) this.#start(now);
    if (length <= (this.#notes.at(-1)?.length ?? 0)) return;
    this.#add({ length, at: now });
    if (this.#notes.length <= NOTES_MAX) return;
    const notes = this.#notes;
    this.#gapMs = (4 * (now - (notes[0] as LengthAt).at)) / NOTES_MAX;
    this.#notes = [];
    for (const note of notes) this.#add(note);
  }

  /**
   * Rebases the samples of earlier incarnations onto the core's clock, as if no time had passed
   * between incarnations.
   */
  #start(now: number): void {
    this.#startedAt = now;
    const before = this.#notes;
    this.#notes = [];
    for (const { length, at } of before) this.note(length, at + now - this.#openBeforeMs);
  }

  /**
   * How long the log has been open across all incarnations, in ms. Requires an earlier call of
   * `record`.
   */
  openMs(now: number): number {
    return this.#openBeforeMs + now - (this.#startedAt as number);
  }

  #add(note: LengthAt): void {
    const before = this.#notes.at(-2);
    if (before !== undefined && note.at - before.at < this.#gapMs) this.#notes.pop();
    this.#notes.push(note);
  }

  /**
   * A lower bound on the log length at `time`: all entries up to that seq are at least that old.
   */
  lengthAt(time: number): number {
    let length = 0;
    for (const note of this.#notes) {
      if (note.at > time) break;
      length = note.length;
    }
    return length;
  }

  /**
   * An upper bound on when the entry at `seq` was appended; Infinity if no sample covers it yet.
   */
  timeOf(seq: number): number {
    return this.#notes.find(({ length }) => length >= seq)?.at ?? Number.POSITIVE_INFINITY;
  }

  /** Drops the samples beyond `length`, because other entries will take those seqs. */
  truncate(length: number): void {
    while ((this.#notes.at(-1)?.length ?? 0) > length) this.#notes.pop();
  }

  /** Drops the samples of entries before `start`. */
  trim(start: number): void {
    const first = this.#notes.findIndex(({ length }) => length >= start);
    this.#notes.splice(0, first < 0 ? this.#notes.length : first);
  }
}
