/**
 * Replays one segment at startup. A torn tail left by a crash is dropped, because it was never
 * acknowledged. Corruption anywhere else means that acknowledged entries are lost or wrong, and is
 * an error.
 */
import { TextScanner } from '../../core/log/text-scanner.ts';
import { type Directory, type SegmentName, segmentFile } from '../directory.ts';
import { CorruptFileError, EXIT_IO, errorCode, isSystemError, StorageError } from '../disk.ts';
import { type Decoded, decodeRecord, endsWithRecord } from './decode.ts';
import { type Line, LineTooLongError, readLines } from './line-reader.ts';
import { RestoredLog } from './restored-log.ts';

/** Where the valid part of a segment ends, and the size of its torn tail. */
export interface FileEnd {
  /** The offset at which the valid bytes end. */
  readonly end: number;
  /** The number of bytes after `end`. */
  readonly droppedBytes: number;
}

const RECOVERY_ADVICE =
  'The node will not serve this log. If a file was moved or compressed, put it back. Otherwise, if another node has the log: ' +
  'Move the log* files out of this directory and restart the node: a secondary gets ' +
  'everything from its master, and a master recovers from its secondaries. ' +
  'Restore a backup only if no other node has the log: a backup lacks the entries that were acknowledged since.';
/** Large enough to read a header in one call. */
const HEADER_BYTES = 64 * 1024;
/** The prefix of every header, used to recognize a torn one. */
const HEADER_START = Buffer.from('{"format":"replicated-log/');

/**
 * Replays a segment's records into `restored`; `path` is used in error messages. Throws a
 * `StorageError` if the segment is corrupt or unreadable.
 *
 * @param lineCount the maximum number of records to read; the first is the header
 */
export function readSegment(
  lines: Iterable<Line>,
  path: string,
  restored: RestoredLog,
  lineCount = Number.POSITIVE_INFINITY,
): FileEnd {
  /** The file offset of the next line. */
  let offset = 0;
  let number = 0;
  /**
   * The file offset and log length after the last intact record that is not in the middle of an
   * append.
   */
  const valid = { end: 0, length: 0 };
  /**
   * The error for the first bad line. It is thrown only if an intact record follows; otherwise the
   * line is a torn tail.
   */
  let torn: StorageError | null = null;
  let scanner: TextScanner | undefined;
  const damage = (problem: string) => {
    const where = `line ${number}, byte ${offset}, where seq ${restored.nextSeq} should follow`;
    return corruptionError(path, `damaged at ${where}: ${problem}`);
  };
  restored.hasHeader = false;
  try {
    for (const line of lines) {
      const { bytes, start, end, hasNewline } = line;
      number += 1;
      if (start === 0) scanner = new TextScanner(bytes);
      const decoded = decodeRecord(bytes, start, end, scanner);
      if (torn !== null) {
        if (endsWithRecord(bytes, start, end)) throw torn;
      } else if (decoded.kind === 'corrupt' || !hasNewline) {
        torn = damage(
          decoded.kind === 'corrupt' ? decoded.problem : 'the line does not end with a newline',
        );
        const isForeign = !restored.hasHeader && !isTornHeader(line);
        if (isForeign || endsWithRecord(bytes, start + 1, end)) throw torn;
      } else {
        const problem = add(decoded, bytes, offset, restored);
        if (problem !== null) throw damage(problem);
      }
      offset += end - start + (hasNewline ? 1 : 0);
      if (torn === null && !restored.isUnfinished) {
        valid.end = offset;
        valid.length = restored.nextSeq - 1;
        if (number === lineCount) break;
      }
    }
  } catch (error) {
    if (error instanceof LineTooLongError) {
      throw corruptionError(
        path,
        `byte ${offset}: the line starting here is longer than any record`,
      );
    }
    if (!isSystemError(error)) throw error;
    throw new StorageError(EXIT_IO, `${path}: byte ${offset}: cannot be read: ${errorCode(error)}`);
  }
  restored.flush();
  if (restored.isUnfinished) restored.dropUnfinished(valid.length);
  return { end: valid.end, droppedBytes: offset - valid.end };
}

/**
 * Reads only the header of the segment that is open as `fd`. The result has no header if a crash
 * has torn it. Throws as `readSegment` does.
 */
export function readHeader(
  directory: Directory,
  name: SegmentName,
  fd: number,
  buffer: Buffer,
): RestoredLog {
  const header = new RestoredLog();
  const path = directory.pathOf(segmentFile(name));
  readSegment(readLines(directory.disk, fd, buffer.subarray(0, HEADER_BYTES)), path, header, 1);
  if (!header.hasHeader && name.isSynced && name.number > 0) {
    throw corruptionError(path, 'damaged: the file does not start with a header');
  }
  return header;
}

/** Applies an intact line to `restored`. Returns the problem, or null. */
function add(
  decoded: Decoded,
  bytes: Buffer,
  offset: number,
  restored: RestoredLog,
): string | null {
  const { layout } = restored;
  if (decoded.kind === 'entry') {
    if (!restored.isUnfinished) layout.recordAppend(decoded.entry.seq, offset);
    return restored.addEntry(decoded.entry, bytes);
  }
  if (decoded.kind !== 'meta') return decoded.problem;
  const { record } = decoded;
  const problem = restored.add(record);
  if ('cut' in record) layout.recordTruncation(record.cut, offset);
  else layout.addRecord(record, restored.nextSeq);
  return problem;
}

/**
 * Whether the line is a partial header. Any other content is not our file, and must not be
 * truncated as a torn tail.
 */
function isTornHeader({ bytes, start, end, hasNewline }: Line): boolean {
  const prefix = bytes.subarray(start, Math.min(end, start + HEADER_START.length));
  return !hasNewline && prefix.equals(HEADER_START.subarray(0, prefix.length));
}

/** The error for a corrupt segment, with recovery advice. */
export function corruptionError(path: string, problem: string): StorageError {
  return new CorruptFileError(path, problem, `. ${RECOVERY_ADVICE}`);
}
