/**
 * The files of a log on disk, one behind the other: only the last one grows, and whole ones are removed when retention has
 * trimmed their entries. A sync must reach all files in their order before an entry in the last one counts. Until then the
 * name of a file ends with `.unsynced`: if a crash tears the file before it, nothing in it was ever acknowledged.
 */
import { type Directory, type SegmentName, segmentFile } from './directory.ts';
import type { LogFile } from './log-file.ts';

export interface Segment extends SegmentName {
  /** Null once it is followed by another file, and synced. */
  file: LogFile | null;
}

type Done = (error: Error | null) => void;

export class Segments {
  readonly #directory: Directory;
  /** In their order; none before the first log begins. */
  #segments: Segment[];
  /** How often names have changed, and how many of these changes are durable. */
  #names = { changed: 0, synced: 0 };
  /** The log's start and last file at the last `trim` that left no obsolete file; null before. */
  #trimmed: { readonly start: number; readonly last: Segment | undefined } | null = null;

  constructor(directory: Directory, segments: readonly Segment[]) {
    this.#directory = directory;
    this.#segments = [...segments];
    // A sync closes all files but the last. With `FSYNC=never` there is no sync, and `trim` keeps every open file.
    if (!directory.isSynced) for (const segment of this.#segments.slice(0, -1)) finish(segment);
  }

  /** Bytes in the last file. */
  get lastBytes(): number {
    return this.#last.end;
  }

  /** The last file. The core begins a log before it writes or promises anything. */
  get #last(): LogFile {
    const file = this.#segments.at(-1)?.file;
    if (file === undefined || file === null) throw new RangeError('the log was not begun');
    return file;
  }

  /** Throws unless the next start would find the log here; see `Directory.mustHold`. */
  mustBeThere(): void {
    const last = this.#segments.at(-1);
    this.#directory.mustHold(last?.file ?? null, last === undefined ? '' : segmentFile(last));
  }

  /** Writes at the end of the last file; false if there is no room. */
  write(bytes: Uint8Array): boolean {
    return this.#last.write(bytes);
  }

  /** Goes on in a new file that begins with `head`. False if there is no room: then nothing has changed. */
  follow(firstSeq: number, head: Uint8Array): boolean {
    // What a failed write has left would be taken for a torn end, and this file dropped with all that follows.
    if (!this.write(new Uint8Array())) return false;
    const segment = this.#create(firstSeq, head);
    if (segment === null) return false;
    // Without syncs nothing is left to be done for the file before.
    if (!this.#directory.isSynced) finish(this.#segments.at(-1) as Segment);
    this.#segments.push(segment);
    return true;
  }

  /**
   * Replaces the log by a new file that begins with `head`, in one step. Throws if it cannot be synced.
   *
   * @param keepAs the name of the log whose files stay for people to look at; null if they go
   * @returns false if there is no room: then nothing has changed
   */
  beginAnew(firstSeq: number, head: Uint8Array, keepAs: string | null): boolean {
    const segment = this.#create(firstSeq, head);
    if (segment === null) return false;
    const old = this.#segments;
    this.#segments = [segment];
    for (const { file } of old) file?.close();
    this.sync();
    if (keepAs !== null) this.#directory.setAside(old, keepAs);
    else for (const one of old) this.#directory.removeLater(segmentFile(one));
    return true;
  }

  #create(firstSeq: number, head: Uint8Array): Segment | null {
    const number = (this.#segments.at(-1)?.number ?? 0) + 1;
    const name = { number, firstSeq, isSynced: false };
    const file = this.#directory.createFile(segmentFile(name), head);
    this.#names.changed += 1;
    return file && { ...name, file };
  }

  /** Syncs the last file, also with `FSYNC=never`. Throws if that fails. */
  syncLast(): void {
    this.#last.sync();
  }

  /** Syncs everything that was written. Throws if that fails. */
  sync(): void {
    if (!this.#directory.isSynced) return;
    const open = this.#open();
    for (const { file } of open) file?.sync();
    this.#confirm(open);
    const { changed, synced } = this.#names;
    if (changed === synced) return;
    this.#directory.sync();
    this.#names.synced = changed;
  }

  /** Syncs what was written up to now, and calls back. */
  syncLater(done: Done): void {
    const open = this.#open();
    const syncFrom = (index: number): void => {
      const segment = open[index];
      const next = (error: Error | null) => (error === null ? syncFrom(index + 1) : done(error));
      if (segment === undefined) this.#syncNames(open, done);
      // `sync` came before, or another log has begun.
      else if (segment.file === null || !this.#segments.includes(segment)) next(null);
      else segment.file.syncLater(next);
    };
    syncFrom(0);
  }

  #open(): Segment[] {
    return this.#segments.filter(({ file }) => file !== null);
  }

  #syncNames(open: readonly Segment[], done: Done): void {
    this.#confirm(open);
    const { changed, synced } = this.#names;
    if (changed === synced) {
      done(null);
      return;
    }
    this.#directory.syncLater((error) => {
      if (error === null) this.#names.synced = Math.max(this.#names.synced, changed);
      done(error);
    });
  }

  /** These files were synced; all but the last of them are written no more. */
  #confirm(synced: readonly Segment[]): void {
    const present = synced.filter((segment) => this.#segments.includes(segment));
    const unnamed = present.filter(({ isSynced }) => !isSynced);
    for (const segment of unnamed) {
      const named = { ...segment, isSynced: true };
      // Without a new name nothing is lost, and the next sync tries again.
      if (!this.#directory.rename(segmentFile(segment), segmentFile(named))) return;
      segment.isSynced = true;
      this.#names.changed += 1;
    }
    for (const segment of present.slice(0, -1)) finish(segment);
  }

  /** Removes the files that a log which begins at `start` does not need. Cheap if nothing has changed. */
  trim(start: number): void {
    const last = this.#segments.at(-1);
    if (this.#trimmed?.start === start && this.#trimmed.last === last) return;
    const needed = this.#segments.findLastIndex(({ firstSeq }) => firstSeq <= start);
    for (const segment of this.#segments.slice(0, Math.max(0, needed))) {
      if (segment.file !== null) return;
      this.#segments.shift();
      this.#directory.removeLater(segmentFile(segment));
    }
    this.#trimmed = { start, last };
  }

  /** Closes the files. */
  close(): void {
    for (const { file } of this.#segments) file?.close();
  }
}

/** Closes a file that is written no more. */
function finish(segment: Segment): void {
  segment.file?.close();
  segment.file = null;
}
