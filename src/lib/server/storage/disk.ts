/**
 * The `node:fs` calls that storage uses, and storage errors. Each error has a one-line message and
 * a sysexits.h exit code, by which a supervisor can classify it.
 */
import * as fs from 'node:fs';

/** Tests replace these calls to simulate a full, failing or slow disk. */
export type Disk = Pick<
  typeof fs,
  | 'close'
  | 'closeSync'
  | 'fdatasync'
  | 'fdatasyncSync'
  | 'fstatSync'
  | 'fsync'
  | 'fsyncSync'
  | 'ftruncateSync'
  | 'linkSync'
  | 'open'
  | 'openSync'
  | 'read'
  | 'readdirSync'
  | 'readSync'
  | 'renameSync'
  | 'statSync'
  | 'unlink'
  | 'unlinkSync'
  | 'writeSync'
>;

export const DISK: Disk = fs;

/** The log on disk is corrupt. */
export const EXIT_DAMAGED = 65;
/** The directory or the log in it cannot be created or written. */
export const EXIT_CANNOT_WRITE = 73;
/** A read, write or sync failed. */
export const EXIT_IO = 74;
/** Another process has locked the directory. */
export const EXIT_IN_USE = 75;
/** A configuration error: the directory has different members, is a backup, or is above a log. */
export const EXIT_WRONG_DIRECTORY = 78;

export class StorageError extends Error {
  readonly exitCode: number;
  /** The OS error code of the cause, if the operation can be retried after such an error. */
  readonly code: string | undefined;

  constructor(exitCode: number, message: string, code?: string) {
    super(message);
    this.code = code;
    this.name = 'StorageError';
    this.exitCode = exitCode;
  }
}

/** A file's content is corrupt. Only the message has the advice, which is for a node's operator. */
export class CorruptFileError extends StorageError {
  readonly path: string;
  readonly problem: string;

  /** @param advice follows the problem, and begins with its punctuation */
  constructor(path: string, problem: string, advice: string) {
    super(EXIT_DAMAGED, `${path}: ${problem}${advice}`);
    this.path = path;
    this.problem = problem;
  }
}

/** What a directory is used for. The advice in errors depends on it. */
export type DirectoryKind = 'node' | 'backup';

/** The error for a file or directory that cannot be opened or created. */
export function cannotUse(path: string, error: unknown, kind: DirectoryKind): StorageError {
  return new StorageError(
    EXIT_CANNOT_WRITE,
    `${path}: cannot be used: ${explainError(error, kind)}`,
  );
}

/** The OS error code, with advice if a permission is missing. */
export function explainError(error: unknown, kind: DirectoryKind): string {
  const code = errorCode(error);
  if (code !== 'EACCES') return code;
  const user = process.getuid === undefined ? 'this user' : `user ${process.getuid()}`;
  const directory = kind === 'node' ? 'DATA_DIR' : 'the directory';
  return `${code}; ${user} must be able to read and write ${directory} and its files`;
}

/** The OS error code, such as `ENOSPC`. */
export function errorCode(error: unknown): string {
  return (error as NodeJS.ErrnoException | null)?.code ?? String(error);
}

/**
 * Writes all bytes at `position`, or throws. A write of zero bytes without an error is treated as
 * ENOSPC.
 */
export function writeAll(disk: Disk, fd: number, bytes: Uint8Array, position: number): void {
  for (let done = 0; done < bytes.length;) {
    const written = disk.writeSync(fd, bytes, done, bytes.length - done, position + done);
    if (written === 0) throw Object.assign(new Error('nothing was written'), { code: 'ENOSPC' });
    done += written;
  }
}

/**
 * Closes a descriptor, which the OS frees even if the call fails. An error adds nothing: data
 * counts as durable after a sync, never after a close.
 */
export function closeQuietly(disk: Disk, fd: number): void {
  try {
    disk.closeSync(fd);
  } catch {
    // See above.
  }
}

/** Reads `length` bytes at `position` into a buffer of their own, or throws. */
export function readAll(disk: Disk, fd: number, position: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafeSlow(length);
  for (let done = 0; done < length;) {
    const count = disk.readSync(fd, bytes, done, length - done, position + done);
    if (count === 0) throw new Error('the file is too short');
    done += count;
  }
  return bytes;
}

/**
 * Whether a system call failed because the disk or the quota is full. A limit on the size of files
 * (`ulimit -f`) counts as a quota.
 */
export function isFull(error: unknown): boolean {
  return ['ENOSPC', 'EDQUOT', 'EFBIG'].includes(errorCode(error));
}

/** Whether the error is a temporary condition of the process or the OS, not of the disk. */
export function isTransient(error: unknown): boolean {
  return ['EMFILE', 'ENFILE', 'ENOMEM', 'EAGAIN', 'EINTR'].includes(errorCode(error));
}

/**
 * Whether a write that failed with this error may be retried. After any other error, such as `EIO`
 * or `EROFS`, the node exits, so that another one can take over.
 */
export function isRetryable(error: unknown): boolean {
  return isFull(error) || isTransient(error);
}

/** Calls `write`. Returns false after a retryable error, and throws any other. */
export function tryWrite(write: () => void): boolean {
  try {
    write();
    return true;
  } catch (error) {
    if (isRetryable(error)) return false;
    throw error;
  }
}

/** Whether the error comes from a system call, as opposed to a bug in this program. */
export function isSystemError(error: unknown): boolean {
  return error instanceof Error && 'syscall' in error;
}
