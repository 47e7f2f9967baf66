/**
 * Divides a segment into blocks while it is written or replayed, and collects the few records that
 * a start needs. The index of a sealed segment is built from this, without reading the file again.
 */
import { crc32 } from 'node:zlib';
import type { MetaRecord } from '../record.ts';
import type { RecordBuffer } from '../record-buffer.ts';

/** A block ends at the first append that begins after this many bytes. */
export const BLOCK_BYTES = 64 * 1024;

/** The bytes `offset..end - 1` of a segment, with the entries from `firstSeq` on. */
export interface BlockExtent {
  firstSeq: number;
  readonly offset: number;
  end: number;
  crc: number;
}

/** A record, and the seq of the entry that follows it. */
export type PlacedRecord = readonly [nextSeq: number, record: MetaRecord];

export class SegmentLayout {
  readonly blockBytes: number;
  blocks: BlockExtent[] = [{ firstSeq: 1, offset: 0, end: 0, crc: 0 }];
  /**
   * The records that a start needs: the header, the inherited timestamp, epochs and ages. Ballots,
   * trims and completeness are left out, because the next segment's header repeats them.
   */
  records: PlacedRecord[] = [];

  constructor(blockBytes = BLOCK_BYTES) {
    this.blockBytes = blockBytes;
  }

  get size(): number {
    return this.#last.end;
  }

  get #last(): BlockExtent {
    return this.blocks.at(-1) as BlockExtent;
  }

  /** Records that an append begins at this seq and offset. Returns whether it begins a block. */
  recordAppend(seq: number, offset: number): boolean {
    const last = this.#last;
    if (offset - last.offset < this.blockBytes || seq === last.firstSeq) return false;
    last.end = offset;
    this.blocks.push({ firstSeq: seq, offset, end: offset, crc: 0 });
    return true;
  }

  /** Records a metadata record that precedes the entry `nextSeq`. */
  addRecord(record: MetaRecord, nextSeq: number): void {
    const isHeader = 'format' in record;
    if (isHeader) this.#last.firstSeq = nextSeq;
    // Directly after the header, a time record has the newest timestamp of earlier segments.
    const isInheritedTime = 'time' in record && this.records.length === 1;
    if ('from' in record) this.records.push([record.from, record]);
    else if (isHeader || isInheritedTime || 'openMs' in record)
      this.records.push([nextSeq, record]);
  }

  /** Records a truncation inside the file, at `offset`. Only format 1 has them. */
  recordTruncation(length: number, offset: number): void {
    this.#last.end = offset;
    this.blocks = this.blocks.filter(({ firstSeq }) => firstSeq <= length);
    this.blocks.push({ firstSeq: length + 1, offset, end: offset, crc: 0 });
    this.records = this.records
      .filter(([seq, record]) => seq <= length || !('from' in record))
      .map(([seq, record]) => [Math.min(seq, length + 1), record]);
  }

  /**
   * Ends a replay: drops a torn tail, and computes the checksums.
   * @param read yields the bytes `offset..end - 1` of the file
   */
  finishReplay(size: number, read: (offset: number, end: number) => Iterable<Uint8Array>): void {
    this.blocks = this.blocks.filter(({ offset }) => offset <= size);
    this.#last.end = size;
    for (const block of this.blocks) {
      for (const bytes of read(block.offset, block.end)) block.crc = crc32(bytes, block.crc);
    }
  }

  /** Records that the buffer was appended to the file. Its first entry, if any, has `nextSeq`. */
  wrote({ bytes, appendStarts, metaRecords }: RecordBuffer, nextSeq: number): void {
    for (const record of metaRecords) this.addRecord(record, nextSeq);
    const base = this.size;
    let summed = 0;
    for (let i = 0; i < appendStarts.length; i += 2) {
      const block = this.#last;
      const at = appendStarts[i + 1] as number;
      if (!this.recordAppend(appendStarts[i] as number, base + at)) continue;
      addToChecksum(block, bytes.subarray(summed, at));
      summed = at;
    }
    addToChecksum(this.#last, bytes.subarray(summed));
    this.#last.end = base + bytes.length;
  }
}

function addToChecksum(block: BlockExtent, bytes: Uint8Array): void {
  // zlib resets the checksum when it is given a null pointer, which an empty view may be.
  if (bytes.length > 0) block.crc = crc32(bytes, block.crc);
}
