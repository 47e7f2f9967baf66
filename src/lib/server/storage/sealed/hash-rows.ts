/**
 * The rows that map the hash of a key or a tag to a block. A row is two words: the 32-bit hash, and
 * a *shard* above the number of the block. A key's shard is 12 more bits of hash; a tag's is 0.
 * Sorted rows are ordered by their first word, and then by their second.
 *
 * A collision costs the load of one block. With 100 million keys, one new key in 170,000 collides;
 * with as many distinct tags, 2 % of the absent tags do.
 */

/** The number of words in a row. */
export const HASH_ROW = 2;
export const HASH_ROW_BYTES = 8;
/** How many bits of the second word have the block. */
export const BLOCK_BITS = 20;
export const BLOCK_MAX = 2 ** BLOCK_BITS - 1;
export const SHARDS = 2 ** (32 - BLOCK_BITS);
export const TAG_SHARD = 0;
export const NO_ROWS = new Uint32Array();

/** The second word of a row. */
export function packPlace(shard: number, block: number): number {
  return ((shard << BLOCK_BITS) | block) >>> 0;
}

/**
 * The number of sorted items that are not above the row of `hash` and `place`.
 * @param stride the number of words in an item, which begins with a row
 */
export function countUpTo(items: Uint32Array, stride: number, hash: number, place: number): number {
  let low = 0;
  for (let high = items.length / stride; low < high;) {
    const middle = (low + high) >>> 1;
    const other = items[middle * stride] as number;
    const isAbove = other === hash ? (items[middle * stride + 1] as number) > place : other > hash;
    if (isAbove) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** The distinct blocks that sorted rows list for a hash and a shard, ascending. */
export function listBlocks(rows: Uint32Array, hash: number, shard: number): number[] {
  const blocks: number[] = [];
  let at = HASH_ROW * (countUpTo(rows, HASH_ROW, hash, packPlace(shard, BLOCK_MAX)) - 1);
  for (; at >= 0 && rows[at] === hash; at -= HASH_ROW) {
    const place = rows[at + 1] as number;
    if (place >>> BLOCK_BITS !== shard) break;
    if (blocks.at(-1) !== (place & BLOCK_MAX)) blocks.push(place & BLOCK_MAX);
  }
  return blocks.reverse();
}

/**
 * Sorts the rows of these parts into a new array, in linear time: the hashes are evenly spread, so
 * few rows share a bucket. The rows of one tag do, but they are already in order.
 */
export function sortRows(parts: readonly Uint32Array[]): Uint32Array {
  const sorted = new Uint32Array(parts.reduce((words, { length }) => words + length, 0));
  const shift = Math.min(31, Math.clz32(sorted.length) + 2);
  const starts = new Uint32Array(2 ** (32 - shift) + 1);
  for (const rows of parts) {
    for (let at = 0; at < rows.length; at += HASH_ROW) {
      const next = ((rows[at] as number) >>> shift) + 1;
      starts[next] = (starts[next] as number) + HASH_ROW;
    }
  }
  for (let bucket = 1; bucket < starts.length; bucket += 1)
    starts[bucket] = (starts[bucket] as number) + (starts[bucket - 1] as number);
  const ends = starts.slice();
  for (const rows of parts) {
    for (let at = 0; at < rows.length; at += HASH_ROW) {
      const hash = rows[at] as number;
      const bucket = hash >>> shift;
      const end = ends[bucket] as number;
      insertRow(sorted, starts[bucket] as number, end, hash, rows[at + 1] as number);
      ends[bucket] = end + HASH_ROW;
    }
  }
  return sorted;
}

/** Inserts a row into the sorted words `start..end - 1`, which grow by one row. */
function insertRow(rows: Uint32Array, start: number, end: number, hash: number, place: number) {
  let at = end;
  for (; at > start; at -= HASH_ROW) {
    const other = rows[at - 2] as number;
    if (other < hash || (other === hash && (rows[at - 1] as number) <= place)) break;
    rows[at] = other;
    rows[at + 1] = rows[at - 1] as number;
  }
  rows[at] = hash;
  rows[at + 1] = place;
}

/**
 * Merges two sorted sequences of rows, each given in pieces. Yields the result in pieces, each
 * after reading at most one piece of each input. A piece may be empty, and is valid only until the
 * next one is requested.
 */
export function* mergeRows(
  first: Iterator<Uint32Array>,
  second: Iterator<Uint32Array>,
): Generator<Uint32Array> {
  let a: Uint32Array | undefined = NO_ROWS;
  let b: Uint32Array | undefined = NO_ROWS;
  let merged = NO_ROWS;
  for (;;) {
    if (a.length === 0) a = first.next().value;
    if (b.length === 0) b = second.next().value;
    if (a === undefined || b === undefined) break;
    if (merged.length < a.length + b.length) merged = new Uint32Array(2 * (a.length + b.length));
    const [fromA, fromB] = mergeUntilEnd(a, b, merged);
    yield merged.subarray(0, fromA + fromB);
    a = a.subarray(fromA);
    b = b.subarray(fromB);
  }
  const rest = a === undefined ? second : first;
  for (let rows = a ?? b; rows !== undefined; rows = rest.next().value) yield rows;
}

/** Merges until one of the inputs ends. Returns the number of words taken from each. */
function mergeUntilEnd(a: Uint32Array, b: Uint32Array, merged: Uint32Array): [number, number] {
  let i = 0;
  let j = 0;
  while (i < a.length && j < b.length) {
    const x = a[i] as number;
    const y = b[j] as number;
    if (x < y || (x === y && (a[i + 1] as number) <= (b[j + 1] as number))) {
      merged[i + j] = x;
      merged[i + j + 1] = a[i + 1] as number;
      i += HASH_ROW;
    } else {
      merged[i + j] = y;
      merged[i + j + 1] = b[j + 1] as number;
      j += HASH_ROW;
    }
  }
  return [i, j];
}
