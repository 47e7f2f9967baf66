/**
 * Maps the 44-bit fingerprint of a key to the blocks that may have that key. The upper 12 bits
 * select one of many small hash tables, so no insertion stalls on a large rehash. A slot takes
 * 8 bytes. The slots of trimmed blocks are freed when their table is full.
 */
import { SHARDS } from './key-parts.ts';

const LOAD_FACTOR_MAX = 0.8;
const GROWTH = 1.5;
const SLOTS_MIN = 16;

export class Fingerprints {
  /** Per shard, pairs of the lower 32 bits and a block id. A free slot has the id 0. */
  readonly #shards = new Array<Uint32Array | undefined>(SHARDS);
  readonly #counts = new Uint32Array(SHARDS);
  isEmpty = true;
  /** Blocks with a lower id are trimmed. */
  firstBlockId = 1;

  /** @param blockId at least 1 */
  add(shard: number, hash: number, blockId: number): void {
    let slots = this.#shards[shard];
    const count = this.#counts[shard] as number;
    if (slots === undefined || count >= (slots.length / 2) * LOAD_FACTOR_MAX)
      slots = this.#rehash(shard);
    insert(slots, hash, blockId);
    this.#counts[shard] = (this.#counts[shard] as number) + 1;
    this.isEmpty = false;
  }

  /** The ids of the blocks that were added with this fingerprint; some may be trimmed. */
  find(shard: number, hash: number): number[] {
    const found: number[] = [];
    const slots = this.#shards[shard];
    if (slots === undefined) return found;
    for (let at = homeSlot(slots, hash); slots[at + 1] !== 0; at = (at + 2) % slots.length) {
      if (slots[at] === hash) found.push(slots[at + 1] as number);
    }
    return found;
  }

  #rehash(shard: number): Uint32Array {
    const old = this.#shards[shard] ?? new Uint32Array();
    let live = 0;
    for (let at = 1; at < old.length; at += 2) {
      if ((old[at] as number) >= this.firstBlockId) live += 1;
    }
    // Different initial sizes keep the tables from all growing at the same time.
    const least = SLOTS_MIN + (shard % (SLOTS_MIN / 2));
    const size = Math.max(least, Math.ceil((live / LOAD_FACTOR_MAX) * GROWTH));
    const slots = new Uint32Array(2 * size);
    for (let at = 0; at < old.length; at += 2) {
      const blockId = old[at + 1] as number;
      if (blockId >= this.firstBlockId) insert(slots, old[at] as number, blockId);
    }
    this.#shards[shard] = slots;
    this.#counts[shard] = live;
    return slots;
  }
}

/** Scales the hash instead of taking a remainder, so that a rehash writes sequentially. */
function homeSlot(slots: Uint32Array, hash: number): number {
  return 2 * Math.floor((hash / 2 ** 32) * (slots.length / 2));
}

function insert(slots: Uint32Array, hash: number, blockId: number): void {
  let at = homeSlot(slots, hash);
  while (slots[at + 1] !== 0) at = (at + 2) % slots.length;
  slots[at] = hash;
  slots[at + 1] = blockId;
}
