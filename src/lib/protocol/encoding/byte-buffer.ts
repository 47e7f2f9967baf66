/**
 * Accumulates the bytes of a body or a line. The sender controls the chunk size, and each retained
 * chunk costs about 300 bytes: 16 MiB sent byte by byte would take 5 GB. So chunks are copied into
 * one buffer that grows by doubling. Buffers of the same kind also share a memory budget.
 */
import { HttpProblem } from '../problems.ts';

/**
 * The bytes that each body, line or response may buffer even if the budget is exhausted, so that
 * small bodies are always accepted and every response proceeds.
 */
export const BUFFER_FREE_BYTES = 16 * 1024;
const EMPTY = new Uint8Array(0);
const INITIAL_CAPACITY_BYTES = 4096;
/** The smallest buffer that is kept for reuse. */
const SPARE_BYTES_MIN = 64 * 1024;
/** The largest buffer that is kept for reuse. */
const SPARE_BYTES_MAX = 4 * 1024 * 1024;

/**
 * A memory budget shared by several buffers. It also keeps one spare buffer for reuse, because
 * writing to memory that was touched before is several times faster than writing to fresh pages.
 */
export class ByteBudget {
  bytesMax: number;
  #used = 0;
  #spare: Uint8Array = EMPTY;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  get used(): number {
    return this.#used;
  }

  /** Reserves `bytes`. Returns false, and reserves nothing, if the budget has fewer left. */
  reserve(bytes: number): boolean {
    if (this.#used + bytes > this.bytesMax) return false;
    this.#used += bytes;
    return true;
  }

  release(bytes: number): void {
    this.#used -= bytes;
  }

  /** Takes the spare buffer if it has at least `bytes`. */
  takeSpare(bytes: number): Uint8Array | null {
    const spare = this.#spare;
    if (spare.length < bytes) return null;
    this.#spare = EMPTY;
    return spare;
  }

  /** Offers a buffer that is no longer in use as the spare. */
  offerSpare(buffer: Uint8Array): void {
    const { length } = buffer;
    if (length > this.#spare.length && length >= SPARE_BYTES_MIN && length <= SPARE_BYTES_MAX) {
      this.#spare = buffer;
    }
  }
}

/** Thrown when a buffer would exceed its size limit. */
export class TooManyBytes extends Error {}

export class ByteBuffer {
  readonly #bytesMax: number;
  readonly #budget: ByteBudget | null;
  #buffer: Uint8Array = EMPTY;
  #length = 0;
  /** Whether `#buffer` is the caller's chunk rather than memory allocated here. */
  #isBorrowed = true;
  /** The buffer behind the last result of `takeAll`. */
  #lent: Uint8Array = EMPTY;
  /**
   * Bytes reserved from the budget. The first `BUFFER_FREE_BYTES` are exempt, so that small bodies
   * are always accepted.
   */
  #reserved = 0;

  constructor(bytesMax: number, budget: ByteBudget | null = null) {
    this.#bytesMax = bytesMax;
    this.#budget = budget;
  }

  get length(): number {
    return this.#length;
  }

  /**
   * Appends a chunk. Throws `TooManyBytes`, or 503 `overloaded` if the shared budget is exhausted.
   */
  push(chunk: Uint8Array): void {
    const length = this.#length + chunk.length;
    if (length > this.#bytesMax) throw new TooManyBytes();
    if (this.#length === 0) {
      // Most bodies are a single chunk, which needs no copy.
      this.#reserve(chunk.length);
      this.#buffer = chunk;
      this.#isBorrowed = true;
    } else {
      if (length > this.#buffer.length) this.#grow(length);
      this.#buffer.set(chunk, this.#length);
    }
    this.#length = length;
  }

  /** Returns all bytes, and empties the buffer. */
  takeAll(): Uint8Array {
    const bytes = this.#buffer.subarray(0, this.#length);
    const lent = this.#isBorrowed ? EMPTY : this.#buffer;
    this.clear();
    this.#lent = lent;
    return bytes;
  }

  /**
   * Recycles the buffer behind the last `takeAll`. Call it when those bytes are no longer in use.
   */
  reuse(): void {
    this.#budget?.offerSpare(this.#lent);
    this.#lent = EMPTY;
  }

  clear(): void {
    this.#buffer = EMPTY;
    this.#lent = EMPTY;
    this.#length = 0;
    this.#budget?.release(this.#reserved);
    this.#reserved = 0;
  }

  #grow(length: number): void {
    const capacity = Math.max(INITIAL_CAPACITY_BYTES, 2 * this.#buffer.length, length);
    const bytes = Math.min(capacity, this.#bytesMax);
    this.#reserve(bytes);
    const buffer = this.#budget?.takeSpare(length) ?? new Uint8Array(bytes);
    buffer.set(this.#buffer.subarray(0, this.#length));
    this.#buffer = buffer;
    this.#isBorrowed = false;
  }

  #reserve(bytes: number): void {
    const missing = Math.max(0, bytes - BUFFER_FREE_BYTES) - this.#reserved;
    if (missing <= 0 || this.#budget === null) return;
    if (!this.#budget.reserve(missing)) {
      const { bytesMax } = this.#budget;
      const detail = `concurrent request bodies exceed the limit of ${bytesMax} bytes; try again later`;
      throw new HttpProblem('overloaded', detail, { limit: bytesMax });
    }
    this.#reserved += missing;
  }
}
