/**
 * The files of a log in their directory. A new file or name is durable only after a sync of the directory itself;
 * with `FSYNC=never` nothing is synced.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { codeOf, DISK, type Disk, EXIT_CANNOT_WRITE, StorageError } from './disk.ts';
import type { Lock } from './lock.ts';
import { type Identity, isSame, LogFile, statAt } from './log-file.ts';

/** The only file of a log in the format before this one. */
const OLD_NAME = 'log.ndjson';
/** A file that is being written anew; in that format also a log that was not begun completely. */
export const NEXT_NAME = 'log.ndjson.new';
const SEGMENT_NAME = /^log-(\d{6,15})-from-(\d{1,16})\.ndjson(\.unsynced)?$/;

/** What the name of a file of the log says. */
export interface SegmentName {
  /** Counts the files of this directory. */
  readonly number: number;
  /** The seq of the first entry that may be in it. */
  readonly firstSeq: number;
  /** Whether the file before it was synced to its end, if it needs one. */
  isSynced: boolean;
}

/** Such as `log-000002-from-5001.ndjson`. */
export function segmentFile({ number, firstSeq, isSynced }: SegmentName): string {
  if (number === 0) return OLD_NAME;
  const name = `log-${String(number).padStart(6, '0')}-from-${firstSeq}.ndjson`;
  return isSynced ? name : `${name}.unsynced`;
}

function segmentNameIn(name: string): SegmentName | null {
  if (name === OLD_NAME) return { number: 0, firstSeq: 1, isSynced: true };
  const [, number, firstSeq, unsynced] = SEGMENT_NAME.exec(name) ?? [];
  if (number === undefined) return null;
  return { number: Number(number), firstSeq: Number(firstSeq), isSynced: unsynced === undefined };
}

/** The first list of members, in a cluster that elects its master. */
export const MEMBERS_NAME = 'members';

export class Directory {
  readonly path: string;
  /** Whether a write counts only once it is on the disk. */
  readonly isSynced: boolean;
  readonly disk: Disk;
  #identity: Identity | null = null;
  #lock: Lock | null = null;
  /** Resolves when the files that `removeLater` was given are gone. */
  removed = Promise.resolve();

  constructor(path: string, isSynced: boolean, disk: Disk = DISK) {
    this.path = path;
    this.isSynced = isSynced;
    this.disk = disk;
  }

  /** Where a file in this directory is. */
  pathOf(name: string): string {
    return `${this.path}/${name}`;
  }

  /** Remembers which directory this is, now that this process has locked it. */
  own(lock: Lock | null = null): void {
    this.#identity = statAt(this.disk, this.path);
    this.#lock = lock;
  }

  /**
   * Throws unless the next start would find this file here. If the directory was removed or moved away under a running
   * node, the file was replaced, or another machine has taken the directory, nothing that is written may count.
   *
   * @param file the open file of this name; null before the first log
   */
  mustHold(file: LogFile | null, name: string): void {
    this.#lock?.mustHold();
    if (file !== null) {
      file.mustBeAt(this.pathOf(name));
    } else if (this.#identity !== null && !isSame(statAt(this.disk, this.path), this.#identity)) {
      throw new Error(`${this.path}: was replaced by another directory`);
    }
  }

  /** The files of logs, in the order in which they were created. */
  segments(): SegmentName[] {
    const names = this.disk.readdirSync(this.path).map(segmentNameIn);
    return names.filter((name) => name !== null).sort((a, b) => a.number - b.number);
  }

  /** Creates a file that begins with `head`; null if there is no room. */
  createFile(name: string, head: Uint8Array): LogFile | null {
    let file: LogFile | null = null;
    try {
      file = this.#create(name, 'w');
      if (file.write(head)) return file;
    } catch {
      // No room for a file is no room.
    }
    file?.close();
    this.remove(name);
    return null;
  }

  /** Gives a file another name; false if that is not possible. */
  rename(from: string, to: string): boolean {
    try {
      this.disk.renameSync(this.pathOf(from), this.pathOf(to));
      return true;
    } catch {
      return false;
    }
  }

