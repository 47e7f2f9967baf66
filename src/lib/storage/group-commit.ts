/**
 * Group commit: decides when written entries are durable. A sync takes far longer than a write, so there is one sync at
 * a time, and all writes during a sync share the next one. A finished sync makes durable what was written before it
 * began. It says nothing about the file's name. So before entries count, the log must still be at its place, where
 * the next start looks for it.
 */
import type { Segments } from './segments.ts';

export interface SyncOutcome {
  /** More entries are durable. */
  readonly onSynced: () => void;
  /** A sync failed, or the log is not at its place: what the disk holds is unknown, and no later sync can tell. */
  readonly onFailed: (error: Error) => void;
}

/** Which entries a log on disk has. */
export interface Extent {
  /** The seq of the first entry. */
  readonly start: number;
  /** The seq of the last entry. */
  readonly length: number;
}

export class GroupCommit {
  readonly #segments: Segments;
  /** Whether a write counts only once it is on the disk. */
  readonly #isSynced: boolean;
  readonly #outcome: SyncOutcome;
  /** What was written, which may not be durable yet. */
  written: Extent;
  /** What the next start finds, whatever happens. */
  durable: Extent;
  /** Counts calls of `settle`, after which the result of a sync that began before does not count. */
  #incarnation = 0;
  #isBusy = false;
  /** Whether the place of the log was checked in this turn of the event loop. */
  #isChecked = false;
  hasFailed = false;
  #whenIdle: (() => void)[] = [];

  constructor(segments: Segments, isSynced: boolean, outcome: SyncOutcome, extent: Extent) {
    this.#segments = segments;
    this.#isSynced = isSynced;
    this.#outcome = outcome;
    this.written = extent;
    this.durable = this.written;
    // The previous process may have died between writing a trim record and removing the files.
    segments.trim(extent.start);
  }

  /** Notes what was written, and syncs it. */
  wrote({ start = this.written.start, length = this.written.length }: Partial<Extent>): void {
    this.written = { start, length };
    if (!this.#isSynced) this.#settled(this.written);
    else if (!this.#isBusy) {
      this.#isBusy = true;
      // All appends of this turn of the event loop share the sync.
      setImmediate(() => this.#sync());
    }
  }

  /** Checks that the log is still at its place, and fails if it is not. */
  check(): boolean {
    try {
      this.#segments.mustBeThere();
    } catch (error) {
      this.fail(error as Error);
    }
    return !this.hasFailed;
  }

  /** Notes that the log now has exactly these entries, all of them durable. */
  settle(extent: Partial<Extent>): void {
    this.#incarnation += 1;
    this.written = { ...this.written, ...extent };
    this.#settled(this.written);
  }

  /** The log is durable to this extent, so the files before it are not needed any more. */
  #settled(extent: Extent): void {
    this.durable = extent;
    // Also if the start is unchanged: a fully trimmed file can be removed only after a new file follows it.
    this.#segments.trim(extent.start);
  }

  /** As `check`, but once for all appends of a turn of the event loop, whose answers leave together. */
  checkOnce(): boolean {
    if (this.#isChecked) return !this.hasFailed;
    this.#isChecked = true;
    setImmediate(() => {
      this.#isChecked = false;
    });
    return this.check();
  }

  /** Fails for good, after any failed sync. */
  fail(error: Error): void {
    if (this.hasFailed) return;
    this.hasFailed = true;
    this.#outcome.onFailed(error);
  }

  /** Resolves when no sync is running or due. */
  idle(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isBusy) this.#whenIdle.push(resolve);
      else resolve();
    });
  }

  #sync(): void {
    if (this.hasFailed || this.durable === this.written) {
      this.#isBusy = false;
      for (const resolve of this.#whenIdle.splice(0)) resolve();
      return;
    }
    const written = this.written;
    const incarnation = this.#incarnation;
    this.#segments.syncLater((error) => {
      if (error !== null) this.fail(error);
      else if (incarnation === this.#incarnation && this.check()) {
        this.#settled(written);
        this.#outcome.onSynced();
      }
      this.#sync();
    });
  }
}
