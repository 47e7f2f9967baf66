/**
 * A Bloom filter for each page of a lookup file, which saves the read for about 95 % of the absent
 * hashes. A filter is built when its page is first read, so a start builds none. In a large file
 * only the first pages get one. Nothing is evicted, so no lookup costs more than its one read.
 */
import { HASH_ROW } from './hash-rows.ts';

/** The limit for the filters of one file. They take one byte per row. */
const FILTER_BYTES_MAX = 8 * 1024 * 1024;
const ROWS_PER_WORD = 4;

export class PageFilters {
  readonly #wordsPerPage: number;
  /** 1 for each page whose filter is built. It ends at the last page that may get one. */
  readonly #isBuilt: Uint8Array;
  /** The OS provides this memory only when it is first written. */
  readonly #words: Int32Array;

  constructor(pages: number, pageRows: number) {
    this.#wordsPerPage = Math.ceil(pageRows / ROWS_PER_WORD);
    const pagesMax = FILTER_BYTES_MAX / Int32Array.BYTES_PER_ELEMENT / this.#wordsPerPage;
    this.#isBuilt = new Uint8Array(Math.min(pages, Math.floor(pagesMax)));
    this.#words = new Int32Array(this.#isBuilt.length * this.#wordsPerPage);
  }

  /** Whether the page is known to have no row with this hash. */
  excludes(page: number, hash: number): boolean {
    if (page >= this.#isBuilt.length || this.#isBuilt[page] === 0) return false;
    const bits = selectBits(hash);
    return ((this.#words[this.#selectWord(page, hash)] as number) & bits) !== bits;
  }

  /** Builds the filter of a page from its rows, unless it has one or gets none. */
  add(page: number, rows: Uint32Array): void {
    if (page >= this.#isBuilt.length || this.#isBuilt[page] === 1) return;
    const words = this.#words;
    for (let at = 0; at < rows.length; at += HASH_ROW) {
      const hash = rows[at] as number;
      const word = this.#selectWord(page, hash);
      words[word] = (words[word] as number) | selectBits(hash);
    }
    this.#isBuilt[page] = 1;
  }

  /** Uses the lowest bits, because the hashes of a page share their highest. */
  #selectWord(page: number, hash: number): number {
    return page * this.#wordsPerPage + (((hash & 0xfff) * this.#wordsPerPage) >>> 12);
  }
}

/** Three bits of one word. */
function selectBits(hash: number): number {
  const mixed = Math.imul(hash, 0x9e3779b1);
  return (1 << (mixed >>> 27)) | (1 << (mixed >>> 22)) | (1 << (mixed >>> 17));
}
