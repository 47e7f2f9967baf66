/**
 * The file `checkpoint.json` records how far the log's files have been durable. A start compares
 * the two, and so notices a lost or shortened newest segment, which otherwise looks like a shorter
 * log.
 *
 * The checkpoint is written after the data that it describes. Every version of it is therefore a
 * valid lower bound, and it needs no sync. A missing or torn checkpoint proves nothing.
 */
import { constants } from 'node:fs';
import { crc32 } from 'node:zlib';
import type { Directory } from './directory.ts';
import { closeQuietly, errorCode, tryWrite, writeAll } from './disk.ts';
import type { FilePosition } from './segments.ts';

export const CHECKPOINT_NAME = 'checkpoint.json';
const FORMAT = 'replicated-log-checkpoint/1';
/** The file is overwritten in place, so it has a fixed size, within one disk sector. */
export const CHECKPOINT_BYTES = 256;

export interface Checkpoint extends FilePosition {
  /** Whether `consumers.json` existed. */
  readonly hasConsumers: boolean;
}

export interface StoredCheckpoint extends Checkpoint {
  /** The OS boot id during which the checkpoint is valid; null if the data was synced. */
  readonly machineRun: string | null;
}

function encode({ segment, bytes, hasConsumers, machineRun }: StoredCheckpoint): string {
  const fields = { format: FORMAT, segment, bytes, hasConsumers, machineRun };
  const body = JSON.stringify(fields);
  return `${body.slice(0, -1)},"crc":${crc32(body)}}`;
}

/**
 * Returns null if there is no valid checkpoint.
 * @param bootId the current OS boot id
 */
export function readCheckpoint(directory: Directory, bootId: string): Checkpoint | null {
  const stored = parseCheckpoint(directory.readText(CHECKPOINT_NAME) ?? '');
  return stored !== null && (stored.machineRun ?? bootId) === bootId ? stored : null;
}

/**
 * How many bytes at the start of a segment are known to be synced; infinite if all are. A checkpoint
 * of `FSYNC=never` proves only that they were written.
 */
export function readSyncedBytes(directory: Directory, segment: number): number {
  const stored = parseCheckpoint(directory.readText(CHECKPOINT_NAME) ?? '');
  if (stored === null || stored.machineRun !== null || stored.segment < segment) return 0;
  return stored.segment === segment ? stored.bytes : Number.POSITIVE_INFINITY;
}

/** Parses the trimmed text of the file. Returns null if it is torn or damaged. */
export function parseCheckpoint(text: string): StoredCheckpoint | null {
  try {
    const stored: StoredCheckpoint = JSON.parse(text);
    return encode(stored) === text ? stored : null;
  } catch {
    return null;
  }
}

/** Durably removes the checkpoint, which is the only safe way to lower it. */
export function removeCheckpoint(directory: Directory): void {
  try {
    directory.disk.unlinkSync(directory.pathOf(CHECKPOINT_NAME));
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return;
    throw error;
  }
  directory.syncAlways();
}

export class CheckpointWriter {
  readonly #directory: Directory;
  readonly #machineRun: string | null;
  readonly #buffer = Buffer.alloc(CHECKPOINT_BYTES);
  #fd: number | null = null;
  #end: FilePosition | null = null;
  #isProbing = false;

  /** @param machineRun the OS boot id; null if all writes are synced */
  constructor(directory: Directory, machineRun: string | null) {
    this.#directory = directory;
    this.#machineRun = machineRun;
  }

  /**
   * Raises the checkpoint to `end`, or rewrites it if `end` is null or lower. Throws if the disk
   * has failed. After a retryable error the older checkpoint stays until the next call.
   */
  write(end: FilePosition | null, hasConsumers: boolean): void {
    if (this.#end === null || (end !== null && isBefore(this.#end, end))) this.#end = end;
    if (this.#end === null) return;
    const { disk } = this.#directory;
    const text = encode({ ...this.#end, hasConsumers, machineRun: this.#machineRun });
    this.#buffer.fill(' ').write(`${text}\n`);
    tryWrite(() => {
      this.#fd ??= this.#open();
      writeAll(disk, this.#fd, this.#buffer, 0);
    });
  }

  /** A copy made with hard links (`cp -al`) shares the file, and must keep its own checkpoint. */
  #open(): number {
    const { disk } = this.#directory;
    const flags = constants.O_WRONLY | constants.O_CREAT;
    const fd = this.#directory.openFile(CHECKPOINT_NAME, flags);
    let isShared = true;
    try {
      isShared = disk.fstatSync(fd).nlink > 1;
    } finally {
      if (isShared) closeQuietly(disk, fd);
    }
    if (!isShared) return fd;
    disk.unlinkSync(this.#directory.pathOf(CHECKPOINT_NAME));
    return this.#directory.openFile(CHECKPOINT_NAME, flags);
  }

  /**
   * Calls `onFailed` if the file system has failed or turned read-only. Writes nothing and does not
   * block, because the file system may be frozen for a snapshot.
   */
  probe(onFailed: (error: Error) => void): void {
    if (this.#isProbing) return;
    this.#isProbing = true;
    const { disk } = this.#directory;
    const end = () => {
      this.#isProbing = false;
    };
    disk.open(this.#directory.pathOf(CHECKPOINT_NAME), 'r+', (error, fd) => {
      if (error === null) return disk.close(fd, end);
      end();
      if (error.code === 'EROFS' || error.code === 'EIO') onFailed(error);
    });
  }

  close(): void {
    if (this.#fd !== null) closeQuietly(this.#directory.disk, this.#fd);
    this.#fd = null;
  }
}

export function isBefore(a: FilePosition, b: FilePosition): boolean {
  return a.segment < b.segment || (a.segment === b.segment && a.bytes < b.bytes);
}
