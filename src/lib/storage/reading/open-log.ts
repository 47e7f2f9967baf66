/**
 * Opens the log in a directory: finds the files that it needs, reads them in their order, and removes what a crash has left
 * over. A trimmed log may begin with any file, because each says what must be known of those before it.
 */
import { type Directory, NEXT_NAME, type SegmentName, segmentFile } from '../directory.ts';
import { cannotUse, codeOf, EXIT_IO, isFull, StorageError, writeAll } from '../disk.ts';
import { LogFile } from '../log-file.ts';
import { type Segment, Segments } from '../segments.ts';
import { linesOf } from './line-reader.ts';
import { damageOf, type FileEnd, readFile } from './reader.ts';
import { RestoredLog } from './restored-log.ts';

/** What a crash left incomplete and was dropped: its bytes, and the seq of the first entry that it may have had. */
export interface Dropped {
  readonly bytes: number;
  readonly fromSeq: number;
}

export interface OpenedLog {
  readonly segments: Segments;
  /** Without a `logId` if there is no log. */
  readonly restored: RestoredLog;
  readonly dropped: Dropped | null;
  /** Whether whole files were dropped. Their entries had counted if nothing is synced (`FSYNC=never`). */
  readonly hasLostFiles: boolean;
}

/** Enough to read a header at once. */
const HEADER_BYTES = 64 * 1024;
/** So many bytes of a file are read at once. */
const CHUNK_BYTES = 4 * 1024 * 1024;

/** Opens and reads the log, and syncs it: a process that died may have written it without a sync. */
export function openLog(directory: Directory): OpenedLog {
  directory.remove(NEXT_NAME);
  const opener = new LogOpener(directory);
  try {
    return opener.open();
  } catch (error) {
    opener.close();
    throw error;
  }
}

class LogOpener {
  readonly #directory: Directory;
  /** All files are read through the same memory, because its first use takes longer than the reading. */
  readonly #buffer = Buffer.allocUnsafeSlow(CHUNK_BYTES);
  #restored = new RestoredLog();
  #opened: Segment[] = [];
  #droppedBytes = 0;
  #hasLostFiles = false;

  constructor(directory: Directory) {
    this.#directory = directory;
  }

