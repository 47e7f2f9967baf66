/**
 * A simulated disk. A crash loses the unsynced writes from a random point on, like a torn tail. The
 * next incarnation replays the remaining records.
 */

import type { TableSnapshot, TableStore } from '../../../src/lib/server/consumers/table/table.ts';
import { type Ballot, NO_BALLOT, newerBallot } from '../../../src/lib/server/core/ballot.ts';
import type { EntryKeys } from '../../../src/lib/server/core/keys/idempotency.ts';
import { createLogKeys, type LogKeys } from '../../../src/lib/server/core/keys/log-keys.ts';
import type { EpochStart } from '../../../src/lib/server/core/log/epochs.ts';
import type { Journal } from '../../../src/lib/server/core/log/journal.ts';
import { Log, type LogBase } from '../../../src/lib/server/core/log/log.ts';
import {
  copyMessages,
  type PackedMessages,
  sliceMessages,
} from '../../../src/lib/server/core/log/messages.ts';
import type { Restored } from '../../../src/lib/server/core/log/replica.ts';
import type { MemberList, MemberStore } from '../../../src/lib/server/core/member-list.ts';
import { parseTableSnapshot } from '../../../src/lib/server/wire/consumer-table.ts';
import type { SimColdLog } from './sim-cold-log.ts';

type Record =
  | {
      readonly kind: 'begin';
      readonly logId: string;
      readonly ballot: Ballot;
      readonly base: LogBase;
    }
  | { readonly kind: 'trim'; readonly start: number }
  | { readonly kind: 'complete' }
  | { readonly kind: 'promise'; readonly ballot: Ballot }
  | { readonly kind: 'epoch'; readonly ballot: Ballot }
  | { readonly kind: 'cut'; readonly length: number }
  | {
      readonly kind: 'entries';
      readonly messages: PackedMessages;
      readonly ballot: Ballot;
      readonly keys: EntryKeys;
    };

export class SimDisk {
  isFull = false;
  /**
   * Whether only reserved space is left, for records that free space or are needed for an election.
   */
  isFullOfEntries = false;
  /** Whether it has ever been full. */
  wasFull = false;
  records: Record[] = [];
  syncedRecords = 0;
  /** The newest member list, stored next to the log. */
  list: MemberList | null = null;
  /** The file with the consumer table. */
  table: string | null = null;
  /** The number of disks that this machine has lost before this one. */
  #lost = 0;

  /** Whether the machine has crashed without syncs since the node was marked complete. */
  #mayHaveLost = false;

  /**
   * Records from this index on exist only in the page cache: their fsync failed, and no later fsync
   * reports that again.
   */
  #unwrittenFrom = Number.POSITIVE_INFINITY;
  /** Whether the next crash kills only the process, so that all writes remain readable. */
  #isMachineUp = false;

  /** The disk id, which changes when a lost disk is replaced. */
  get identity(): string {
    return `disk ${this.#lost}`;
  }

  /** Whether the stored log is marked complete. */
  get isComplete(): boolean {
    const last = this.records.findLast(({ kind }) => kind === 'complete' || kind === 'begin');
    return last?.kind === 'complete' && !this.#mayHaveLost;
  }

  /** Replaces the disk with an empty one. */
  wipe(): void {
    this.#lost += 1;
    this.list = null;
    this.table = null;
    this.records = [];
    this.syncedRecords = 0;
    this.#unwrittenFrom = Number.POSITIVE_INFINITY;
    this.#isMachineUp = false;
    this.#mayHaveLost = false;
  }

