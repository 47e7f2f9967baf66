/**
 * The on-disk journal: encodes each change to the core's log as records, and appends them with a
 * single write. If the disk is full, or the process lacks a file descriptor, the change is rejected
 * and nothing has changed. Any other failure of a write or a sync is fatal to the process.
 */

import type { ConsumerJournal } from '../consumers/table/replica.ts';
import type { TableStore } from '../consumers/table/table.ts';
import { type Ballot, compareBallots, newerBallot } from '../core/ballot.ts';
import type { EntryKeys } from '../core/keys/idempotency.ts';
import type { LogKeys } from '../core/keys/log-keys.ts';
import { type EpochStart, startsAfterTrim } from '../core/log/epochs.ts';
import type { Log, LogBase } from '../core/log/log.ts';
import { type PackedMessages, sliceMessages } from '../core/log/messages.ts';
import type { MemberList, MemberStore } from '../core/member-list.ts';
import { CheckpointWriter } from './checkpoint.ts';
import { ConsumerFile } from './consumer-file.ts';
import type { Directory } from './directory.ts';
import { saveDiscarded } from './discarded.ts';
import { isFull } from './disk.ts';
import { GroupCommit, type SyncListener } from './group-commit.ts';
import { FORMAT, type HeaderRecord, type MetaRecord } from './record.ts';
import { RecordBuffer } from './record-buffer.ts';
import { ReservedSpace } from './reserved-space.ts';
import type { IndexWriter } from './sealed/index-writer.ts';
import type { SealedLog } from './sealed/sealed-log.ts';
import { buildIndex } from './sealed/segment-index.ts';
import { SegmentLayout } from './sealed/segment-layout.ts';
import type { FilePosition, Segments } from './segments.ts';
import type { OpenedLog, OpenOptions } from './startup/open-log.ts';

/** The shortest time between two probes of a full disk. */
const PROBE_INTERVAL_MS = 1000;
/** The shortest time between two warnings about it. */
const WARNING_INTERVAL_MS = 60_000;

export interface JournalOptions extends SyncListener, Pick<OpenOptions, 'logEvent'> {
  /** The size at which a new segment is started. */
  readonly segmentBytes: number;
}

export class DiskJournal implements ConsumerJournal {
  readonly cold: SealedLog;
  readonly consumers: TableStore;
  readonly #consumerFile: ConsumerFile;
  readonly #checkpoint: CheckpointWriter;
  readonly #indexes: IndexWriter;
  /** The blocks of the active segment. */
  #layout: SegmentLayout;
  readonly #directory: Directory;
  readonly #segments: Segments;
  readonly #commit: GroupCommit;
  readonly #records = new RecordBuffer();
  readonly #reserve: ReservedSpace;
  readonly #segmentBytes: number;
  /** The size at which the active segment is rolled. */
  #rollAtBytes: number;
  #logId: string | null;
  /** The highest ballot on disk. */
  #ballot: Ballot;
  /**
   * The last writer recorded in the active segment; null if the next entry must be preceded by a
   * writer record.
   */
  #writer: Ballot | null;
  #isComplete: boolean;
  readonly #machineRun: string | null;
  readonly #members: MemberStore | null;
  /** When a write or a probe last found the disk full; null if a later one has succeeded. */
  #foundFullAt: number | null = null;
  #warnedAt = Number.NEGATIVE_INFINITY;
  readonly #logEvent: JournalOptions['logEvent'];

