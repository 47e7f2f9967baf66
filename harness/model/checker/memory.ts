/**
 * The memory of a state. A model divides it into small records with named fields, and the checker
 * copies, compares and hashes it as a whole.
 */

const CAPACITY_BYTES = 4096;

export class StateMemory {
  readonly #buffer = new ArrayBuffer(CAPACITY_BYTES);
  #usedBytes = 0;

  /** Reserves the next bytes for one record. Every field starts as 0. */
  allocate(length: number): Uint8Array {
    const bytes = new Uint8Array(this.#buffer, this.#usedBytes, length);
    this.#usedBytes += length;
    return bytes;
  }

  /** A view of all records that have been allocated. */
  asWords(): Int32Array {
    return new Int32Array(this.#buffer, 0, Math.ceil(this.#usedBytes / 4));
  }
}

/** For arrays as short as these, a loop is faster than `TypedArray.set`. */
export function copyBytes(from: Uint8Array, to: Uint8Array): void {
  for (let i = 0; i < to.length; i += 1) to[i] = from[i] as number;
}

export function clearBytes(bytes: Uint8Array): void {
  for (let i = 0; i < bytes.length; i += 1) bytes[i] = 0;
}

/** Compares two records of the same type lexicographically. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  for (let i = 0; i < a.length; i += 1) {
    if (a[i] !== b[i]) return (a[i] as number) - (b[i] as number);
  }
  return 0;
}

export function copyWords(from: Int32Array, to: Int32Array): void {
  for (let i = 0; i < to.length; i += 1) to[i] = from[i] as number;
}

export function areWordsEqual(a: Int32Array, b: Int32Array): boolean {
  for (let i = 0; i < a.length; i += 1) if (a[i] !== b[i]) return false;
  return true;
}
