/**
 * Rebuilds a log from its records: the entries and idempotency keys, the log id, the highest ballot
 * and the last writer. Entries are added in batches. A record that is inconsistent with the earlier
 * ones is rejected.
 */
import { randomInt } from 'node:crypto';
import { type Ballot, EPOCH_MAX, NO_BALLOT, newerBallot } from '../../core/ballot.ts';
import { createLogKeys, type LogKeys } from '../../core/keys/log-keys.ts';
import type { LengthSample } from '../../core/log/age-index.ts';
import type { ColdLog } from '../../core/log/cold-log.ts';
import { startsAfterTrim } from '../../core/log/epochs.ts';
import { Log } from '../../core/log/log.ts';
import type { TimeRun } from '../../core/log/messages.ts';
import {
  type CompleteRecord,
  type EntryRecord,
  FORMAT,
  HEADER_DEFAULTS,
  type HeaderRecord,
  LEGACY_FORMAT,
  type MetaRecord,
} from '../record.ts';
import type { IndexHead } from '../sealed/segment-index.ts';
import { SegmentLayout } from '../sealed/segment-layout.ts';

/** The maximum size of a batch. A larger entry gets a batch of its own. */
const BATCH_BYTES = 1024 * 1024;
const BATCH_ENTRIES = 8192;
const COMMA = 0x2c;
const NO_HEADER = 'the file does not start with a header';

export class RestoredLog {
  readonly log: Log;
  readonly keys: LogKeys;
  /** The layout of the segment that is being read. */
  layout = new SegmentLayout();
  /** Null before the first header. */
  logId: string | null = null;
  /**
   * The log's start according to its records. It is lower than `log.start` if segments are missing,
   * and may be higher until `applyTrims`.
   */
  start = 1;
  /** The first seq covered by a segment. It is higher than `start` if segments are missing. */
  firstSeq = 1;
  /** Whether the current segment's header has been read. */
  hasHeader = false;
  ballot: Ballot = NO_BALLOT;
  /** The last record that marks the node as complete; null if there is none. */
  complete: CompleteRecord | null = null;
  /** Whether this log was ever truncated. */
  wasCut = false;
  /** The writer of the next entry; null if a writer record must come first. */
  writer: Ballot | null = null;
  /** Samples of the log's length against its total open time in ms, for time-based retention. */
  readonly times: LengthSample[] = [];
  /** The key of an append that is only partly read. */
  #unfinishedKey: string | null = null;
  #batch = new Uint8Array(0);
  #ends: number[] = [];
  /** The timestamp of the next entry; 0 for none. */
  #time = 0;
  #batchTimes: TimeRun[] = [];
  #batchTags: string[] = [];

  constructor(cold: ColdLog | null = null) {
    this.log = new Log(cold);
    this.keys = createLogKeys(this.log, [randomInt(2 ** 32), randomInt(2 ** 32)]);
  }

