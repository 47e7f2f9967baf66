/** Records which fields a schema reads. A Standard Schema has no other way to show which fields it lists. */

type Trap = 'get' | 'has';

/** The reads of one object, as the handler of its proxy. */
export class FieldReads implements ProxyHandler<object> {
  /** Empty if the schema has taken the object as a whole, as `z.unknown()` does. */
  readonly all = new Set<string>();
  /** Whether the schema has read all fields without listing them, as a spread does. */
  isCopied = false;
  /** The first key that the schema has looked up in vain. */
  absentKey: string | undefined;
  /** The keys of the current pass, each with its first lookup. The next option of a union repeats such a lookup. */
  readonly #pass = new Map<string, Trap>();
  /** The keys that were first read after an enumeration. */
  readonly #enumerated = new Set<string>();
  /** Whether each named key was only tested with `in`, which is how ArkType checks a field of any type. */
  readonly #isOnlyTested = new Map<string, boolean>();
  #hasEnumerated = false;

  /** Whether the last pass has read the key by its name. */
  isNamed(key: string): boolean {
    return this.#pass.has(key) || this.#isOnlyTested.get(key) === true;
  }

  isEnumerated(key: string): boolean {
    return this.#enumerated.has(key);
  }

  get(target: object, key: string | symbol): unknown {
    this.#noteLookup(target, key, 'get');
    return Reflect.get(target, key);
  }

  has(target: object, key: string | symbol): boolean {
    this.#noteLookup(target, key, 'has');
    return Reflect.has(target, key);
  }

  ownKeys(target: object): (string | symbol)[] {
    this.isCopied ||= this.all.size === 0;
    this.#hasEnumerated = true;
    return Reflect.ownKeys(target);
  }

  #noteLookup(target: object, key: string | symbol, trap: Trap): void {
    if (typeof key !== 'string') return;
    const isField = Object.prototype.propertyIsEnumerable.call(target, key);
    // Libraries read `then`, `constructor` and `length` of any value.
    if (!isField && (key === 'then' || key in target)) return;
    if (!isField) this.absentKey ??= key;
    if (this.#hasEnumerated) {
      // A loose object also enumerates, but after its listed fields, and reads none of those again.
      if (this.all.has(key) && !this.#enumerated.has(key)) this.isCopied = true;
      else this.#enumerated.add(key);
    }
    this.all.add(key);
    if (this.#pass.get(key) === trap) this.#pass.clear();
    if (this.#hasEnumerated) return;
    if (!this.#pass.has(key)) this.#pass.set(key, trap);
    this.#isOnlyTested.set(key, trap === 'has' && this.#isOnlyTested.get(key) !== false);
  }
}

/** Returns a deep copy of a JSON value that consists of proxies, and adds their reads to `reads`, by original. */
export function watchReads(value: unknown, reads: Map<object, FieldReads>): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const copy = (Array.isArray(value) ? [...value] : { ...value }) as Record<string, unknown>;
  for (const key of Object.keys(copy)) copy[key] = watchReads(copy[key], reads);
  const handler = new FieldReads();
  reads.set(value, handler);
  return new Proxy(copy, handler);
}
