/**
 * An append-only file with all-or-nothing writes. A partial write is truncated immediately or, if
 * that fails too, before the next write. So nothing is ever written after a partial record.
 */
import type { Stats } from 'node:fs';
import {
  closeQuietly,
  type Disk,
  EXIT_IO,
  errorCode,
  isFull,
  StorageError,
  tryWrite,
  writeAll,
} from './disk.ts';

/** Identifies a file while it is open. */
export type Identity = Pick<Stats, 'dev' | 'ino'>;

const lastByte = Buffer.alloc(1);

export class LogFile {
  readonly #disk: Disk;
  readonly #fd: number;
  #identity: Identity;
  #end: number;
  /** The size at the last call of `assertNotShortened`. */
  #checkedEnd: number;
  /** Whether a failed write may have left bytes after `#end`. */
  #hasPartialWrite = false;
  #isSyncing = false;
  #isClosed = false;

  /** @param fd an open file whose valid bytes end at `end` */
  constructor(disk: Disk, fd: number, end: number) {
    this.#disk = disk;
    this.#fd = fd;
    this.#identity = disk.fstatSync(fd);
    this.#end = end;
    this.#checkedEnd = end;
  }

  /** The file's size in bytes. */
  get end(): number {
    return this.#end;
  }

  /**
   * Throws unless `path` still refers to this file. A restart would not find data written to a
   * removed, moved or replaced file, even if it was synced.
   */
  assertAt(path: string): void {
    const found = statIdentity(this.#disk, path);
    if (isSameFile(found, this.#identity)) return;
    // Some file systems change the inode number of an open file; then both calls return the new
    // one.
    this.#identity = this.#disk.fstatSync(this.#fd);
    if (!isSameFile(found, this.#identity))
      throw new Error(`${path}: was replaced by another file`);
  }

  /**
   * Throws if another program has shortened the file, as `cp` over it does. Its size proves nothing:
   * the next write restores that, and leaves a hole of zeros up to the previous end.
   */
  assertNotShortened(path: string): void {
    const isIntact =
      this.#hasByteBefore(this.#checkedEnd) &&
      (this.#end === this.#checkedEnd || this.#hasByteBefore(this.#end));
    if (!isIntact) throw new Error(`${path}: was shortened or overwritten by another program`);
    this.#checkedEnd = this.#end;
  }

  #hasByteBefore(end: number): boolean {
    if (end === 0) return true;
    return this.#disk.readSync(this.#fd, lastByte, 0, 1, end - 1) === 1 && lastByte[0] !== 0;
  }

  /** Appends `bytes`. Returns false if the disk is full, and throws if it has failed. */
  write(bytes: Uint8Array): boolean {
    return tryWrite(() => this.append(bytes));
  }

  /** Appends `bytes`, or throws. */
  append(bytes: Uint8Array): void {
    try {
      if (this.#hasPartialWrite) this.#truncateToEnd();
      writeAll(this.#disk, this.#fd, bytes, this.#end);
      this.#end += bytes.length;
    } catch (error) {
      this.#hasPartialWrite = true;
      try {
        this.#truncateToEnd();
      } catch {
        // The next write retries the truncation.
      }
      throw error;
    }
  }

  /** Syncs the file's data. */
  sync(): void {
    this.#disk.fdatasyncSync(this.#fd);
  }

  /**
   * Like `sync`, but returns false if the disk is full, which NFS and quotas report only at sync
   * time.
   */
  syncUnlessFull(): boolean {
    try {
      this.sync();
      return true;
    } catch (error) {
      if (!isFull(error)) throw error;
      return false;
    }
  }

  /** Syncs everything written so far, without blocking. */
  syncAsync(done: (error: Error | null) => void): void {
    this.#isSyncing = true;
    this.#disk.fdatasync(this.#fd, (error) => {
      this.#isSyncing = false;
      if (this.#isClosed) closeQuietly(this.#disk, this.#fd);
      done(error);
    });
  }

  /**
   * Closes the file. If a sync is running, the close is deferred, because the OS could reuse the
   * descriptor for another file.
   */
  close(): void {
    if (!this.#isClosed && !this.#isSyncing) closeQuietly(this.#disk, this.#fd);
    this.#isClosed = true;
  }

  #truncateToEnd(): void {
    this.#disk.ftruncateSync(this.#fd, this.#end);
    this.#hasPartialWrite = false;
  }
}

/** The identity of the file at `path`. Throws if the file does not exist or stat fails. */
export function statIdentity(disk: Disk, path: string): Identity {
  try {
    return disk.statSync(path);
  } catch (error) {
    throw new StorageError(EXIT_IO, `${path}: was removed or moved away (${errorCode(error)})`);
  }
}

export function isSameFile(a: Identity, b: Identity): boolean {
  return a.ino === b.ino && a.dev === b.dev;
}
