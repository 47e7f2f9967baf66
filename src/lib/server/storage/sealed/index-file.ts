/**
 * The file of a segment's index: a line with the format and the size and checksum of the head, the
 * head as JSON, and the binary parts that the head lists. The file is neither synced nor replaced
 * atomically, because a torn index fails its checksums and is rebuilt.
 */
import { crc32 } from 'node:zlib';
import { type Directory, indexFile, type SegmentName, segmentFile } from '../directory.ts';
import { type Disk, isTransient, readAll } from '../disk.ts';
import { CRC_SUFFIX_LENGTH } from '../record.ts';
import type { IndexHead, PartName, SegmentIndex } from './segment-index.ts';

export const INDEX_FORMAT = 'replicated-log-index/2';
/** Format 1 is read too. It has one more part, which is ignored, and its key ranges may have gaps. */
const FIRST_LINE = /^replicated-log-index\/([12]) (\d{1,9}) (\d{1,10})\n/;
const FIRST_LINE_BYTES_MAX = 64;

/** Where a part is in its file, and its checksum. */
export interface PartExtent {
  readonly offset: number;
  readonly length: number;
  readonly crc: number;
}
export type PartExtents = Partial<Record<PartName, PartExtent>>;

interface StoredHead extends IndexHead {
  /** The name of the index file, which identifies the segment. */
  readonly name: string;
  /** The end of the segment's last line, which has its checksum. */
  readonly tail: string;
  readonly parts: readonly (readonly [name: PartName, length: number, crc: number])[];
}

/** An index as a start reads it, with only the parts that it needs at once. */
export interface StoredIndex extends SegmentIndex {
  readonly extents: PartExtents;
  /** Whether the segment still has the size and the last line that were indexed. */
  readonly isCurrent: boolean;
  readonly version: number;
}

/** Writes the index of a synced segment. Returns null on failure, such as a full disk. */
export function writeIndex(
  directory: Directory,
  segment: SegmentName,
  index: SegmentIndex,
): PartExtents | null {
  try {
    return createIndexFile(directory, segment, index);
  } catch {
    return null;
  }
}

function createIndexFile(
  directory: Directory,
  segment: SegmentName,
  { head, parts }: SegmentIndex,
): PartExtents | null {
  const tail = readSegmentTail(directory, segment, head.size);
  if (tail === null) return null;
  const name = indexFile(segment);
  const listed = Object.entries(parts).map(([part, bytes]) => {
    return [part as PartName, bytes.length, crc32(bytes)] as const;
  });
  const json = Buffer.from(JSON.stringify({ name, tail, ...head, parts: listed }));
  const line = Buffer.from(`${INDEX_FORMAT} ${json.length} ${crc32(json)}\n`);
  const file = directory.createFile(name, Buffer.concat([line, json, ...Object.values(parts)]));
  file?.close();
  return file && computeExtents(listed, line.length + json.length);
}

/**
 * Reads the index of a segment. Returns null if it is missing, damaged or of another format, and
 * throws a transient error.
 */
export function readIndex(directory: Directory, segment: SegmentName): StoredIndex | null {
  const { disk } = directory;
  return withFile(directory, indexFile(segment), (fd) => {
    const { size } = disk.fstatSync(fd);
    const start = readAll(disk, fd, 0, Math.min(size, FIRST_LINE_BYTES_MAX)).toString('latin1');
    const [line, version, length, crc] = FIRST_LINE.exec(start) ?? [];
    if (line === undefined || Number(length) > size) return null;
    const headExtent = { offset: line.length, length: Number(length), crc: Number(crc) };
    const stored: StoredHead = JSON.parse(readVerified(disk, fd, headExtent).toString());
    const { name, tail, parts: listed, ...head } = stored;
    const headEnd = line.length + headExtent.length;
    const isWhole = size === listed.reduce((end, [, bytes]) => end + bytes, headEnd);
    if (!isWhole || name !== indexFile(segment)) return null;
    const extents = computeExtents(listed, headEnd);
    return {
      head,
      parts: { blocks: readVerified(disk, fd, extents.blocks as PartExtent) },
      extents,
      version: Number(version),
      isCurrent: readSegmentTail(directory, segment, head.size) === tail,
    };
  });
}

/** Whether these bytes are only the beginning of an index file. */
export function isPartialIndex(bytes: Buffer): boolean {
  const start = bytes.toString('latin1', 0, FIRST_LINE_BYTES_MAX);
  const [line, , length, crc] = FIRST_LINE.exec(start) ?? [];
  if (line === undefined) return bytes.length < FIRST_LINE_BYTES_MAX && !start.includes('\n');
  const head = bytes.subarray(line.length, line.length + Number(length));
  // If the list of parts ends within the file, the head is whole, and its length is damaged.
  if (head.length < Number(length)) return !head.includes(']]}');
  if (crc32(head) !== Number(crc)) return false;
  const { parts }: StoredHead = JSON.parse(head.toString());
  return bytes.length < parts.reduce((end, [, size]) => end + size, line.length + head.length);
}

/**
 * Reads one part of an index. Returns null if it is missing or damaged, and throws a transient
 * error.
 */
export function readPart(
  directory: Directory,
  segment: SegmentName,
  extent: PartExtent,
): Uint8Array | null {
  return withFile(directory, indexFile(segment), (fd) => readVerified(directory.disk, fd, extent));
}

function computeExtents(listed: StoredHead['parts'], firstOffset: number): PartExtents {
  const extents: PartExtents = {};
  let offset = firstOffset;
  for (const [name, length, crc] of listed) {
    extents[name] = { offset, length, crc };
    offset += length;
  }
  return extents;
}

function readVerified(disk: Disk, fd: number, { offset, length, crc }: PartExtent): Buffer {
  const bytes = readAll(disk, fd, offset, length);
  if (crc32(bytes) !== crc) throw new Error('the checksum is wrong');
  return bytes;
}

/** The last bytes of a segment; null unless it can be read and has this size. */
function readSegmentTail(directory: Directory, segment: SegmentName, size: number): string | null {
  const { disk } = directory;
  return withFile(directory, segmentFile(segment), (fd) => {
    if (disk.fstatSync(fd).size !== size) return null;
    return readAll(disk, fd, size - CRC_SUFFIX_LENGTH, CRC_SUFFIX_LENGTH).toString('latin1');
  });
}

/** Calls `read` with the open file. Returns null on any error but a transient one. */
function withFile<Result>(
  directory: Directory,
  name: string,
  read: (fd: number) => Result | null,
): Result | null {
  try {
    return directory.withFile(name, read);
  } catch (error) {
    if (isTransient(error)) throw error;
    return null;
  }
}
