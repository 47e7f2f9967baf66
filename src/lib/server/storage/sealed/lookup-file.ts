/**
 * The file of a lookup table, such as `lookup-000017.bin`. It has, in this order:
 *
 * - the sorted rows, in pages of equal size;
 * - the *fences*: the first row and the CRC-32 of each page;
 * - a head as JSON, with the page size and the members;
 * - a last line with the format, the sizes of the fences and the head, and their CRC-32.
 *
 * The fences stay in memory, so a lookup reads one page. The file stays open, so a lookup needs no
 * file descriptor, and deleting the file does not affect a running node.
 */
import { crc32 } from 'node:zlib';
import type { Directory } from '../directory.ts';
import { closeQuietly, isTransient, readAll, writeAll } from '../disk.ts';
import {
  BLOCK_BITS,
  BLOCK_MAX,
  countUpTo,
  HASH_ROW,
  HASH_ROW_BYTES,
  listBlocks,
  packPlace,
} from './hash-rows.ts';
import {
  type BlockWindow,
  countRows,
  type Member,
  type SortedRows,
  STEP_ROWS,
} from './lookup-table.ts';
import { PageFilters } from './page-filters.ts';
import { asBytes, asWords } from './typed-bytes.ts';

export const LOOKUP_FORMAT = 'replicated-log-lookup/1';
const LAST_LINE = new RegExp(`^${LOOKUP_FORMAT} (\\d{1,9}) (\\d{1,9}) (\\d{1,10}) *\n$`);
const LAST_LINE_BYTES = 64;
const FILE_NAME = /^lookup-(\d{6,15})\.bin(?:\.new)?$/;
/** The number of words in a fence. */
const FENCE = 3;
const NO_BLOCKS: readonly number[] = [];

interface Head {
  readonly pageRows: number;
  readonly members: readonly Member[];
}

/** What a node keeps in memory of a lookup file. */
export interface LookupSummary extends Head {
  readonly name: string;
  readonly fences: Uint32Array;
}

export interface FoundFile {
  readonly name: string;
  readonly number: number;
  /** Null if the file is unfinished, damaged or of another format. */
  readonly summary: LookupSummary | null;
}

/** The lookup files of a directory, newest first. Throws a transient error, or that of the listing. */
export function findLookupFiles(directory: Directory): FoundFile[] {
  return directory.disk
    .readdirSync(directory.path)
    .filter((name) => FILE_NAME.test(name))
    .map((name) => {
      const number = Number(FILE_NAME.exec(name)?.[1]);
      return { name, number, summary: readSummary(directory, name) };
    })
    .sort((a, b) => b.number - a.number);
}

function readSummary(directory: Directory, name: string): LookupSummary | null {
  const { disk } = directory;
  const read = (fd: number) => {
    const end = disk.fstatSync(fd).size - LAST_LINE_BYTES;
    if (end < 0) return null;
    const line = LAST_LINE.exec(readAll(disk, fd, end, LAST_LINE_BYTES).toString('latin1'));
    const [fenceBytes = 0, headBytes = 0, crc] = line?.slice(1).map(Number) ?? [];
    const rowBytes = end - fenceBytes - headBytes;
    if (line === null || rowBytes < 0) return null;
    const bytes = readAll(disk, fd, rowBytes, end - rowBytes);
    if (crc32(bytes) !== crc) return null;
    const head: Head = JSON.parse(bytes.subarray(fenceBytes).toString());
    if (countRows(head.members) * HASH_ROW_BYTES !== rowBytes) return null;
    return { ...head, name, fences: asWords(bytes.subarray(0, fenceBytes)) };
  };
  try {
    return name.endsWith('.new') ? null : directory.withFile(name, read);
  } catch (error) {
    if (isTransient(error)) throw error;
    return null;
  }
}

export class LookupFile implements SortedRows {
  readonly name: string;
  readonly #directory: Directory;
  readonly #fences: Uint32Array;
  readonly #pageBytes: number;
  readonly #rowBytes: number;
  /** Receives the page of a lookup. */
  readonly #page: Uint8Array;
  readonly #filters: PageFilters;
  /** Null once the file is closed. */
  #fd: number | null;

  constructor(
    directory: Directory,
    { name, fences, pageRows, members }: LookupSummary,
    fd: number,
  ) {
    this.name = name;
    this.#directory = directory;
    this.#fences = fences;
    this.#pageBytes = pageRows * HASH_ROW_BYTES;
    this.#rowBytes = countRows(members) * HASH_ROW_BYTES;
    this.#page = new Uint8Array(this.#pageBytes);
    this.#filters = new PageFilters(fences.length / FENCE, pageRows);
    this.#fd = fd;
  }

