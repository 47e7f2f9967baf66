/**
 * Copies the files of a verified log under another log id. Only the header of a segment has that id, so no
 * entry is parsed, and the indexes are adjusted instead of rebuilt. Lookup files name blocks by number, and
 * so stay valid.
 */
import { crc32 } from 'node:zlib';
import { CONSUMERS_NAME, PATCH_NAME } from './consumer-file.ts';
import { type Directory, indexFile, type SegmentName, segmentFile } from './directory.ts';
import { CorruptFileError, readAll, writeAll } from './disk.ts';
import type { MetaRecord } from './record.ts';
import { RecordBuffer } from './record-buffer.ts';
import { readIndex, readPart, writeIndex } from './sealed/index-file.ts';
import { findLookupFiles } from './sealed/lookup-file.ts';
import { BLOCK_ROW, COLUMN, type PartName, type Parts } from './sealed/segment-index.ts';
import { decodeRecord } from './startup/decode.ts';
import { readLines } from './startup/line-reader.ts';

/** The size of one read. */
const CHUNK_BYTES = 1024 * 1024;

/** All methods sync the files that they write, and throw the errors of system calls. */
export class LogCopier {
  readonly #source: Directory;
  readonly #target: Directory;
  readonly #logId: string;
  readonly #buffer = Buffer.allocUnsafeSlow(CHUNK_BYTES);

  constructor(source: Directory, target: Directory, logId: string) {
    this.#source = source;
    this.#target = target;
    this.#logId = logId;
  }

  async copySegment(name: SegmentName, isSealed: boolean): Promise<void> {
    const copy = { ...name, isSynced: true };
    const { record, bytes } = this.#readHeader(segmentFile(name));
    const header = new RecordBuffer();
    header.add(this.#replaceLogId(record));
    await this.#copyFile(segmentFile(name), segmentFile(copy), header.bytes, bytes);
    if (isSealed && this.#copyIndex(name, copy, header.length - bytes))
      await this.#target.syncFileAsync(indexFile(copy));
  }

  /** Copies the lookup files and the consumer table unchanged. That table still names the old log. */
  async copyTables(): Promise<void> {
    const source = this.#source;
    const lookups = findLookupFiles(source).map(({ name }) => name);
    const tables = [
      CONSUMERS_NAME,
      PATCH_NAME,
      ...lookups.filter((name) => !name.endsWith('.new')),
    ];
    for (const file of source.disk.readdirSync(source.path))
      if (tables.includes(file)) await this.#copyFile(file, file, new Uint8Array(), 0);
  }

  #replaceLogId(record: MetaRecord): MetaRecord {
    return 'logId' in record ? { ...record, logId: this.#logId } : record;
  }

  #readHeader(file: string): { record: MetaRecord; bytes: number } {
    return this.#source.withFile(file, (fd) => {
      const [line] = readLines(this.#source.disk, fd, this.#buffer);
      const decoded = line && decodeRecord(line.bytes, line.start, line.end);
      if (line && decoded?.kind === 'meta')
        return { record: decoded.record, bytes: line.end + 1 - line.start };
      throw new CorruptFileError(this.#source.pathOf(file), 'has lost its header', '');
    });
  }

  /** Writes `head`, and then the source file from `offset` on. */
  async #copyFile(from: string, to: string, head: Uint8Array, offset: number): Promise<void> {
    const { disk } = this.#target;
    const copy = (input: number, output: number) => {
      writeAll(disk, output, head, 0);
      for (let done = 0; ;) {
        const count = disk.readSync(input, this.#buffer, 0, CHUNK_BYTES, offset + done);
        if (count === 0) return;
        writeAll(disk, output, this.#buffer.subarray(0, count), head.length + done);
        done += count;
      }
    };
    this.#source.withFile(from, (input) =>
      this.#target.withFile(to, (output) => copy(input, output), 'wx'),
    );
    await this.#target.syncFileAsync(to);
  }

  /**
   * Returns false if the copy has no index, which is then built when the directory is opened.
   * @param shift by how many bytes the header has grown
   */
  #copyIndex(name: SegmentName, copy: SegmentName, shift: number): boolean {
    const stored = readIndex(this.#source, name);
    if (!stored?.isCurrent || stored.version === 1) return false;
    const parts: Parts = {};
    for (const [part, extent] of Object.entries(stored.extents)) {
      const bytes = readPart(this.#source, name, extent);
      if (bytes === null) return false;
      parts[part as PartName] = bytes;
    }
    this.#shiftBlocks(new Float64Array((parts.blocks as Uint8Array).buffer), copy, shift);
    const records = stored.head.records.map(
      ([seq, record]) => [seq, this.#replaceLogId(record)] as const,
    );
    const head = { ...stored.head, size: stored.head.size + shift, records };
    return writeIndex(this.#target, copy, { head, parts }) !== null;
  }

  #shiftBlocks(rows: Float64Array, copy: SegmentName, shift: number): void {
    const target = this.#target;
    for (let row = 0; row < rows.length; row += BLOCK_ROW) {
      const offset = rows[row + COLUMN.offset] as number;
      const end = (rows[row + COLUMN.end] as number) + shift;
      rows[row + COLUMN.end] = end;
      if (offset > 0) rows[row + COLUMN.offset] = offset + shift;
      else {
        // This block contains the header.
        const block = target.withFile(segmentFile(copy), (fd) => readAll(target.disk, fd, 0, end));
        rows[row + COLUMN.crc] = crc32(block);
      }
    }
  }
}