  /** Keeps only a random prefix of the unsynced records. */
  crash(random: () => number, isSynced: boolean): void {
    const isMachineUp = this.#isMachineUp;
    this.#isMachineUp = false;
    if (isMachineUp) return;
    this.#mayHaveLost = !isSynced;
    const synced = Math.min(this.syncedRecords, this.#unwrittenFrom);
    const unsynced = Math.min(this.records.length, this.#unwrittenFrom) - synced;
    const kept = synced + Math.floor(random() * (unsynced + 1));
    this.#unwrittenFrom = Number.POSITIVE_INFINITY;
    const torn = this.records[kept];
    this.records.length = kept;
    // Entries without keys may be torn apart; a record with keys is dropped whole.
    if (torn?.kind === 'entries' && torn.keys.length === 0) {
      const count = Math.floor(random() * torn.messages.ends.length);
      if (count > 0)
        this.records.push({ ...torn, messages: sliceMessages(torn.messages, 0, count) });
    }
    this.syncedRecords = this.records.length;
  }

  /** Fails an fsync, which makes the process exit. */
  failSync(): void {
    this.#unwrittenFrom = Math.min(this.#unwrittenFrom, this.syncedRecords);
    this.#isMachineUp = true;
  }

  /**
   * On startup, the node rewrites and syncs everything that may not be on disk before it trusts
   * what it has read.
   */
  rewriteUnsynced(): void {
    this.#unwrittenFrom = Number.POSITIVE_INFINITY;
    this.syncedRecords = this.records.length;
  }

  /** Records that the node was marked complete again. */
  completed(): void {
    this.#mayHaveLost = false;
  }

  /**
   * The state that a new incarnation restores; null for an empty disk.
   *
   * @param cold an empty cold log, which receives the entries of full segments
   */
  load(cold?: SimColdLog): Restored | null {
    if (this.records.length === 0) return null;
    let logId: string | null = null;
    let ballot = NO_BALLOT;
    let log = new Log(cold);
    let keys = createLogKeys(log);
    let isComplete = false;
    const evict = () => {
      log.evict();
      keys.restart(log.length + 1);
    };
    for (const record of this.records) {
      if (record.kind === 'begin') {
        logId = record.logId;
        ballot = record.ballot;
        log = new Log(cold);
        log.restart(record.base);
        keys = createLogKeys(log);
        keys.restart(record.base.start);
        isComplete = false;
      } else if (record.kind === 'complete') isComplete = true;
      else if (record.kind === 'promise') ballot = newerBallot(ballot, record.ballot);
      else if (record.kind === 'epoch') log.beginEpoch(record.ballot);
      else if (record.kind === 'trim') {
        log.trim(record.start);
        keys.trim(record.start);
      } else if (record.kind === 'cut') {
        log.truncate(record.length);
        keys.truncate(record.length);
        if (log.coldLength === record.length) evict();
      } else {
        if (cold?.sealIfFull(log, keys)) evict();
        log.append(record.messages, record.ballot);
        for (const [seq, key] of record.keys) keys.record(key, seq);
      }
    }
    return { logId, ballot, log, keys, isComplete: isComplete && !this.#mayHaveLost };
  }
}

/** The consumer table of one incarnation on a simulated disk. The file is replaced atomically. */
export class SimTableStore implements TableStore {
  readonly restored: TableSnapshot | null;
  readonly #disk: SimDisk;
  readonly #inASecond: (run: () => void) => void;
  #isSaving = false;

  /** @param inASecond calls back a second later, unless the incarnation has ended by then */
  constructor(disk: SimDisk, inASecond: (run: () => void) => void) {
    this.restored = disk.table === null ? null : parseTableSnapshot(disk.table);
    this.#disk = disk;
    this.#inASecond = inASecond;
  }

  save(snapshot: TableSnapshot): boolean {
    if (this.#disk.isFull || this.#disk.isFullOfEntries) return false;
    this.#disk.table = JSON.stringify(snapshot);
    return true;
  }

  saveSoon(snapshot: () => TableSnapshot): void {
    if (this.#isSaving) return;
    this.#isSaving = true;
    this.#inASecond(() => {
      this.#isSaving = false;
      if (!this.save(snapshot())) this.saveSoon(snapshot);
    });
  }
}

/** The state of the journal when a sync started. */
interface Sync {
  readonly records: number;
  readonly length: number;
  readonly start: number;
  readonly truncations: number;
}

/** The journal of one incarnation on a simulated disk. */
export class SimJournal implements Journal {
  readonly isDurableAtOnce: boolean;
  durableLength: number;
  durableStart: number;
  readonly cold?: SimColdLog;
  readonly consumers?: TableStore;
  readonly #disk: SimDisk;
  readonly #syncSoon: (done: () => void) => void;
  readonly #onSynced: () => void;
  #length: number;
  #start: number;
  /** The sync in progress, and what it will make durable. */
  #syncing: Sync | null = null;
  #truncations = 0;

  /**
   * @param log the log that is on the disk
   * @param syncSoon calls back when a sync started now completes, unless the incarnation has ended
   *   by then
   */
  constructor(
    disk: SimDisk,
    { length, start }: Pick<Log, 'length' | 'start'>,
    isSynced: boolean,
    syncSoon: (done: () => void) => void,
    onSynced: () => void,
    cold?: SimColdLog,
    consumers?: TableStore,
  ) {
    if (consumers !== undefined) this.consumers = consumers;
    if (cold !== undefined) this.cold = cold;
    this.#disk = disk;
    if (isSynced) disk.rewriteUnsynced();
    this.#length = length;
    this.isDurableAtOnce = !isSynced;
    this.#start = start;
    this.durableLength = isSynced ? length : Number.POSITIVE_INFINITY;
    this.durableStart = isSynced ? start : Number.POSITIVE_INFINITY;
    this.#syncSoon = syncSoon;
    this.#onSynced = onSynced;
  }

  get members(): MemberStore {
    const disk = this.#disk;
    const keep = (list: MemberList) => {
      if (!disk.isFull) disk.list = list;
      return !disk.isFull;
    };
    return { disk: disk.identity, mayBeFirst: true, list: disk.list, save: keep };
  }

  begin(logId: string, { epoch, writer }: Ballot, base: LogBase): boolean {
    const before = this.#start;
    this.#start = base.start;
    const record = { kind: 'begin', logId, ballot: { epoch, writer }, base } as const;
    if (this.#write(record, base.start - 1)) return true;
    this.#start = before;
    return false;
  }

  trim(start: number): boolean {
    if (this.#disk.isFull) return false;
    this.#disk.records.push({ kind: 'trim', start });
    this.#start = start;
    if (!this.isDurableAtOnce && this.#syncing === null) this.#sync();
    return true;
  }

  recordOpenTime(): void {}

  markComplete(): boolean {
    if (!this.#write({ kind: 'complete' }, this.#length)) return false;
    this.#disk.completed();
    return true;
  }

  promise(ballot: Ballot): boolean {
    return this.#write({ kind: 'promise', ballot }, this.#length);
  }

  beginEpoch({ epoch, writer }: Ballot): boolean {
    return this.#write({ kind: 'epoch', ballot: { epoch, writer } }, this.#length);
  }

  truncate(length: number, log: Log, keys: LogKeys): boolean {
    if (!this.#write({ kind: 'cut', length }, length)) return false;
    this.cold?.seal(log, keys);
    return true;
  }

  sealIfFull(log: Log, keys: LogKeys): boolean {
    return !this.#disk.isFull && this.cold?.sealIfFull(log, keys) === true;
  }

  seal(log: Log, keys: LogKeys): boolean {
    if (this.#disk.isFull || this.cold === undefined) return false;
    this.cold.seal(log, keys);
    return true;
  }

  append(
    log: Log,
    messages: PackedMessages,
    ballot: Ballot,
    keys: EntryKeys,
    later: readonly EpochStart[],
  ): boolean {
    const firstSeq = log.length + 1;
    if (this.#disk.isFull || this.#disk.isFullOfEntries) return false;
    const copy = copyMessages(messages);
    const starts = [{ ...ballot, firstSeq }, ...later];
    for (const [index, start] of starts.entries()) {
      const next = starts[index + 1]?.firstSeq ?? firstSeq + messages.ends.length;
      const { epoch, writer, firstSeq: from } = start;
      this.#disk.records.push({
        kind: 'entries',
        messages: sliceMessages(copy, from - firstSeq, next - firstSeq),
        ballot: { epoch, writer },
        keys: keys.filter(([seq]) => seq >= from && seq < next),
      });
    }
    const last = later.at(-1);
    this.#length += messages.ends.length;
    if (last?.firstSeq === this.#length + 1) {
      return this.#write(
        { kind: 'epoch', ballot: { epoch: last.epoch, writer: last.writer } },
        this.#length,
      );
    }
    if (!this.isDurableAtOnce && this.#syncing === null) this.#sync();
    return true;
  }

  /** Writes a rare record synchronously: it is durable on return. */
  #write(record: Record, length: number): boolean {
    if (this.#disk.isFull) return false;
    if (this.#disk.isFullOfEntries && ['begin', 'cut'].includes(record.kind)) return false;
    this.#disk.records.push(record);
    this.#length = length;
    this.#truncations += 1;
    if (!this.isDurableAtOnce) {
      this.durableLength = length;
      this.durableStart = this.#start;
      this.#disk.syncedRecords = this.#disk.records.length;
    }
    return true;
  }

  #sync(): void {
    this.#syncing = {
      records: this.#disk.records.length,
      length: this.#length,
      start: this.#start,
      truncations: this.#truncations,
    };
    this.#syncSoon(() => this.#synced());
  }

  #synced(): void {
    const { records, length, start, truncations } = this.#syncing as Sync;
    this.#syncing = null;
    this.#disk.syncedRecords = Math.max(this.#disk.syncedRecords, records);
    if (truncations === this.#truncations) {
      this.durableStart = start;
      this.durableLength = length;
    }
    if (this.durableLength < this.#length || this.durableStart < this.#start) this.#sync();
    this.#onSynced();
  }
}
