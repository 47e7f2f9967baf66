/**
 * Reserves disk space for the records that a full disk must still accept. Trims free space, and
 * promises and epoch start markers are needed to elect a master that can trim.
 *
 * The reservation is a file, which is deleted when such a record does not fit. Appends are then
 * rejected until the file can be recreated.
 */
import { randomBytes } from 'node:crypto';
import type { Directory } from './directory.ts';
import { isFull, writeAll } from './disk.ts';

const NAME = 'reserve';
/** Enough for more than a thousand records. */
const RESERVE_BYTES = 256 * 1024;
/**
 * The free space required to create the file. Some file systems report a full disk only at sync
 * time, which is fatal; without this margin the node would accept entries again after every
 * restart.
 */
const FREE_BYTES_MIN = 2 * RESERVE_BYTES;

export class ReservedSpace {
  readonly #directory: Directory;
  #isReserved = false;

  constructor(directory: Directory) {
    this.#directory = directory;
    this.ensure();
  }

  /** Reserves the space if it is not reserved yet. Returns false if the disk is full. */
  ensure(): boolean {
    this.#isReserved ||= this.#allocate();
    return this.#isReserved;
  }

  /** Frees the reserved space. Returns false if it was not reserved. */
  release(): boolean {
    if (!this.#isReserved) return false;
    this.#isReserved = false;
    this.#directory.remove(NAME);
    return true;
  }

  #allocate(): boolean {
    const { disk } = this.#directory;
    const path = this.#directory.pathOf(NAME);
    try {
      if (disk.statSync(path, { throwIfNoEntry: false })?.size === RESERVE_BYTES) return true;
      const fd = disk.openSync(path, 'w');
      try {
        // Random bytes, because a compressing file system would reserve nothing for zeros.
        writeAll(disk, fd, randomBytes(FREE_BYTES_MIN), 0);
        // NFS and quotas report a full disk only at sync time.
        disk.fsyncSync(fd);
        disk.ftruncateSync(fd, RESERVE_BYTES);
      } finally {
        disk.closeSync(fd);
      }
    } catch (error) {
      // If the file cannot be created for any other reason, the log may still be writable.
      if (!isFull(error)) return true;
      this.#directory.remove(NAME);
      return false;
    }
    return true;
  }
}
