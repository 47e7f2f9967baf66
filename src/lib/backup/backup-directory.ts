/**
 * Writes a backup. It is an ordinary data directory, written as a node with `FSYNC=always` writes it, so a
 * crash leaves the previous backup and possibly more entries. The consumer table is replaced last, when the
 * entries that it refers to are durable.
 */

import type { TableSnapshot, TableStore } from '../server/consumers/table/table.ts';
import { Replica } from '../server/core/log/replica.ts';
import type { LogEvent } from '../server/core/rejection.ts';
import type { Frame } from '../server/core/rpc.ts';
import { compareVersions } from '../server/core/side-table.ts';
import {
  type BackupEnd,
  beginBackup,
  findBackupEnd,
  fitTable,
} from '../server/replication/backup-rules.ts';
import { Directory } from '../server/storage/directory.ts';
import {
  DISK,
  EXIT_CANNOT_WRITE,
  EXIT_DAMAGED,
  EXIT_IO,
  StorageError,
} from '../server/storage/disk.ts';
import { openStorage, type Storage } from '../server/storage/storage.ts';
import { markFinishedBackup } from '../server/storage/unfinished-backup.ts';

/** An open segment above this size is sealed at the end, because the next run would read and copy it. */
const OPEN_SEGMENT_BYTES_MAX = 1024 * 1024;
/** About the size of a record, without its message. */
const RECORD_BYTES = 64;

/** What a finished backup contains. */
export interface BackupContents {
  readonly logId: string;
  readonly start: number;
  readonly length: number;
  readonly consumers: number;
}

export class BackupDirectory {
  readonly #path: string;
  #storage!: Storage;
  #replica!: Replica;
  #failure: StorageError | null = null;
  #onSyncEnded = () => {};

  private constructor(path: string) {
    this.#path = path;
  }

  /** Locks and opens the directory, or creates it. All methods throw a `StorageError` if it is unusable. */
  static async open(path: string): Promise<BackupDirectory> {
    const backup = new BackupDirectory(path);
    backup.#storage = await openStorage(path, {
      fsync: 'always',
      isBackup: true,
      onSynced: () => backup.#onSyncEnded(),
      onFailed: (error) => backup.#fail(EXIT_IO, `cannot be written: ${error.message}`),
      logEvent: (event) => backup.#noticeDamage(event),
    });
    backup.#replica = new Replica(backup.#storage.journal, backup.#storage.restored);
    return backup;
  }

  /** Null before `begin`. */
  get end(): BackupEnd | null {
    const { logId, log } = this.#replica;
    return logId === null ? null : findBackupEnd(logId, log);
  }

  /** Takes the first frame of a response. If the response starts a new backup, drops what was copied. */
  begin(head: Frame, isNew: boolean): void {
    const replica = this.#replica;
    this.#require((!isNew && replica.hasLog) || beginBackup(replica, head));
  }

  /** Appends the entries of a frame, which must follow the last entry. */
  append({ messages, epoch, writer, keys }: Frame): void {
    this.#require(this.#replica.append(messages, { epoch, writer }, keys));
  }

  /**
   * Completes the backup, once it has all entries of the response that began with `head`.
   * @param isConfirmed whether a master has confirmed the response; otherwise its table may be outdated
   * @param start the backup drops its entries before this seq
   */
  async finish(head: Frame, isConfirmed: boolean, start: number): Promise<BackupContents> {
    const replica = this.#replica;
    const { log } = replica;
    const { journal } = this.#storage;
    // A restored cluster then begins with an epoch above all that this node has seen.
    if (head.epoch > replica.ballot.epoch) replica.promise(head);
    await this.#waitForSync(() => replica.durableLength === log.length);
    const consumers = this.#saveTable(head.consumers as TableSnapshot | undefined, isConfirmed);
    // An elected master needs complete nodes.
    this.#require(replica.becomeComplete());
    const isTrimmed = start > log.start;
    this.#require(replica.trim(start));
    await this.#waitForSync(() => journal.durableStart >= start);
    replica.settleTrim();
    if (isTrimmed || this.#measureOpenSegment() > OPEN_SEGMENT_BYTES_MAX) replica.seal();
    this.#throwIfFailed();
    markFinishedBackup(new Directory(this.#path, true, DISK, 'backup'));
    return { logId: head.logId, start: log.start, length: log.length, consumers };
  }

  /** Waits for pending writes, and releases the lock. */
  async close(): Promise<void> {
    await this.#storage.close();
  }

  /** Returns the number of consumers in the backup. */
  #saveTable(table: TableSnapshot | undefined, isConfirmed: boolean): number {
    const store = this.#storage.journal.consumers as TableStore;
    const previous = store.restored;
    const isOutdated = previous && table && !isConfirmed && compareVersions(table, previous) < 0;
    if (table === undefined || isOutdated) return previous?.consumers.length ?? 0;
    this.#require(store.save(fitTable(table, this.#replica.log.length)));
    return table.consumers.length;
  }

  #measureOpenSegment(): number {
    const { log } = this.#replica;
    const from = Math.max(log.start, log.coldLength + 1);
    if (from > log.length) return 0;
    return log.sliceBytes(from, log.length) + RECORD_BYTES * (log.length + 1 - from);
  }

  async #waitForSync(isDurable: () => boolean): Promise<void> {
    while (this.#failure === null && !isDurable()) {
      await new Promise<void>((resolve) => {
        this.#onSyncEnded = resolve;
      });
    }
    this.#throwIfFailed();
  }

  /** A node would repair such a segment from its peers, and a backup has none. */
  #noticeDamage({ event, fields }: LogEvent): void {
    if (event !== 'segment-damaged') return;
    const advice = 'put that file back, or back up into a new directory';
    this.#fail(EXIT_DAMAGED, `${fields.file} is missing or damaged; ${advice}`);
  }

  #fail(exitCode: number, problem: string): void {
    this.#failure ??= new StorageError(exitCode, `${this.#path}: ${problem}`);
    this.#onSyncEnded();
  }

  /** Throws after any failure. A write returns false without one if the disk is full. */
  #require(isWritten: boolean): void {
    if (!isWritten)
      this.#fail(EXIT_CANNOT_WRITE, 'the disk is full; free space, and run the backup again');
    this.#throwIfFailed();
  }

  #throwIfFailed(): void {
    if (this.#failure !== null) throw this.#failure;
  }
}
