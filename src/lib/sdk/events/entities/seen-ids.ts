/**
 * The command ids in the cached events of one entity, as a scalable Bloom filter. It never misses an id,
 * and a false hit costs only a lookup. It is dropped with the state, so earlier entities do not fill it.
 */
import { isIdTag, readHashWord } from './command-tags.ts';

/** For one kind of entity, beyond the first layer of each filter. It is enough for 100 million ids. */
export const SEEN_IDS_BYTES_MAX = 128 * 2 ** 20;
const FIRST_LAYER_BYTES = 128;
const LAYER_GROWTH = 4;
/** With these two, a full layer has a false hit for one id in 1,700. */
const BYTES_PER_ID = 2;
const PROBES = 8;

/** The memory that the filters of one kind may still take. */
export interface MemoryBudget {
  bytes: number;
}

export class SeenIds {
  readonly #budget: MemoryBudget;
  #layers: Uint8Array[] = [];
  #idsInLastLayer = 0;

  constructor(budget: MemoryBudget) {
    this.#budget = budget;
  }

  /** Adds the ids among the tags of an event. */
  add(tags: readonly string[] = []): void {
    for (const tag of tags) {
      if (!isIdTag(tag)) continue;
      const layer = this.#selectLayer();
      const start = readHashWord(tag, 0);
      const step = readHashWord(tag, 1);
      for (let probe = 0; probe < PROBES; probe += 1) {
        const bit = locateBit(layer, start, step, probe);
        layer[bit >>> 3] = (layer[bit >>> 3] as number) | (1 << (bit & 7));
      }
      this.#idsInLastLayer += 1;
    }
  }

  mayHave(idTag: string): boolean {
    const start = readHashWord(idTag, 0);
    const step = readHashWord(idTag, 1);
    return this.#layers.some((layer) => {
      for (let probe = 0; probe < PROBES; probe += 1) {
        const bit = locateBit(layer, start, step, probe);
        if (((layer[bit >>> 3] as number) & (1 << (bit & 7))) === 0) return false;
      }
      return true;
    });
  }

  /** Returns its memory to the budget. */
  clear(): void {
    for (const layer of this.#layers.slice(1)) this.#budget.bytes += layer.length;
    this.#layers = [];
  }

  /** Without memory for another layer, the last one takes further ids, and false hits become more frequent. */
  #selectLayer(): Uint8Array {
    const last = this.#layers.at(-1);
    if (last === undefined) return this.#addLayer(FIRST_LAYER_BYTES);
    const isFull = this.#idsInLastLayer * BYTES_PER_ID >= last.length;
    if (!isFull || this.#budget.bytes < last.length) return last;
    const bytes = Math.min(last.length * LAYER_GROWTH, this.#budget.bytes);
    this.#budget.bytes -= bytes;
    return this.#addLayer(bytes);
  }

  #addLayer(bytes: number): Uint8Array {
    const layer = new Uint8Array(bytes);
    this.#layers.push(layer);
    this.#idsInLastLayer = 0;
    return layer;
  }
}

/** Double hashing, scaled from 32 bits to the size of the layer. */
function locateBit(layer: Uint8Array, start: number, step: number, probe: number): number {
  const hash = (start + Math.imul(probe * probe, step)) >>> 0;
  return Math.floor((hash / 2 ** 32) * layer.length * 8);
}
