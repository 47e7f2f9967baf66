/** Reads past the page cache, which after a failed sync can have bytes that the disk lacks. */
import { constants } from 'node:fs';
import { DIRECT_IO_FLAG } from '../../../platform/os.ts';
import type { Directory } from '../directory.ts';
import { type Disk, errorCode, readAll } from '../disk.ts';

/** A direct read needs an aligned position, length and buffer. */
const ALIGNMENT_BYTES = 4096;
/** Every allocation has at least this alignment. */
const ALLOCATION_ALIGNMENT_BYTES = 8;
const CHUNK_BYTES = 256 * 1024;

/**
 * Whether the disk has other bytes at `start..end` of a synced file than the page cache. False if
 * the OS or the file system has no direct reads.
 */
export function differsOnDisk(
  directory: Directory,
  name: string,
  start: number,
  end: number,
): boolean {
  if (DIRECT_IO_FLAG === null) return false;
  const flags = constants.O_RDONLY | DIRECT_IO_FLAG;
  const { disk } = directory;
  const compare = (cached: number, direct: number) => {
    const buffer = allocateAligned(disk, direct);
    for (let at = start - (start % ALIGNMENT_BYTES); at < end; at += CHUNK_BYTES) {
      const count = disk.readSync(direct, buffer, 0, CHUNK_BYTES, at);
      const expected = readAll(disk, cached, at, Math.min(CHUNK_BYTES, end - at));
      if (!expected.equals(buffer.subarray(0, Math.min(count, expected.length)))) return true;
    }
    return false;
  };
  try {
    return directory.withFile(name, (cached) =>
      directory.withFile(name, (direct) => compare(cached, direct), flags),
    );
  } catch (error) {
    if (['EINVAL', 'ENOTSUP'].includes(errorCode(error))) return false;
    throw error;
  }
}

/** JavaScript cannot see a buffer's address, so this tries offsets until the OS accepts a read. */
function allocateAligned(disk: Disk, direct: number): Buffer {
  const memory = Buffer.allocUnsafeSlow(CHUNK_BYTES + ALIGNMENT_BYTES);
  for (let offset = 0; ; offset += ALLOCATION_ALIGNMENT_BYTES) {
    try {
      disk.readSync(direct, memory, offset, CHUNK_BYTES, 0);
      return memory.subarray(offset);
    } catch (error) {
      if (errorCode(error) !== 'EINVAL' || offset === ALIGNMENT_BYTES) throw error;
    }
  }
}
