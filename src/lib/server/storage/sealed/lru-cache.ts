/** A cache with a limit in bytes, which evicts the least recently used values first. */
export class LruCache<Key, Value> {
  /** A `Map` iterates in insertion order, so the first item is the least recently used. */
  readonly #items = new Map<Key, { readonly value: Value; readonly bytes: number }>();
  readonly #bytesMax: number;
  #bytes = 0;
  readonly #isPinned: (value: Value) => boolean;
  /** The values that were evicted while they were pinned. */
  readonly #pinned = new Map<Key, Value>();

  /** @param isPinned whether a value must stay available. It then stays outside the limit. */
  constructor(bytesMax: number, isPinned: (value: Value) => boolean = () => false) {
    this.#bytesMax = bytesMax;
    this.#isPinned = isPinned;
  }

  get(key: Key): Value | undefined {
    const item = this.#items.get(key);
    if (item === undefined) return this.#pinned.get(key);
    this.#items.delete(key);
    this.#items.set(key, item);
    return item.value;
  }

  /** The newest value is kept even if it exceeds the limit. */
  set(key: Key, value: Value, bytes: number): void {
    this.delete(key);
    for (const [other, kept] of this.#pinned) if (!this.#isPinned(kept)) this.#pinned.delete(other);
    for (const [oldest, item] of this.#items) {
      if (this.#bytes + bytes <= this.#bytesMax) break;
      this.delete(oldest);
      if (this.#isPinned(item.value)) this.#pinned.set(oldest, item.value);
    }
    this.#items.set(key, { value, bytes });
    this.#bytes += bytes;
  }

  delete(key: Key): void {
    this.#bytes -= this.#items.get(key)?.bytes ?? 0;
    this.#items.delete(key);
    this.#pinned.delete(key);
  }

  clear(): void {
    this.#pinned.clear();
    this.#items.clear();
    this.#bytes = 0;
  }
}
