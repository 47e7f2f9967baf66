/** A cache with a limit in bytes, which evicts the least recently used values first. */
export class LruCache<Key, Value> {
  /** A `Map` iterates in insertion order, so the first item is the least recently used. */
  readonly #items = new Map<Key, { readonly value: Value; readonly bytes: number }>();
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get(key: Key): Value | undefined {
    const item = this.#items.get(key);
    if (item === undefined) return undefined;
    this.#items.delete(key);
    this.#items.set(key, item);
    return item.value;
  }

  /** The newest value is kept even if it exceeds the limit. */
  set(key: Key, value: Value, bytes: number): void {
    this.delete(key);
    for (const oldest of this.#items.keys()) {
      if (this.#bytes + bytes <= this.#bytesMax) break;
      this.delete(oldest);
    }
    this.#items.set(key, { value, bytes });
    this.#bytes += bytes;
  }

  delete(key: Key): void {
    this.#bytes -= this.#items.get(key)?.bytes ?? 0;
    this.#items.delete(key);
  }

  clear(): void {
    this.#items.clear();
    this.#bytes = 0;
  }
}