  /** The first seq that is neither trimmed nor in a missing segment. */
  get #retainedFrom(): number {
    return Math.max(this.log.start, this.start);
  }

  /** Trims the log once for all trim records, because each trim may read a block from disk. */
  applyTrims(): void {
    this.log.trim(this.start);
    this.keys.trim(this.log.start);
  }

  /** Frees the entries in memory, and continues after the segment that the cold log has added. */
  evict(): void {
    this.log.evict();
    this.keys.restart(this.log.length + 1);
  }

  /**
   * Applies the records of a sealed segment's index, which skip its entries. The caller must add
   * the segment to the cold log and call `evict`. Returns the problem, or null.
   */
  addIndexed({ records, start, trimmedTime }: IndexHead): string | null {
    this.hasHeader = false;
    for (const [nextSeq, record] of records) {
      if (this.hasHeader) this.log.skipTo(nextSeq);
      const problem = this.add(record);
      if (problem !== null) return problem;
    }
    // The index has no blocks for the entries that were trimmed when it was built.
    if (start > Math.max(this.log.start, records[0]?.[0] ?? 0)) {
      this.log.restart({ start, epochs: startsAfterTrim(this.log.epochs, start), trimmedTime });
      this.start = Math.max(this.start, start);
    }
    return this.hasHeader ? null : NO_HEADER;
  }

  /** Whether the last entry read is in the middle of a multi-entry append. */
  get isUnfinished(): boolean {
    return this.#unfinishedKey !== null;
  }

  /** The seq that the next entry must have. */
  get nextSeq(): number {
    return this.log.length + this.#ends.length + 1;
  }

  /** Adds an entry whose text is in `bytes`. Returns the problem, or null. */
  addEntry(entry: EntryRecord, bytes: Uint8Array): string | null {
    const { seq, epoch, key, more } = entry;
    if (!this.hasHeader) return NO_HEADER;
    if (seq !== this.nextSeq) return `the entry has seq ${seq}`;
    if (epoch !== this.writer?.epoch)
      return `no writer record for epoch ${epoch} precedes the entry`;
    if (this.#unfinishedKey !== null && key !== this.#unfinishedKey)
      return unfinished(this.#unfinishedKey);
    this.#unfinishedKey = more ? key : null;
    this.store(entry, bytes);
    return null;
  }

  /** Keeps an entry that has been accepted. */
  protected store(
    { seq, key, tags = '', textStart, textEnd }: EntryRecord,
    bytes: Uint8Array,
  ): void {
    if (key !== null) this.keys.record(key, seq);
    this.#addText(bytes, textStart, textEnd);
    this.#batchTags.push(tags);
  }

  /** Applies a metadata record. Returns the problem, or null. */
  add(record: MetaRecord): string | null {
    if ('format' in record) {
      if (this.hasHeader) return 'the file has a second header';
      if (record.format !== ('firstSeq' in record ? FORMAT : LEGACY_FORMAT)) {
        return `the format is ${JSON.stringify(record.format)}, not "${FORMAT}"`;
      }
      // A format 1 header contains only the log id.
      return this.#applyHeader({
        firstSeq: 1,
        start: 1,
        epochs: [],
        ...HEADER_DEFAULTS,
        ...record,
      });
    }
    if (!this.hasHeader) return NO_HEADER;
    if (this.#unfinishedKey !== null) return unfinished(this.#unfinishedKey);
    const epoch = 'ballot' in record ? record.ballot.epoch : 'epoch' in record ? record.epoch : 0;
    if (epoch > EPOCH_MAX) return epochTooHigh(epoch);
    if ('ballot' in record) this.ballot = newerBallot(this.ballot, record.ballot);
    else if ('complete' in record) this.complete = record;
    else if ('start' in record) return this.#applyTrim(record.start);
    else if ('time' in record) this.#setTime(record.time);
    else if ('openMs' in record) this.times.push({ length: this.nextSeq - 1, at: record.openMs });
    else if ('from' in record) return this.#applyWriter(record, record.from);
    else {
      this.wasCut = true;
      return this.#applyTruncation(record.cut);
    }
    return null;
  }

  /** Appends the pending batch to the log. */
  flush(): void {
    const { length } = this.#ends;
    if (length === 0) return;
    const bytes = this.#batch.subarray(0, this.#ends[length - 1]);
    this.log.append(
      { bytes, ends: this.#ends, times: this.#batchTimes, tags: this.#batchTags },
      this.writer as Ballot,
    );
    this.#ends = [];
    this.#batchTimes = [];
    this.#batchTags = [];
  }

  /** Removes a partly read append, which follows the entry `length`. */
  dropUnfinished(length: number): void {
    this.#truncate(length);
    // The append may have been the first of its epoch, whose start marker is durable.
    this.log.beginEpoch(this.writer as Ballot);
  }

  /** Removes the entries after `length`. */
  #truncate(length: number): void {
    this.flush();
    this.log.truncate(length);
    this.keys.truncate(length);
    // After a truncation within the sealed segments, the keys in memory begin at a lower seq.
    if (this.log.coldLength === length) this.evict();
    const lasting = this.times.findLastIndex((sample) => sample.length <= length) + 1;
    for (const { at } of this.times.splice(lasting)) this.times.push({ length, at });
    this.#unfinishedKey = null;
  }

  #applyHeader(header: HeaderRecord): string | null {
    const { logId, firstSeq, start, epochs, ballot, complete, machineRun, isCut } = header;
    if (ballot.epoch > EPOCH_MAX) return epochTooHigh(ballot.epoch);
    this.flush();
    if (this.logId === null && firstSeq < 1)
      return `the header has the invalid first seq ${firstSeq}`;
    if (this.logId !== null && logId !== this.logId) {
      return `the file belongs to a different log, ${JSON.stringify(logId)}`;
    }
    // An interrupted removal can leave old segments whose entries this segment truncates entirely.
    if (this.logId === null || firstSeq < this.#retainedFrom) {
      this.logId = logId;
      this.firstSeq = firstSeq;
      this.log.restart({ start: firstSeq, epochs });
      this.keys.restart(firstSeq);
    } else {
      const problem = this.#applyTruncation(firstSeq - 1);
      if (problem !== null) return problem;
      const replayed = JSON.stringify(startsAfterTrim(this.log.epochs, firstSeq));
      const inHeader = JSON.stringify(epochs);
      if (inHeader !== replayed)
        return `the header continues after seq ${firstSeq - 1} with epochs ${inHeader}, but the log has ${replayed}`;
    }
    this.ballot = newerBallot(this.ballot, ballot);
    this.complete = complete ? { complete, machineRun } : null;
    this.wasCut ||= isCut;
    this.hasHeader = true;
    this.writer = null;
    this.#time = 0;
    return this.#applyTrim(start);
  }

  #setTime(time: number): void {
    this.#time = time;
    // A log that starts after trimmed entries records their latest timestamp before its first
    // entry.
    const { start } = this.log;
    if (start > 1 && start === this.nextSeq && this.writer === null) this.log.trimmedTime = time;
  }

  /**
   * Truncates the log to `length`. Returns the problem if `length` is out of range, otherwise null.
   */
  #applyTruncation(length: number): string | null {
    if (length >= this.nextSeq || length < this.#retainedFrom - 1) {
      return `the log spans seq ${this.#retainedFrom} to ${this.nextSeq - 1}, but the record requires it to end at ${length}`;
    }
    this.#truncate(length);
    this.writer = null;
    return null;
  }

  #applyTrim(start: number): string | null {
    if (start > this.nextSeq) return `the record trims the log to seq ${start}, beyond its end`;
    this.start = Math.max(this.start, start);
    return null;
  }

  #applyWriter({ epoch, writer }: Ballot, from: number): string | null {
    if (from !== this.nextSeq) return `the writer record starts at seq ${from}`;
    this.flush();
    this.writer = { epoch, writer };
    this.log.beginEpoch(this.writer);
    this.ballot = newerBallot(this.ballot, this.writer);
    return null;
  }

  #addText(bytes: Uint8Array, start: number, end: number): void {
    const count = end - start + 1;
    let used = this.#ends.at(-1) ?? 0;
    if (used + count > this.#batch.length || this.#ends.length === BATCH_ENTRIES) {
      this.flush();
      used = 0;
      if (count > this.#batch.length) this.#batch = new Uint8Array(Math.max(count, BATCH_BYTES));
    }
    this.#batch.set(bytes.subarray(start, end), used);
    this.#batch[used + count - 1] = COMMA;
    if (this.#batchTimes.at(-1)?.[1] !== this.#time) {
      this.#batchTimes.push([this.#ends.length, this.#time]);
    }
    this.#ends.push(used + count);
  }
}

function unfinished(key: string): string {
  return `the preceding append with key ${JSON.stringify(key)} is incomplete`;
}

function epochTooHigh(epoch: number): string {
  return `epoch ${epoch} exceeds the maximum of ${EPOCH_MAX}`;
}
