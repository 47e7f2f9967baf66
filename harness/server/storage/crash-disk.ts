/**
 * An in-memory disk that can lose power at any call. What survives is the synced data, a random
 * prefix of the unsynced data, and a random prefix of the directory changes since the last
 * directory sync.
 */
import { DIRECT_IO_FLAG } from '../../../src/lib/platform/os.ts';
import type { Disk } from '../../../src/lib/server/storage/disk.ts';
import type { Dice } from '../support.ts';
import { failure } from './support.ts';

interface Inode {
  readonly ino: number;
  bytes: Buffer;
  /** The number of bytes that are guaranteed to survive. */
  synced: number;
  /**
   * The bytes that a failed sync has left unwritten. Like the OS, the disk reports the error once.
   * Later syncs succeed without persisting anything, until these bytes have been written again.
   */
  hole?: { readonly from: number; readonly to: number } | null;
}

type Names = ReadonlyMap<string, Inode>;
type Done = (error: NodeJS.ErrnoException | null) => void;
type Read = (error: null, count: number) => void;

const SECTOR_BYTES = 512;
const DIRECTORY = { dev: 1, ino: 1, size: 0 };

export class CrashDisk {
  /** The number of calls that succeed before the power fails. */
  callsLeft = Number.POSITIVE_INFINITY;
  /** The probability that a file sync fails. */
  failureRate = 0;
  /** The remaining free space. As on a copy-on-write file system, an overwrite needs space too. */
  freeBytes = Number.POSITIVE_INFINITY;
  canTruncate = true;
  /** Whether a rewrite persists the bytes of a failed sync. On ext4 it may not. */
  canFillHoles = true;
  readonly #dice: Dice;
  #names: Names = new Map();
  /** The directory's state at its last sync, and after each change since. */
  #states: Names[] = [this.#names];
  readonly #open = new Map<number, Inode | null>();
  /** The descriptors whose reads bypass the page cache. */
  readonly #direct = new Set<number>();
  #numbers = 10;
  #run = 0;

  constructor(dice: Dice) {
    this.#dice = dice;
  }

