/**
 * Room on the disk for the records that make room, or that elect a master who can: trims, promises, begin marks. It is a
 * file that is removed when such a record has no room. Nothing is appended then until the file is back.
 */
import { randomBytes } from 'node:crypto';
import type { Directory } from './directory.ts';
import { isFull, writeAll } from './disk.ts';

const NAME = 'reserve';
/** Room for more than a thousand records. */
const RESERVE_BYTES = 256 * 1024;
/**
 * So much must be free for it: where a full disk is told only by a sync, which ends the process, entries would else be taken
 * again after each start.
 */
const FREE_BYTES_MIN = 2 * RESERVE_BYTES;

export class Reserve {
  readonly #directory: Directory;
  #isKept = false;

  constructor(directory: Directory) {
    this.#directory = directory;
    this.keep();
  }

  /** Makes sure that the room is kept; false if there is none. */
  keep(): boolean {
    this.#isKept ||= this.#make();
    return this.#isKept;
  }

  /** Gives the room back; false if that was done before. */
  release(): boolean {
    if (!this.#isKept) return false;
    this.#isKept = false;
    this.#directory.remove(NAME);
    return true;
  }

  #make(): boolean {
    const { disk } = this.#directory;
    const path = this.#directory.pathOf(NAME);
    try {
      if (disk.statSync(path, { throwIfNoEntry: false })?.size === RESERVE_BYTES) return true;
      const fd = disk.openSync(path, 'w');
      try {
        // A file system that compresses would keep no room for zeros.
        writeAll(disk, fd, randomBytes(FREE_BYTES_MIN), 0);
        // NFS and quotas tell only then that there is no room.
        disk.fsyncSync(fd);
        disk.ftruncateSync(fd, RESERVE_BYTES);
      } finally {
        disk.closeSync(fd);
      }
    } catch (error) {
      // Where such a file is not allowed at all, a log may still be written.
      if (!isFull(error)) return true;
      this.#directory.remove(NAME);
      return false;
    }
    return true;
  }
}