  /**
   * @param isComplete whether the files record that the node is complete
   * @param machineRun the OS boot id, which bounds the lifetime of unsynced writes; null if all
   *   writes are synced
   * @param members the persisted membership; null in a cluster without elections
   */
  constructor(
    directory: Directory,
    options: JournalOptions,
    { segments, restored, sealed, indexes }: OpenedLog,
    isComplete: boolean,
    machineRun: string | null,
    members: MemberStore | null = null,
  ) {
    const { logId, ballot, writer, log } = restored;
    this.#directory = directory;
    this.#logEvent = options.logEvent;
    this.#segments = segments;
    this.cold = sealed;
    this.#reserve = new ReservedSpace(directory);
    const consumerFile = new ConsumerFile(directory, this.#reserve);
    this.#consumerFile = consumerFile;
    this.consumers = {
      restored: consumerFile.restored,
      hasOlderProgress: consumerFile.hasOlderProgress,
      save: (snapshot) =>
        this.#commit.guard(() => consumerFile.save(snapshot) && this.#writeCheckpoint(null)),
      saveSoon: (snapshot) => consumerFile.saveSoon(snapshot),
    };
    this.#checkpoint = new CheckpointWriter(directory, machineRun);
    this.#indexes = indexes;
    this.#layout = restored.layout;
    sealed.onTrimmed = (start) => segments.release(start);
    segments.release(log.start);
    if (!this.#reserve.ensure()) this.#foundFullAt = performance.now();
    this.#segmentBytes = options.segmentBytes;
    this.#rollAtBytes = this.#segmentBytes;
    this.#logId = logId;
    this.#ballot = ballot;
    this.#writer = writer;
    this.#isComplete = isComplete;
    this.#machineRun = machineRun;
    this.#members = members;
    const { start, length } = log;
    const outcome = {
      onDurable: (end: FilePosition) => this.#writeCheckpoint(end),
      onSynced: () => {
        indexes.flush();
        options.onSynced();
      },
      onFailed: (error: Error) => {
        // Only a restart can determine what is on the disk now. Free the reserved space, so that
        // the restarted node can trim; it accepts no entries until the space is reserved again.
        if (isFull(error)) this.#reserve.release();
        options.onFailed(error);
      },
    };
    this.#commit = new GroupCommit(segments, directory.isSynced, outcome, { start, length });
  }

  #writeCheckpoint(end: FilePosition | null): void {
    this.#checkpoint.write(end, this.#consumerFile.exists);
  }

  /** Writes the first checkpoint of this process. The restored log must be synced. */
  beginCheckpoints(): void {
    this.#commit.reportDurable();
  }

  isDiskFull(): boolean {
    // An idle node would otherwise notice a read-only disk only at its next append.
    this.#checkpoint.probe((error) => this.#commit.fail(error));
    const now = performance.now();
    if (this.#foundFullAt !== null && now - this.#foundFullAt >= PROBE_INTERVAL_MS)
      this.#foundFullAt = this.#commit.guard(() => this.#reserve.hasFreeSpace()) ? null : now;
    return this.#foundFullAt !== null;
  }

  get isDurableAtOnce(): boolean {
    return !this.#directory.isSynced;
  }

  get members(): MemberStore | null {
    if (this.#members === null) return null;
    const { disk, mayBeFirst, list } = this.#members;
    return { disk, mayBeFirst, list, save: (newer) => this.#saveMembers(newer) };
  }

  #saveMembers(list: MemberList): boolean {
    const keep = () => this.#commit.guard(() => this.#members?.save(list) === true);
    return this.#commit.check() && (keep() || (this.#reserve.release() && keep()));
  }

  get durableLength(): number {
    return this.#commit.durable.length;
  }

  get durableStart(): number {
    return this.#commit.durable.start;
  }

  get #length(): number {
    return this.#commit.written.length;
  }

  /**
   * Starts an empty log in a new segment. The segments of a different, non-empty log are archived.
   */
  begin(logId: string, ballot: Ballot, base: LogBase): boolean {
    if (!this.#commit.check()) return false;
    const { start: firstSeq, trimmedTime = 0 } = base;
    const isReplacingLog = this.#length > 0 && logId !== this.#logId;
    this.#addHeader({ logId, firstSeq, ...base, ballot, complete: false, isCut: false });
    if (trimmedTime > 0) this.#records.add({ time: trimmedTime });
    const archiveAs = isReplacingLog ? this.#logId : null;
    const head = this.#records.bytes;
    if (!this.#commit.guard(() => this.#segments.reset(firstSeq, head, archiveAs))) return false;
    this.#beginLayout(firstSeq);
    this.#logId = logId;
    this.#ballot = ballot;
    this.#writer = null;
    this.#records.time = trimmedTime;
    this.#isComplete = false;
    this.#rollAtBytes = this.#segmentBytes;
    this.#commit.settle({ start: firstSeq, length: firstSeq - 1 });
    this.#commit.reportDurable();
    return true;
  }

  /** Starts the layout of a new segment, whose first records are in the buffer. */
  #beginLayout(firstSeq: number): void {
    this.#layout = new SegmentLayout(this.#layout.blockBytes);
    this.#layout.wrote(this.#records, firstSeq);
  }

  #addHeader(header: Omit<HeaderRecord, 'format' | 'machineRun'>): void {
    const { logId, firstSeq, start, complete, isCut } = header;
    const ballot = { epoch: header.ballot.epoch, writer: header.ballot.writer };
    const machineRun = complete ? this.#machineRun : null;
    // The decoder requires a fixed field order.
    const epochs = header.epochs.map(({ epoch, firstSeq: from, writer }) => {
      return { epoch, firstSeq: from, writer };
    });
    const place = { format: FORMAT, logId, firstSeq, start, epochs };
    this.#records.clear();
    this.#records.add({ ...place, ballot, complete, machineRun, isCut });
  }

  /**
   * Seals the active segment, and starts a new one at `firstSeq`, which truncates any entries from
   * that seq onward. Returns false if the disk is full.
   */
  #roll(firstSeq: number, epochs: readonly EpochStart[], log: Log, keys: LogKeys): boolean {
    // Repeated after the header, so that it outlives the earlier segments.
    const time = log.newestTimeAt(firstSeq - 1);
    const sealed = this.#segments.last;
    const index = buildIndex(this.#layout, log, keys, this.cold.hashKey);
    const logId = this.#logId as string;
    const { start } = this.#commit.written;
    const known = startsAfterTrim(epochs, firstSeq);
    const place = { logId, firstSeq, start, epochs: known };
    const isCut = firstSeq <= this.#length;
    this.#addHeader({ ...place, ballot: this.#ballot, complete: this.#isComplete, isCut });
    if (time > 0) this.#records.add({ time });
    // If another machine has taken the lock, it may have created a file with the same name.
    if (!this.#commit.check()) return false;
    if (!this.#commit.guard(() => this.#segments.roll(firstSeq, this.#records.bytes))) return false;
    this.#indexes.add(this.cold.add(sealed, index));
    this.#beginLayout(firstSeq);
    this.#writer = null;
    this.#records.time = time;
    this.#rollAtBytes = this.#segmentBytes;
    return true;
  }

  beginEpoch({ epoch, writer }: Ballot): boolean {
    if (!this.#writeCritical({ epoch, writer, from: this.#length + 1 })) return false;
    this.#setWriter({ epoch, writer });
    return this.#syncAndCheck();
  }

  #setWriter({ epoch, writer }: Ballot): void {
    this.#writer = { epoch, writer };
    this.#ballot = newerBallot(this.#ballot, this.#writer);
  }

  promise(ballot: Ballot): boolean {
    if (!this.#writeCritical({ ballot })) return false;
    this.#ballot = newerBallot(this.#ballot, ballot);
    return this.#syncAndCheck();
  }

  /**
   * Syncs even with `FSYNC=never`, so that a crash cannot leave an earlier `complete` record in
   * effect.
   */
  markComplete(): boolean {
    if (!this.#writeCritical({ complete: true, machineRun: this.#machineRun })) return false;
    if (!this.#commit.guard(() => this.#segments.syncLast())) return false;
    this.#isComplete = true;
    return this.#syncAndCheck();
  }

  /**
   * Durably records that the node is not complete, whatever its older records say. Seals the active
   * segment, because only a header can record that.
   */
  markIncomplete(log: Log, keys: LogKeys): boolean {
    this.#isComplete = false;
    const roll = () => this.#roll(log.length + 1, log.epochs, log, keys);
    if (!roll() && !(this.#reserve.release() && roll())) return false;
    return this.#commit.guard(() => this.#segments.sync());
  }

  sealIfFull(log: Log, keys: LogKeys): boolean {
    if (this.#segments.lastBytes < this.#rollAtBytes || !this.#reserve.ensure()) return false;
    if (this.#roll(log.length + 1, log.epochs, log, keys)) return true;
    // No space for a new segment: keep appending to this one.
    this.#rollAtBytes = this.#segments.lastBytes + this.#segmentBytes;
    return false;
  }

  /** Needs no reserved space: on a full disk, this is what frees the trimmed entries' space. */
  seal(log: Log, keys: LogKeys): boolean {
    if (!this.#roll(log.length + 1, log.epochs, log, keys)) return false;
    // The sealed segment may be deleted at once, and then only the new header identifies the log.
    if (this.isDurableAtOnce) this.#commit.guard(() => this.#segments.syncLast());
    if (!this.#commit.hasFailed) this.#commit.wrote({});
    return true;
  }

  append(
    log: Log,
    messages: PackedMessages,
    ballot: Ballot,
    keys: EntryKeys,
    later: readonly EpochStart[],
  ): boolean {
    const count = messages.ends.length;
    if (count === 0) return true;
    if (!this.#reserve.ensure()) return this.#rejectAppend();
    const firstSeq = log.length + 1;
    if (firstSeq !== this.#length + 1) {
      throw new RangeError(`seq ${firstSeq} does not follow ${this.#length} of ${this.#logId}`);
    }
    // With `FSYNC=never` entries count as soon as they are written, so check that the log is in
    // place before writing.
    if (this.isDurableAtOnce && !this.#commit.checkOnce()) return false;
    this.#records.clear();
    const isNewWriter = this.#writer === null || compareBallots(this.#writer, ballot) !== 0;
    if (isNewWriter) {
      this.#records.add({ epoch: ballot.epoch, writer: ballot.writer, from: firstSeq });
    }
    if (later.length === 0) this.#records.addEntries(firstSeq, messages, ballot.epoch, keys);
    else this.#addRuns(firstSeq, messages, keys, [{ ...ballot, firstSeq }, ...later]);
    if (!this.#write()) {
      this.#records.time = null;
      return this.#rejectAppend();
    }
    this.#foundFullAt = null;
    if (isNewWriter || later.length > 0) this.#setWriter(later.at(-1) ?? ballot);
    this.#commit.wrote({ length: this.#length + count });
    const endsWithMarker = later.at(-1)?.firstSeq === this.#length + 1;
    return !endsWithMarker || this.#syncAndCheck();
  }

  #rejectAppend(): false {
    const now = performance.now();
    this.#foundFullAt = now;
    if (this.#commit.hasFailed || now - this.#warnedAt < WARNING_INTERVAL_MS) return false;
    this.#warnedAt = now;
    const fields = { dataDir: this.#directory.path };
    this.#logEvent?.({ level: 'warn', event: 'disk-full', fields });
    return false;
  }

  /**
   * Encodes entries that span several epochs. The caller has added the first epoch's writer record.
   */
  #addRuns(
    firstSeq: number,
    messages: PackedMessages,
    keys: EntryKeys,
    starts: readonly EpochStart[],
  ): void {
    const count = messages.ends.length;
    for (const [index, { epoch, writer, firstSeq: from }] of starts.entries()) {
      const next = starts[index + 1]?.firstSeq ?? firstSeq + count;
      if (index > 0) this.#records.add({ epoch, writer, from });
      const run = sliceMessages(messages, from - firstSeq, next - firstSeq);
      const keysOfRun = keys.filter(([seq]) => seq >= from && seq < next);
      this.#records.addEntries(from, run, epoch, keysOfRun);
    }
  }

  truncate(length: number, log: Log, keys: LogKeys): boolean {
    if (length >= this.#length) return true;
    if (!this.#commit.check()) return false;
    const logId = this.#logId as string;
    let discardFile: string | null = null;
    this.#commit.guard(() => {
      discardFile = saveDiscarded(this.#directory, logId, log, keys, length + 1);
    });
    if (discardFile === null) return false;
    const epochs = log.epochs.filter(({ firstSeq }) => firstSeq <= length);
    if (!this.#roll(length + 1, epochs, log, keys)) {
      this.#directory.remove(discardFile);
      return false;
    }
    if (!this.#syncAndCheck()) return false;
    this.#commit.settle({ length });
    return true;
  }

  trim(start: number): boolean {
    if (!this.#writeCritical({ start })) return false;
    this.#commit.wrote({ start });
    return true;
  }

  recordOpenTime(openMs: number): void {
    this.#records.clear();
    this.#records.add({ openMs });
    // The check also lets an idle node notice promptly that it has lost its directory.
    if (this.#commit.check()) this.#write();
  }

  /** Waits for pending syncs and removals, then closes the segments. */
  async close(): Promise<void> {
    await this.#commit.idle();
    await this.#consumerFile.close();
    await this.#indexes.close();
    await this.#directory.removed;
    this.#segments.close();
    this.#checkpoint.close();
  }

  #write(): boolean {
    const file = this.#segments.activeFile;
    if (!this.#commit.guard(() => file.write(this.#records.bytes))) return false;
    this.#layout.wrote(this.#records, this.#length + 1);
    return true;
  }

  /**
   * Writes a record that is needed to free space or to elect a master, using the reserved space if
   * necessary.
   */
  #writeCritical(record: MetaRecord): boolean {
    if (this.isDurableAtOnce && !this.#commit.checkOnce()) return false;
    this.#records.clear();
    this.#records.add(record);
    return this.#write() || (this.#reserve.release() && this.#write());
  }

  /** Syncs the last write. Returns whether a restart would find it. */
  #syncAndCheck(): boolean {
    const commit = this.#commit;
    return commit.guard(() => this.#segments.sync()) && commit.check() && commit.reportDurable();
  }
}
