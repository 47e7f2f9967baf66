/**
 * Opens the log in a directory: selects the segments that it needs, replays them in order, and
 * cleans up after a crash. A trimmed log can start at any segment, because each header contains the
 * state needed from earlier segments.
 */
import { type Directory, type SegmentName, segmentFile, TEMP_NAME } from '../directory.ts';
import { cannotUse, codeOf, EXIT_IO, isFull, StorageError, writeAll } from '../disk.ts';
import { LogFile } from '../log-file.ts';
import { type Segment, Segments } from '../segments.ts';
import { linesOf } from './line-reader.ts';
import { RestoredLog } from './restored-log.ts';
import { corruptionError, type FileEnd, readSegment } from './segment-reader.ts';

/**
 * The torn tail that was dropped: its size, and the seq of the first entry that it may have
 * contained.
 */
export interface Dropped {
  readonly bytes: number;
  readonly fromSeq: number;
}

export interface OpenedLog {
  readonly segments: Segments;
  /** Its `logId` is null if there is no log. */
  readonly restored: RestoredLog;
  readonly dropped: Dropped | null;
  /**
   * Whether entire segments were dropped. With `FSYNC=never` their entries may have been
   * acknowledged.
   */
  readonly hasLostFiles: boolean;
}

/** Large enough to read a header in one call. */
const HEADER_BYTES = 64 * 1024;
/** The size of one read. */
const CHUNK_BYTES = 4 * 1024 * 1024;

/**
 * Opens and replays the log, then syncs it, because a crashed process may have left unsynced
 * writes.
 */
