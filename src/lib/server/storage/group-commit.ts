/**
 * Group commit: decides when written entries are durable. A sync is far slower than a write, so
 * only one runs at a time, and all writes made during a sync share the next one. A sync covers the
 * data written before it started, but does not prove that the file still has its name. Entries
 * therefore count as durable only after a check that the log is still where a restart would look
 * for it.
 */
import type { FilePosition, Segments } from './segments.ts';

export interface SyncListener {
  /** Called when more entries have become durable. */
  readonly onSynced: () => void;
  /**
   * Called when a sync fails, a write fails for good, or the log is no longer in place. The disk's
   * contents are then unknown, and a later sync proves nothing.
   */
  readonly onFailed: (error: Error) => void;
}

export interface CommitListener extends SyncListener {
  /** Called before `onSynced`, with the place up to which the files are durable. May throw. */
  readonly onDurable: (end: FilePosition) => void;
}

/** The range of entries in a log on disk. */
export interface Extent {
  /** The seq of the first entry. */
  readonly start: number;
  /** The seq of the last entry. */
  readonly length: number;
}

export class GroupCommit {
  readonly #segments: Segments;
  /** Whether writes must be synced to count as durable (`FSYNC=always`). */
  readonly #isSynced: boolean;
  readonly #listener: CommitListener;
  /** The written range, which may not be durable yet. */
  written: Extent;
  /** The range that survives a crash. */
  durable: Extent;
  /** Incremented by `settle`, to invalidate the result of a sync in flight. */
  #generation = 0;
  #isBusy = false;
  /** Whether the last write found no sync scheduled or running. */
  #wasAlone = false;
  /** Whether `checkOnce` has run in this event loop iteration. */
  #isChecked = false;
  hasFailed = false;
  #whenIdle: (() => void)[] = [];

  constructor(segments: Segments, isSynced: boolean, listener: CommitListener, extent: Extent) {
    this.#segments = segments;
    this.#isSynced = isSynced;
    this.#listener = listener;
    this.written = extent;
    this.durable = this.written;
    // The previous process may have died between writing a trim record and removing the files.
    segments.trim(extent.start);
  }

  /** Records a write and schedules a sync. */
  wrote({ start = this.written.start, length = this.written.length }: Partial<Extent>): void {
    this.written = { start, length };
    if (!this.#isSynced) this.#settled(this.written);
    const wasAlone = this.#wasAlone;
    this.#wasAlone = !this.#isBusy;
    if (this.#isBusy) return;
    this.#isBusy = true;
    // A lone writer has no other write to wait for. Its sync overlaps with the rest of the append,
    // such as sending it to the secondaries.
    if (wasAlone && this.#isSynced) {
      this.#sync();
      return;
    }
    // All appends of this event loop iteration share the sync.
    setImmediate(() => {
      if (!this.#isSynced) this.reportDurable();
      this.#sync();
    });
  }

  /** Reports that the files are durable up to `end`. Returns false after any failure. */
  reportDurable(end = this.#segments.end): boolean {
    return this.guard(() => end === null || this.#listener.onDurable(end));
  }

  /**
   * Calls `write`, which returns false if the disk is full. If it throws, fails permanently.
   * Returns whether it has succeeded.
   */
  guard(write: () => unknown): boolean {
    if (this.hasFailed) return false;
    try {
      return write() !== false;
    } catch (error) {
      this.fail(error as Error);
      return false;
    }
  }

  /**
   * Checks that the log is still in place, and fails permanently if it is not. Returns false after
   * any failure.
   */
  check(): boolean {
    return this.guard(() => this.#segments.assertInPlace());
  }

  /** Records that the log now consists of exactly these entries, all of them durable. */
  settle(extent: Partial<Extent>): void {
    this.#generation += 1;
    this.written = { ...this.written, ...extent };
    this.#settled(this.written);
  }

  /** Marks `extent` as durable and removes the segments before its start. */
  #settled(extent: Extent): void {
    this.durable = extent;
    // Also if the start is unchanged: a fully trimmed file can be removed only after a new file
    // follows it.
    this.#segments.trim(extent.start);
  }

  /**
   * Like `check`, but only once per event loop iteration, whose responses are all sent together.
   */
  checkOnce(): boolean {
    if (this.#isChecked) return !this.hasFailed;
    this.#isChecked = true;
    setImmediate(() => {
      this.#isChecked = false;
    });
    return this.check();
  }

  /** Enters the permanent failed state and notifies the listener once. */
  fail(error: Error): void {
    if (this.hasFailed) return;
    this.hasFailed = true;
    this.#listener.onFailed(error);
  }

  /** Resolves when no sync is running or scheduled. */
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
    const generation = this.#generation;
    const { end } = this.#segments;
    this.#segments.syncAsync((error) => {
      try {
        if (error !== null) this.fail(error);
        else if (generation === this.#generation && this.check() && this.reportDurable(end)) {
          this.#settled(written);
          this.#listener.onSynced();
        }
      } finally {
        // A defect in the listener must not end all syncs.
        this.#sync();
      }
    });
  }
}