  get files(): string[] {
    return [...this.#names.keys()].sort();
  }

  /** Makes everything durable, as the OS does after a while. */
  flush(): void {
    this.#states = [this.#names];
    for (const inode of this.#names.values()) inode.synced = inode.bytes.length;
  }

  /** A disk with the same files, all of them durable. */
  copy(): CrashDisk {
    const copy = new CrashDisk(this.#dice);
    copy.#names = new Map([...this.#names].map(([name, inode]) => [name, { ...inode }]));
    copy.#numbers = this.#numbers;
    copy.flush();
    return copy;
  }

  /** The content of a file. */
  contentOf(name: string): Buffer {
    return this.#named(`/data/${name}`).bytes;
  }

  /** Durably replaces the content of a file, as a failing disk does. */
  overwrite(name: string, bytes: Buffer): void {
    Object.assign(this.#named(`/data/${name}`), { bytes, synced: bytes.length });
  }

  /** Removes a file, as an operator does. */
  remove(name: string): void {
    this.#change((names) => names.delete(name));
  }

  /**
   * Simulates a power failure and reboot. With `isProcessOnly`, only the process dies and no data
   * is lost.
   */
  crash(isProcessOnly: boolean): void {
    this.#run += 1;
    this.callsLeft = Number.POSITIVE_INFINITY;
    this.freeBytes = Number.POSITIVE_INFINITY;
    this.canTruncate = true;
    this.#open.clear();
    if (isProcessOnly) return;
    this.#names = this.#dice.pick(this.#states);
    this.#states = [this.#names];
    for (const inode of new Set(this.#names.values())) {
      const unsynced = inode.bytes.length - inode.synced;
      inode.bytes = inode.bytes.subarray(0, inode.synced + this.#dice.integer(0, unsynced));
      inode.synced = inode.bytes.length;
    }
  }

  /** The file system calls of one process. They have no effect after it has crashed. */
  get disk(): Disk {
    const run = this.#run;
    const call = <Args extends unknown[], Result>(work: (...args: Args) => Result) => {
      return (...args: Args): Result => {
        if (run !== this.#run || this.callsLeft <= 0) throw failure('EIO');
        this.callsLeft -= 1;
        return work(...args);
      };
    };
    const asyncCall = (work: (target: never) => void) => {
      return (target: never, done: Done): void => {
        setImmediate(() => {
          if (run !== this.#run) return;
          try {
            call(work)(target);
          } catch (error) {
            done(error as NodeJS.ErrnoException);
            return;
          }
          done(null);
        });
      };
    };
    const sync = (fd: number) => this.#sync(fd);
    const unlink = (path: string) => {
      this.freeBytes += this.#named(path).bytes.length;
      this.#change((names) => names.delete(keyOf(path)));
    };
    const calls = {
      openSync: call((path: string, flags: string) => this.#openFile(path, flags)),
      open: (path: string, flags: string, done: (error: Error | null, fd?: number) => void) => {
        setImmediate(() => {
          if (run !== this.#run) return;
          if (keyOf(path) === '' || this.#names.has(keyOf(path)))
            done(null, this.#openFile(path, flags));
          else done(failure('ENOENT'));
        });
      },
      read: (fd: number, into: Buffer, offset: number, length: number, at: number, done: Read) => {
        const count = this.#inode(fd)
          .bytes.subarray(at, at + length)
          .copy(into, offset);
        setImmediate(() => run === this.#run && done(null, count));
      },
      closeSync: (fd: number) => void (run === this.#run && this.#open.delete(fd)),
      close: (fd: number, done: Done) => {
        if (run === this.#run) this.#open.delete(fd);
        done(null);
      },
      readSync: call((fd: number, into: Buffer, offset: number, length: number, at: number) => {
        const { bytes, hole } = this.#inode(fd);
        const visible =
          hole && this.#direct.has(fd) ? Buffer.from(bytes).fill(0, hole.from) : bytes;
        return visible.copy(into, offset, at, at + length);
      }),
      writeSync: call((fd: number, from: Buffer, offset: number, count: number, at: number) => {
        if (this.freeBytes === 0) throw failure('ENOSPC');
        const written = Math.min(count, this.freeBytes);
        const inode = this.#inode(fd);
        // Space is allocated in blocks, so a full disk cannot overwrite a part of one sector.
        const isOneSector = at + count <= Math.min(inode.bytes.length, SECTOR_BYTES);
        if (isOneSector && written < count) throw failure('ENOSPC');
        this.freeBytes -= written;
        const added = from.subarray(offset, offset + written);
        const { bytes } = inode;
        inode.bytes = Buffer.concat([bytes.subarray(0, at), added, bytes.subarray(at + written)]);
        if (this.canFillHoles) fillHole(inode, at, at + written);
        return written;
      }),
      ftruncateSync: call((fd: number, length: number) => {
        if (!this.canTruncate) throw failure('EIO');
        const inode = this.#inode(fd);
        inode.bytes = inode.bytes.subarray(0, length);
        inode.synced = Math.min(inode.synced, length);
      }),
      fdatasyncSync: call(sync),
      fsyncSync: call(sync),
      fdatasync: asyncCall(sync as (target: never) => void),
      fsync: asyncCall(sync as (target: never) => void),
      unlinkSync: call(unlink),
      unlink: asyncCall(unlink as (target: never) => void),
      renameSync: call((from: string, to: string) =>
        this.#change((names) => {
          names.set(keyOf(to), this.#named(from));
          names.delete(keyOf(from));
        }),
      ),
      linkSync: call((from: string, to: string) => {
        if (this.#names.has(keyOf(to))) throw failure('EEXIST');
        this.#change((names) => names.set(keyOf(to), this.#named(from)));
      }),
      readdirSync: call(() => this.files),
      statSync: call((path: string, { throwIfNoEntry = true } = {}) => {
        if (keyOf(path) === '') return DIRECTORY;
        return throwIfNoEntry || this.#names.has(keyOf(path))
          ? statOf(this.#named(path))
          : undefined;
      }),
      fstatSync: call((fd: number) => statOf(this.#inode(fd))),
    };
    return calls as unknown as Disk;
  }

  #inode(fd: number): Inode {
    const inode = this.#open.get(fd);
    if (inode === undefined || inode === null) throw failure('EBADF');
    return inode;
  }

  #named(path: string): Inode {
    const inode = this.#names.get(keyOf(path));
    if (inode === undefined) throw failure('ENOENT');
    return inode;
  }

  #change(change: (names: Map<string, Inode>) => void): void {
    const names = new Map(this.#names);
    change(names);
    this.#names = names;
    this.#states.push(names);
  }

  /** @param mode a number for `O_CREAT` without `O_TRUNC`, or for `O_DIRECT` */
  #openFile(path: string, mode: string | number): number {
    this.#numbers += 1;
    const fd = this.#numbers;
    const name = keyOf(path);
    if (typeof mode === 'number' && mode & (DIRECT_IO_FLAG ?? 0)) this.#direct.add(fd);
    const isNew = !this.#names.has(name);
    const flags = typeof mode === 'string' ? mode : isNew ? 'w' : 'r+';
    if (flags === 'wx' && !isNew) throw failure('EEXIST');
    if (flags.startsWith('w')) {
      if (this.freeBytes === 0) throw failure('ENOSPC');
      const inode = { ino: fd, bytes: Buffer.alloc(0), synced: 0 };
      this.#change((names) => names.set(name, inode));
    }
    this.#open.set(fd, name === '' ? null : this.#named(path));
    return fd;
  }

  #sync(fd: number): void {
    const inode = this.#open.get(fd);
    if (inode === null) this.#states = [this.#names];
    if (!inode || inode.hole) return;
    if (this.#dice.chance(this.failureRate)) {
      inode.hole = { from: inode.synced, to: inode.bytes.length };
      throw failure('EIO');
    }
    inode.synced = inode.bytes.length;
  }
}

/** Records a write of the bytes `from..to`. */
function fillHole(inode: Inode, from: number, to: number): void {
  const { hole } = inode;
  if (!hole || from > hole.from || to <= hole.from) return;
  inode.hole = to < hole.to ? { from: to, to: hole.to } : null;
}

function statOf({ ino, bytes }: Inode): { dev: number; ino: number; size: number } {
  return { dev: 1, ino, size: bytes.length };
}

/** The file name within `/data`; empty for the directory itself. */
function keyOf(path: string): string {
  return path.slice('/data/'.length);
}