  findWindow(hash: number, shard: number, block: number): BlockWindow {
    const page = Math.max(0, countUpTo(this.#fences, FENCE, hash, packPlace(shard, block)) - 1);
    const from = page === 0 ? 0 : (this.#findFenceBlock(page, hash, shard) ?? 0);
    const to = (this.#findFenceBlock(page + 1, hash, shard) ?? BLOCK_MAX + 1) - 1;
    if (this.#filters.excludes(page, hash)) return { from, to, blocks: NO_BLOCKS };
    const rows = this.#read(page * this.#pageBytes, this.#page);
    this.#filters.add(page, rows);
    return { from, to, blocks: listBlocks(rows, hash, shard) };
  }

  /** The block in the first row of a page, if that row has this hash and shard. */
  #findFenceBlock(page: number, hash: number, shard: number): number | null {
    const at = page * FENCE;
    if (at >= this.#fences.length || this.#fences[at] !== hash) return null;
    const place = this.#fences[at + 1] as number;
    return place >>> BLOCK_BITS === shard ? place & BLOCK_MAX : null;
  }

  get #pieceBytes(): number {
    return Math.ceil((STEP_ROWS * HASH_ROW_BYTES) / this.#pageBytes) * this.#pageBytes;
  }

  *readPieces(): Generator<Uint32Array> {
    const buffer = new Uint8Array(Math.min(this.#pieceBytes, this.#rowBytes));
    for (let offset = 0; offset < this.#rowBytes; offset += buffer.length)
      yield this.#read(offset, buffer);
  }

  /** Reads and verifies the pages from `offset` on that fit in `buffer`. */
  #read(offset: number, buffer: Uint8Array): Uint32Array {
    if (this.#fd === null) throw new Error('the file is closed');
    const length = Math.min(buffer.length, this.#rowBytes - offset);
    for (let done = 0; done < length;) {
      const count = this.#directory.disk.readSync(
        this.#fd,
        buffer,
        done,
        length - done,
        offset + done,
      );
      if (count === 0) throw new Error('the file is too short');
      done += count;
    }
    const bytes = length === buffer.length ? buffer : buffer.subarray(0, length);
    this.#assertIntact(offset, bytes);
    return asWords(bytes);
  }

  #assertIntact(offset: number, bytes: Uint8Array): void {
    const pageBytes = this.#pageBytes;
    for (let at = 0; at < bytes.length; at += pageBytes) {
      const crc = this.#fences[((offset + at) / pageBytes) * FENCE + 2];
      if (crc32(bytes.subarray(at, at + pageBytes)) !== crc)
        throw new Error('the checksum is wrong');
    }
  }

  /**
   * Checks the pages of the file that has this name now, without blocking. Yields the number of
   * bytes after each read, and throws if a read fails.
   */
  async *verify(): AsyncGenerator<number> {
    for (let offset = 0; offset < this.#rowBytes; offset += this.#pieceBytes) {
      const length = Math.min(this.#pieceBytes, this.#rowBytes - offset);
      const bytes = await this.#directory.readAsync(this.name, offset, length);
      if (bytes.length < length) throw new Error('the file is too short');
      this.#assertIntact(offset, bytes);
      yield length;
    }
  }

  close(): void {
    if (this.#fd !== null) closeQuietly(this.#directory.disk, this.#fd);
    this.#fd = null;
  }
}

/** Writes a lookup file under a temporary name. Its methods throw if a call fails. */
export class LookupFileWriter {
  readonly fd: number;
  readonly temporaryName: string;
  readonly #name: string;
  readonly #directory: Directory;
  readonly #head: Head;
  readonly #fences: Uint32Array;
  /** The number of rows written. */
  #rows = 0;

  constructor(directory: Directory, number: number, head: Head) {
    this.#name = `lookup-${String(number).padStart(6, '0')}.bin`;
    this.temporaryName = `${this.#name}.new`;
    this.#directory = directory;
    this.#head = head;
    this.#fences = new Uint32Array(FENCE * Math.ceil(countRows(head.members) / head.pageRows));
    this.fd = directory.openFile(this.temporaryName, 'w+');
  }

  write(rows: Uint32Array): void {
    const { pageRows } = this.#head;
    const fences = this.#fences;
    writeAll(this.#directory.disk, this.fd, asBytes(rows), this.#rows * HASH_ROW_BYTES);
    for (let at = 0; at < rows.length;) {
      const inPage = this.#rows % pageRows;
      const fence = FENCE * Math.floor(this.#rows / pageRows);
      const part = rows.subarray(at, at + (pageRows - inPage) * HASH_ROW);
      if (inPage === 0) fences.set(part.subarray(0, HASH_ROW), fence);
      fences[fence + 2] = crc32(asBytes(part), fences[fence + 2]);
      at += part.length;
      this.#rows += part.length / HASH_ROW;
    }
  }

  /** Writes everything that follows the rows. */
  writeSummary(): void {
    const fences = asBytes(this.#fences);
    const head = Buffer.from(JSON.stringify(this.#head));
    const line = `${LOOKUP_FORMAT} ${fences.length} ${head.length} ${crc32(head, crc32(fences))}`;
    const bytes = Buffer.concat([
      fences,
      head,
      Buffer.from(`${line.padEnd(LAST_LINE_BYTES - 1)}\n`),
    ]);
    writeAll(this.#directory.disk, this.fd, bytes, this.#rows * HASH_ROW_BYTES);
  }

  /** Gives the synced file its name. If a power failure undoes that, the next start rebuilds it. */
  publish(): LookupFile {
    const directory = this.#directory;
    directory.disk.renameSync(directory.pathOf(this.temporaryName), directory.pathOf(this.#name));
    const summary = { ...this.#head, name: this.#name, fences: this.#fences };
    return new LookupFile(directory, summary, this.fd);
  }

  /** Closes a file that will not be published. */
  close(): void {
    closeQuietly(this.#directory.disk, this.fd);
  }
}