  /**
   * Replaces a file by another one of these bytes, which is synced first. Null if there is no room. Throws if it cannot be
   * synced.
   */
  replace(name: string, chunks: Iterable<Uint8Array>): LogFile | null {
    const file = this.createFile(NEXT_NAME, new Uint8Array());
    if (file === null) return null;
    let hasRoom = true;
    for (const chunk of chunks) {
      hasRoom = file.write(chunk);
      if (!hasRoom) break;
    }
    if (hasRoom && file.syncIfRoom()) {
      this.disk.renameSync(this.pathOf(NEXT_NAME), this.pathOf(name));
      return file;
    }
    file.close();
    this.remove(NEXT_NAME);
    return null;
  }

  /** Creates an empty file `discarded-<n>.ndjson`. */
  createAside(): { name: string; file: LogFile } {
    return freeName('discarded', (name) => ({ name, file: this.#create(name, 'wx') }));
  }

  /** Moves files of the log `logId` to names such as `discarded-<logId>-<n>.ndjson`, where they stay. */
  setAside(segments: readonly SegmentName[], logId: string): void {
    const safe = logId.replaceAll(/[^\w.-]/g, '_').slice(0, 100);
    for (const name of segments.map(segmentFile)) {
      try {
        freeName(`discarded-${safe}`, (free) =>
          this.disk.linkSync(this.pathOf(name), this.pathOf(free)),
        );
        this.remove(name);
      } catch {
        // It stays under its name, and the next start tries again.
      }
    }
  }

  /** The text of a small file, without its last line end; null if there is none. */
  readText(name: string): string | null {
    try {
      return readFileSync(this.pathOf(name), 'utf8').trim();
    } catch (error) {
      if (codeOf(error) === 'ENOENT') return null;
      throw new StorageError(EXIT_CANNOT_WRITE, `${this.pathOf(name)}: ${codeOf(error)}`);
    }
  }

  /** Replaces a small file by another one with this line, in one step, and syncs it. */
  writeText(name: string, line: string): void {
    const next = `${name}.new`;
    try {
      const file = this.#create(next, 'w');
      try {
        if (!file.write(Buffer.from(`${line}\n`))) throw new Error('cannot be written');
        file.sync();
      } finally {
        file.close();
      }
      this.disk.renameSync(this.pathOf(next), this.pathOf(name));
      syncDirectory(this.disk, this.path);
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      throw new StorageError(EXIT_CANNOT_WRITE, `${this.pathOf(name)}: ${code ?? message}`);
    }
  }

  /** Removes a file, if it is there and can be removed. */
  remove(name: string): void {
    try {
      this.disk.unlinkSync(this.pathOf(name));
    } catch {
      // A file that stays does no harm.
    }
  }

  /** Removes files, one after the other: those that stay after a crash have no gap between them. */
  removeLater(name: string): void {
    // A large file takes long to remove. One that stays does no harm: the next start removes it.
    const unlink = (done: () => void) => this.disk.unlink(this.pathOf(name), () => done());
    this.removed = this.removed.then(() => new Promise<void>(unlink));
  }

  /** Makes the names in the directory durable. */
  sync(): void {
    if (this.isSynced) syncDirectory(this.disk, this.path);
  }

  /** As `sync`, without blocking. */
  syncLater(done: (error: Error | null) => void): void {
    this.disk.open(this.path, 'r', (error, fd) => {
      if (error !== null) done(error);
      else this.disk.fsync(fd, (failed) => this.disk.close(fd, () => done(failed)));
    });
  }

  #create(name: string, flags: 'w' | 'wx'): LogFile {
    return new LogFile(this.disk, this.disk.openSync(this.pathOf(name), flags), 0);
  }
}

/** Whether a node has kept a log at `path`, or what belongs to one. Where that cannot be seen, it may have. */
export function holdsLog(path: string): boolean {
  try {
    return readdirSync(path).some((name) => name === MEMBERS_NAME || segmentNameIn(name) !== null);
  } catch (error) {
    return !['ENOENT', 'ENOTDIR', 'ENAMETOOLONG'].includes(codeOf(error));
  }
}

/** Syncs the names in the directory at `path`. */
export function syncDirectory(disk: Disk, path: string): void {
  const fd = disk.openSync(path, 'r');
  try {
    disk.fsyncSync(fd);
  } finally {
    disk.closeSync(fd);
  }
}

/** Calls `create` with the first name `<stem>-<n>.ndjson` that is free. */
function freeName<Made>(stem: string, create: (name: string) => Made): Made {
  for (let n = 1; ; n += 1) {
    try {
      return create(`${stem}-${n}.ndjson`);
    } catch (error) {
      if (codeOf(error) !== 'EEXIST') throw error;
    }
  }
}
