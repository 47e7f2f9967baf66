/**
 * Writes a new file for a damaged segment, from its intact blocks and from entries that another
 * node has sent. Files differ between nodes, so the entries are encoded anew. The file has the same
 * seqs and epochs as before, because the headers of later segments refer to them.
 */
import { setImmediate } from 'node:timers/promises';
import { NO_BALLOT } from '../../core/ballot.ts';
import type { EntryKeys } from '../../core/keys/idempotency.ts';
import { createLogKeys, type LogKeys } from '../../core/keys/log-keys.ts';
import { Log } from '../../core/log/log.ts';
import { type PackedMessages, packMessages, sliceMessages } from '../../core/log/messages.ts';
import type { LogFile } from '../log-file.ts';
import { RecordBuffer } from '../record-buffer.ts';
import type { SealedSegment } from './sealed-segment.ts';
import { buildIndex, type SegmentIndex } from './segment-index.ts';
import { type PlacedRecord, SegmentLayout } from './segment-layout.ts';

/** Consecutive entries that split no keyed append. */
export interface Entries {
  readonly from: number;
  readonly messages: PackedMessages;
  readonly keys: EntryKeys;
}

const PLACEHOLDERS_MAX = 4096;

/**
 * Writes the segment to `file`, yielding between blocks, and returns its index. Trimmed and
 * truncated entries are never read again, and no node may have them, so empty messages take their
 * place.
 *
 * @param base the log's start, and the newest timestamp before the first entry that is written
 * @param entries the segment's entries from `start` on, in order
 */
export async function rewriteSegment(
  file: LogFile,
  segment: SealedSegment,
  { start, timeBefore }: { readonly start: number; readonly timeBefore: number },
  entries: Iterable<Entries>,
): Promise<SegmentIndex> {
  const writer = new SegmentWriter(file, segment, timeBefore);
  const skipTo = async (seq: number) => {
    while (writer.nextSeq < seq) {
      const count = Math.min(PLACEHOLDERS_MAX, seq - writer.nextSeq);
      const times = [[0, seq === start ? timeBefore : 0]] as const;
      writer.add({ ...packMessages(new Array(count).fill('')), times }, []);
      await setImmediate();
    }
  };
  await skipTo(start);
  for (const { from, messages, keys } of entries) {
    if (from !== writer.nextSeq) throw new Error(`seq ${writer.nextSeq} is missing`);
    writer.add(messages, keys);
    await setImmediate();
  }
  if (writer.nextSeq <= segment.lastSeq) throw new Error(`seq ${writer.nextSeq} is missing`);
  await skipTo(segment.head.lastSeq + 1);
  writer.finish(start);
  return buildIndex(writer.layout, writer.log, writer.keys, segment.head.hashKey);
}

class SegmentWriter {
  readonly layout = new SegmentLayout();
  /** The entries written so far, from which the index is built. */
  readonly log: Log;
  readonly keys: LogKeys;
  readonly #file: LogFile;
  readonly #segment: SealedSegment;
  readonly #buffer = new RecordBuffer();
  /** The index of the next metadata record to write. */
  #record = 0;
  #epoch = 0;

  constructor(file: LogFile, segment: SealedSegment, trimmedTime: number) {
    this.#file = file;
    this.#segment = segment;
    this.log = new Log(null, segment.head.hashKey);
    this.keys = createLogKeys(this.log, segment.head.hashKey);
    this.log.restart({ start: segment.name.firstSeq, epochs: [], trimmedTime });
    this.#buffer.time = 0;
  }

  get nextSeq(): number {
    return this.log.length + 1;
  }

  add(messages: PackedMessages, keys: EntryKeys): void {
    const first = this.nextSeq;
    const end = first + messages.ends.length;
    while (this.nextSeq < end) {
      const from = this.nextSeq;
      this.#writeRecords();
      const next = Math.min(end, this.#segment.head.records[this.#record]?.[0] ?? end);
      const part = sliceMessages(messages, from - first, next - first);
      const partKeys = keys.filter(([seq]) => seq >= from && seq < next);
      this.#buffer.addEntries(from, part, this.#epoch, partKeys);
      this.#flush();
      this.log.append(part, NO_BALLOT);
      for (const [seq, key] of partKeys) this.keys.record(key, seq);
    }
  }

  /** Writes the last records, and a trim that covers the placeholders before `start`. */
  finish(start: number): void {
    this.#writeRecords();
    this.#buffer.add({ start });
    this.#flush();
    this.log.trim(start);
    this.keys.trim(this.log.start);
  }

  /** Writes the metadata records that precede the next entry. */
  #writeRecords(): void {
    const { records } = this.#segment.head;
    while ((records[this.#record]?.[0] ?? Number.POSITIVE_INFINITY) <= this.nextSeq) {
      const [, record] = records[this.#record++] as PlacedRecord;
      if ('time' in record) this.#buffer.addTime(record.time);
      else this.#buffer.add(record);
      if ('from' in record) this.#epoch = record.epoch;
    }
  }

  #flush(): void {
    if (!this.#file.write(this.#buffer.bytes)) throw new Error('the disk is full');
    this.layout.wrote(this.#buffer, this.nextSeq);
    this.#buffer.clear();
  }
}
