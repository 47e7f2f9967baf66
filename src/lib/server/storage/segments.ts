/**
 * The segment files of a log. Only the last segment grows, and retention removes whole segments. An
 * entry is durable only after all segments up to its own have been synced in order. Until then a
 * new segment's name ends in `.unsynced`: if a crash tears the preceding segment, nothing in the
 * new one was ever acknowledged.
 */
import { type Directory, indexFile, type SegmentName, segmentFile } from './directory.ts';
import type { LogFile } from './log-file.ts';

export interface Segment extends SegmentName {
  /** Null once the segment has been rolled and synced. */
  file: LogFile | null;
  isRemoved?: boolean;
}

/** A place in the log's files. Places only increase, even when the log is truncated or replaced. */
export interface FilePosition {
  /** The number of a segment. */
  readonly segment: number;
  readonly bytes: number;
}

type Done = (error: Error | null) => void;

export class Segments {
  readonly #directory: Directory;
  /** In log order; empty before the first log is created. */
  #segments: Segment[];
  /** The number of directory changes, and how many of them are durable. */
  #names = { changed: 0, synced: 0 };
  /** The log's start on disk and in memory. A file is obsolete once both have passed it. */
  #starts = { durable: 1, read: 1 };
  /**
   * The log's start and last file when it last had no obsolete file; null before the first check.
   */
  #trimmed: { readonly start: number; readonly last: Segment | undefined } | null = null;

  constructor(directory: Directory, segments: readonly Segment[]) {
    this.#directory = directory;
    this.#segments = [...segments];
  }

  /** The active segment, which `roll` seals. */
  get last(): Segment {
    return this.#segments.at(-1) as Segment;
  }

  /** The end of the active segment; null before the first log is created. */
  get end(): FilePosition | null {
    if (this.#segments.length === 0) return null;
    return { segment: this.last.number, bytes: this.lastBytes };
  }

  /** The size of the active segment. */
  get lastBytes(): number {
    return this.activeFile.end;
  }

  /** The active segment. The core creates a log before it writes or promises anything. */
  get activeFile(): LogFile {
    const file = this.#segments.at(-1)?.file;
    if (file === undefined || file === null)
      throw new RangeError('the log has not been created yet');
    return file;
  }

  /** Throws unless a restart would find the log here; see `Directory.assertInPlace`. */
  assertInPlace(): void {
    const last = this.#segments.at(-1);
    this.#directory.assertInPlace(last?.file ?? null, last === undefined ? '' : segmentFile(last));
  }

  /**
   * Starts a new segment that begins with `head`. Returns false, with nothing changed, if the disk
   * is full. Throws if it has failed.
   */
  roll(firstSeq: number, head: Uint8Array): boolean {
    // An empty write truncates the remains of a failed write. Recovery would take them for a torn
    // tail, and drop the new segment and all later ones.
    if (!this.activeFile.write(new Uint8Array())) return false;
    const segment = this.#create(firstSeq, head);
    if (segment === null) return false;
    // With `FSYNC=never` the previous segment needs no sync, so close it now.
    if (!this.#directory.isSynced) closeSegment(this.#segments.at(-1) as Segment);
    this.#segments.push(segment);
    return true;
  }

  /**
   * Atomically replaces the log with a new segment that begins with `head`. Throws if the sync
   * fails.
   *
   * @param archiveAs the log id under which the old segments are archived for inspection; null to
   *   delete them
   * @returns false, with nothing changed, if the disk is full
   */
  reset(firstSeq: number, head: Uint8Array, archiveAs: string | null): boolean {
    const segment = this.#create(firstSeq, head);
    if (segment === null) return false;
    const old = this.#segments;
    this.#segments = [segment];
    for (const { file } of old) file?.close();
    this.sync();
    this.#starts = { durable: firstSeq, read: firstSeq };
    if (archiveAs !== null) this.#directory.archiveSegments(old, archiveAs);
    for (const oldSegment of old) this.#remove(oldSegment, archiveAs === null);
    return true;
  }

  #create(firstSeq: number, head: Uint8Array): Segment | null {
    const number = (this.#segments.at(-1)?.number ?? 0) + 1;
    const name = { number, firstSeq, isSynced: false };
    const file = this.#directory.createLogFile(segmentFile(name), head);
    this.#names.changed += 1;
    return file && { ...name, file };
  }

  /** Syncs the active segment, even with `FSYNC=never`. Throws on failure. */
  syncLast(): void {
    this.activeFile.sync();
  }

  /** Syncs all open segments, and the directory if it has changed. Throws on failure. */
  sync(): void {
    if (!this.#directory.isSynced) return;
    const open = this.#open();
    for (const { file } of open) file?.sync();
    this.#markSynced(open);
    const { changed, synced } = this.#names;
    if (changed === synced) return;
    this.#directory.sync();
    this.#names.synced = changed;
  }

  /** Syncs everything written so far, without blocking. */
  syncAsync(done: Done): void {
    const open = this.#open();
    const syncFrom = (index: number): void => {
      const segment = open[index];
      const next = (error: Error | null) => (error === null ? syncFrom(index + 1) : done(error));
      if (segment === undefined) this.#syncNames(open, done);
      // A blocking `sync` has already closed the segment, or the log has been replaced.
      else if (segment.file === null || !this.#segments.includes(segment)) next(null);
      else segment.file.syncAsync(next);
    };
    syncFrom(0);
  }

  #open(): Segment[] {
    return this.#segments.filter(({ file }) => file !== null);
  }

  #syncNames(open: readonly Segment[], done: Done): void {
    try {
      this.#markSynced(open);
    } catch (error) {
      done(error as Error);
      return;
    }
    const { changed, synced } = this.#names;
    if (changed === synced) {
      done(null);
      return;
    }
    this.#directory.syncAsync((error) => {
      if (error === null) this.#names.synced = Math.max(this.#names.synced, changed);
      done(error);
    });
  }