  close(): void {
    for (const { file } of this.#opened) file?.close();
    this.#opened = [];
  }

  open(): OpenedLog {
    const names = this.#begunFiles();
    const last = names.at(-1);
    const needed = last === undefined ? [] : neededOf(names, this.#header(last).start);
    const firstUnsure = this.#firstUnsureOf(needed);
    for (const [index, name] of needed.entries()) {
      if (this.#read(name, needed[index + 1], index >= firstUnsure)) continue;
      // Without the files behind it the log may need more of those before it.
      this.#drop(needed.slice(index + (this.#restored.hasHeader ? 1 : 0)));
      this.close();
      this.#restored = new RestoredLog();
      return this.open();
    }
    this.#refuseGap();
    const restored = this.#restored;
    const segments = new Segments(this.#directory, this.#opened);
    this.#sync(segments);
    this.#leave(names.slice(0, names.length - needed.length));
    const bytes = this.#droppedBytes;
    const dropped = bytes === 0 ? null : { bytes, fromSeq: restored.nextSeq };
    return { segments, restored, dropped, hasLostFiles: this.#hasLostFiles };
  }

  /** The files in their order, without a last one whose header a crash left incomplete. */
  #begunFiles(): SegmentName[] {
    const names = this.#directory.segments();
    for (let last = names.at(-1); last !== undefined; last = names.at(-1)) {
      if (this.#header(last).hasHeader) break;
      names.pop();
      this.#drop([last]);
    }
    return names;
  }

  /** What the first record of a file says. */
  #header(name: SegmentName): RestoredLog {
    const { disk } = this.#directory;
    const header = new RestoredLog();
    const path = this.#directory.pathOf(segmentFile(name));
    const fd = this.#openFile(path);
    try {
      readFile(linesOf(disk, fd, this.#buffer.subarray(0, HEADER_BYTES)), path, header, 1);
    } finally {
      disk.closeSync(fd);
    }
    if (!header.hasHeader && name.isSynced && name.number > 0) {
      throw damageOf(path, 'damaged: it does not begin with its format');
    }
    return header;
  }

  /** The first file of which nobody knows whether it is on the disk; without syncs only the last one can matter. */
  #firstUnsureOf(names: readonly SegmentName[]): number {
    if (!this.#directory.isSynced) return names.length - 1;
    return names.findLastIndex(({ isSynced }) => isSynced);
  }

  /** Reads a file, and cuts off a torn end. False if that leaves a gap before the next file. */
  #read(name: SegmentName, next: SegmentName | undefined, isUnsure: boolean): boolean {
    const { disk } = this.#directory;
    const path = this.#directory.pathOf(segmentFile(name));
    const fd = this.#openFile(path);
    let end: FileEnd;
    try {
      end = readFile(linesOf(disk, fd, this.#buffer), path, this.#restored);
      const file = isUnsure ? this.#renewed(name, fd, end.end) : new LogFile(disk, fd, end.end);
      this.#opened.push({ ...name, file });
    } catch (error) {
      disk.closeSync(fd);
      throw error instanceof StorageError ? error : cannotSync(path, error);
    }
    this.#droppedBytes += end.droppedBytes;
    const { nextSeq } = this.#restored;
    const isTorn = end.droppedBytes > 0 || (next !== undefined && next.firstSeq > nextSeq);
    if (!isTorn || next === undefined) return true;
    // A file is named as synced only after those before it were synced to their end.
    if (!next.isSynced) return false;
    throw damageOf(path, `damaged: it ends before seq ${nextSeq}, and ${next.firstSeq} follows`);
  }

  /**
   * Writes a file anew, without what is behind `end`. After a failed sync the system shows as if it were on the disk what is
   * not, and no later sync says so. And another machine that still writes to the old file can do no harm.
   */
  #renewed(name: SegmentName, fd: number, end: number): LogFile {
    const { disk } = this.#directory;
    const renewed = this.#directory.replace(segmentFile(name), this.#chunksOf(fd, end));
    if (renewed !== null) {
      disk.closeSync(fd);
      return renewed;
    }
    this.#rewrite(fd, end);
    disk.ftruncateSync(fd, end);
    return new LogFile(disk, fd, end);
  }

  /** Without room for another file each byte is written to its place again. */
  #rewrite(fd: number, end: number): void {
    const { disk } = this.#directory;
    let at = 0;
    try {
      for (const chunk of this.#chunksOf(fd, end)) {
        writeAll(disk, fd, chunk, at);
        at += chunk.length;
      }
    } catch (error) {
      // A file system that copies on write has no room for that either. Then the log can only be taken as it is.
      if (!isFull(error)) throw error;
    }
  }

  *#chunksOf(fd: number, end: number): Generator<Uint8Array> {
    const { disk } = this.#directory;
    for (let at = 0; at < end; ) {
      const count = disk.readSync(fd, this.#buffer, 0, Math.min(CHUNK_BYTES, end - at), at);
      if (count === 0) throw new Error('it has become shorter');
      yield this.#buffer.subarray(0, count);
      at += count;
    }
  }

  #openFile(path: string): number {
    try {
      return this.#directory.disk.openSync(path, 'r+');
    } catch (error) {
      throw cannotUse(path, error);
    }
  }

  /** Removes files that follow a torn end, or are one; the last first, so that a crash leaves no gap between them. */
  #drop(names: readonly SegmentName[]): void {
    const { disk } = this.#directory;
    for (const name of names.map(segmentFile).reverse()) {
      this.#droppedBytes += disk.statSync(this.#directory.pathOf(name)).size;
      this.#hasLostFiles = true;
      this.#directory.remove(name);
    }
  }

  /** Throws if the log is to begin before its first file: somebody has removed the one before. */
  #refuseGap(): void {
    const [first] = this.#opened;
    const { start, firstSeq } = this.#restored;
    if (first === undefined || start >= firstSeq) return;
    const path = this.#directory.pathOf(segmentFile(first));
    throw damageOf(path, `the file before it is missing, with the entries from ${start} on`);
  }

  #sync(segments: Segments): void {
    try {
      segments.sync();
      if (this.#opened.length > 0) this.#directory.sync();
    } catch (error) {
      throw cannotSync(this.#directory.path, error);
    }
  }

  /** Removes files that the log does not need; those of another log are set aside. */
  #leave(names: readonly SegmentName[]): void {
    for (const name of names) {
      const { logId } = this.#header(name);
      if (logId === null || logId === this.#restored.logId)
        this.#directory.remove(segmentFile(name));
      else this.#directory.setAside([name], logId);
    }
  }
}

/** The last of these files, and those before it that have entries from `start` on. */
function neededOf(names: readonly SegmentName[], start: number): readonly SegmentName[] {
  let first = names.length - 1;
  for (; first > 0; first -= 1) {
    const name = names[first] as SegmentName;
    if (name.firstSeq <= start || names[first - 1]?.number !== name.number - 1) break;
  }
  return names.slice(first);
}

function cannotSync(path: string, error: unknown): StorageError {
  return new StorageError(EXIT_IO, `${path}: cannot be synced: ${codeOf(error)}`);
}
