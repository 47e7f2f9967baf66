/** A block of the idempotency index: the off-heap arrays for a fixed number of runs. */

/** Runs per block. */
export const BLOCK_RUNS = 2 ** 12;
/** The initial capacity of the first block. Most logs have either few keys or one per entry. */
const FIRST_RUNS = 16;

export interface Block {
  /** Per run: its first seq and its number of entries. */
  readonly seqs: Float64Array;
  readonly counts: Uint32Array;
  /** Per run: the end offset of its key in `keys`. */
  readonly ends: Uint32Array;
  /** The keys, stored contiguously. */
  keys: Uint8Array;
}

export function newBlock(isFirst: boolean, keyLength: number): Block {
  const runs = isFirst ? FIRST_RUNS : BLOCK_RUNS;
  return {
    seqs: new Float64Array(runs),
    counts: new Uint32Array(runs),
    ends: new Uint32Array(runs),
    keys: new Uint8Array(Math.ceil(runs * keyLength)),
  };
}

/** A copy of the block with capacity for twice as many runs. */
export function doubled({ seqs, counts, ends, keys }: Block): Block {
  const more = {
    seqs: new Float64Array(2 * seqs.length),
    counts: new Uint32Array(2 * seqs.length),
    ends: new Uint32Array(2 * seqs.length),
    keys,
  };
  more.seqs.set(seqs);
  more.counts.set(counts);
  more.ends.set(ends);
  return more;
}

/** Grows `keys` to at least `keyBytes`, and by at least a quarter. */
export function growKeys(block: Block, keyBytes: number): void {
  const keys = new Uint8Array(Math.max(keyBytes, Math.ceil(1.25 * block.keys.length)));
  keys.set(block.keys);
  block.keys = keys;
}