  /** Removes the `.unsynced` suffix from these synced segments, and closes all but the last. */
  #markSynced(synced: readonly Segment[]): void {
    const present = synced.filter((segment) => this.#segments.includes(segment));
    const toRename = present.filter(({ isSynced }) => !isSynced);
    for (const segment of toRename) {
      const renamed = { ...segment, isSynced: true };
      // A full disk may reject the rename. That loses nothing, and the next sync retries it.
      if (!this.#directory.rename(segmentFile(segment), segmentFile(renamed))) return;
      segment.isSynced = true;
      this.#names.changed += 1;
    }
    for (const segment of present.slice(0, -1)) closeSegment(segment);
  }

  /** Records that a trim to `start` is durable. */
  trim(start: number): void {
    this.#starts.durable = start;
    this.#removeObsolete();
  }

  /** Records that the entries before `start` are no longer read. */
  release(start: number): void {
    this.#starts.read = start;
    this.#removeObsolete();
  }

  /** Removes the segments that lie entirely before the start. Cheap if nothing has changed. */
  #removeObsolete(): void {
    const start = Math.min(this.#starts.durable, this.#starts.read);
    const last = this.#segments.at(-1);
    if (this.#trimmed?.start === start && this.#trimmed.last === last) return;
    const needed = this.#segments.findLastIndex(({ firstSeq }) => firstSeq <= start);
    for (const segment of this.#segments.slice(0, Math.max(0, needed))) {
      if (segment.file !== null) return;
      this.#segments.shift();
      this.#remove(segment, true);
    }
    this.#trimmed = { start, last };
  }

  #remove(segment: Segment, withEntries: boolean): void {
    segment.isRemoved = true;
    this.#directory.remove(indexFile(segment));
    if (withEntries) this.#directory.removeAsync(segmentFile(segment));
  }

  /** Closes all segments. */
  close(): void {
    for (const { file } of this.#segments) file?.close();
  }
}

/** Closes a segment that will not be written again. */
export function closeSegment(segment: Segment): void {
  segment.file?.close();
  segment.file = null;
}