export function openLog(directory: Directory): OpenedLog {
  directory.remove(TEMP_NAME);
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
  /** Shared by all segments: touching fresh memory takes longer than the read itself. */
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
    const names = this.#segmentsWithHeader();
    const last = names.at(-1);
    const needed = last === undefined ? [] : neededSegments(names, this.#header(last).start);
    const firstUnverified = this.#firstUnverifiedIndex(needed);
    for (const [index, name] of needed.entries()) {
      if (this.#read(name, needed[index + 1], index >= firstUnverified)) continue;
      // With the later segments dropped, the log may need earlier ones again, so start over.
      this.#drop(needed.slice(index + (this.#restored.hasHeader ? 1 : 0)));
      this.close();
      this.#restored = new RestoredLog();
      return this.open();
    }
    this.#assertNoGap();
    const restored = this.#restored;
    const segments = new Segments(this.#directory, this.#opened);
    this.#sync(segments);
    this.#removeObsolete(names.slice(0, names.length - needed.length));
    const bytes = this.#droppedBytes;
    const dropped = bytes === 0 ? null : { bytes, fromSeq: restored.nextSeq };
    return { segments, restored, dropped, hasLostFiles: this.#hasLostFiles };
  }

  /** Lists the segments in order, dropping trailing segments whose header was torn by a crash. */
  #segmentsWithHeader(): SegmentName[] {
    const names = this.#directory.segments();
    for (let last = names.at(-1); last !== undefined; last = names.at(-1)) {
      if (this.#header(last).hasHeader) break;
      names.pop();
      this.#drop([last]);
    }
    return names;
  }

  /** Reads only the header of a segment. */
  #header(name: SegmentName): RestoredLog {
    const { disk } = this.#directory;
    const header = new RestoredLog();
    const path = this.#directory.pathOf(segmentFile(name));
    const fd = this.#openFile(path);
    try {
      readSegment(linesOf(disk, fd, this.#buffer.subarray(0, HEADER_BYTES)), path, header, 1);
    } finally {
      disk.closeSync(fd);
    }
    if (!header.hasHeader && name.isSynced && name.number > 0) {
      throw corruptionError(path, 'damaged: the file does not start with a header');
    }
    return header;
  }

  /**
   * The index of the first segment that may not be fully on disk. With `FSYNC=never` only the last
   * segment matters.
   */
  #firstUnverifiedIndex(names: readonly SegmentName[]): number {
    if (!this.#directory.isSynced) return names.length - 1;
    return names.findLastIndex(({ isSynced }) => isSynced);
  }

  /**
   * Replays a segment and truncates its torn tail. Returns false if that leaves a gap before the
   * next segment.
   */
  #read(name: SegmentName, next: SegmentName | undefined, isUnverified: boolean): boolean {
    const { disk } = this.#directory;
    const path = this.#directory.pathOf(segmentFile(name));
    const fd = this.#openFile(path);
    let end: FileEnd;
    try {
      end = readSegment(linesOf(disk, fd, this.#buffer), path, this.#restored);
      const file = isUnverified
        ? this.#replaceWithCopy(name, fd, end.end)
        : new LogFile(disk, fd, end.end);
      this.#opened.push({ ...name, file });
    } catch (error) {
      disk.closeSync(fd);
      throw error instanceof StorageError ? error : cannotSync(path, error);
    }
    this.#droppedBytes += end.droppedBytes;
    const { nextSeq } = this.#restored;
    const isTorn = end.droppedBytes > 0 || (next !== undefined && next.firstSeq > nextSeq);
    if (!isTorn || next === undefined) return true;
    // A segment loses its `.unsynced` suffix only after all earlier segments are fully synced.
    if (!next.isSynced) return false;
    throw corruptionError(
      path,
      `damaged: the file ends before seq ${nextSeq}, but the next file starts at seq ${next.firstSeq}`,
    );
  }

  /**
   * Replaces a segment with a copy of its first `end` bytes. After a failed sync, the page cache
   * can serve data that is not on disk, and later syncs report no error. The copy also makes it
   * harmless if another machine still writes to the old file.
   */
  #replaceWithCopy(name: SegmentName, fd: number, end: number): LogFile {
    const { disk } = this.#directory;
    const copy = this.#directory.replace(segmentFile(name), this.#chunksOf(fd, end));
    if (copy !== null) {
      disk.closeSync(fd);
      return copy;
    }
    this.#rewriteInPlace(fd, end);
    disk.ftruncateSync(fd, end);
    return new LogFile(disk, fd, end);
  }

  /** The fallback when there is no space for a copy: writes every byte back to its own offset. */
  #rewriteInPlace(fd: number, end: number): void {
    const { disk } = this.#directory;
    let at = 0;
    try {
      for (const chunk of this.#chunksOf(fd, end)) {
        writeAll(disk, fd, chunk, at);
        at += chunk.length;
      }
    } catch (error) {
      // A copy-on-write file system needs space even for this. The segment must then be trusted as
      // it is.
      if (!isFull(error)) throw error;
    }
  }

  *#chunksOf(fd: number, end: number): Generator<Uint8Array> {
    const { disk } = this.#directory;
    for (let at = 0; at < end; ) {
      const count = disk.readSync(fd, this.#buffer, 0, Math.min(CHUNK_BYTES, end - at), at);
      if (count === 0) throw new Error('the file shrank while it was being read');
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

  /**
   * Removes segments that are torn or follow a torn tail. Removes the last one first, so that a
   * crash leaves no gap.
   */
  #drop(names: readonly SegmentName[]): void {
    const { disk } = this.#directory;
    for (const name of names.map(segmentFile).reverse()) {
      this.#droppedBytes += disk.statSync(this.#directory.pathOf(name)).size;
      this.#hasLostFiles = true;
      this.#directory.remove(name);
    }
  }

  /**
   * Throws if the log starts before its first segment, which means that a needed segment was
   * deleted.
   */
  #assertNoGap(): void {
    const [first] = this.#opened;
    const { start, firstSeq } = this.#restored;
    if (first === undefined || start >= firstSeq) return;
    const path = this.#directory.pathOf(segmentFile(first));
    throw corruptionError(
      path,
      `the preceding file, with the entries from seq ${start}, is missing`,
    );
  }

  #sync(segments: Segments): void {
    try {
      segments.sync();
      if (this.#opened.length > 0) this.#directory.sync();
    } catch (error) {
      throw cannotSync(this.#directory.path, error);
    }
  }

  /**
   * Removes segments that the log no longer needs. Segments of a different log are archived
   * instead.
   */
  #removeObsolete(names: readonly SegmentName[]): void {
    for (const name of names) {
      const { logId } = this.#header(name);
      if (logId === null || logId === this.#restored.logId)
        this.#directory.remove(segmentFile(name));
      else this.#directory.archiveSegments([name], logId);
    }
  }
}

/**
 * Returns the last segment, and the consecutive segments before it that contain entries from
 * `start` onward.
 */
function neededSegments(names: readonly SegmentName[], start: number): readonly SegmentName[] {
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
