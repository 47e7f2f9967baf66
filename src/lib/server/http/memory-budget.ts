/**
 * The memory that the requests of this process may use together. It has three fixed shares, so that
 * paused readers cannot take the memory of uploads or of the blocks that other readers need.
 */
import { BUFFER_FREE_BYTES, ByteBudget } from '../../protocol/encoding/byte-buffer.ts';
import {
  BLOCKS_BYTES_MAX,
  BODIES_BYTES_MAX,
  FULL_BUDGET_MEMORY_BYTES,
  RESPONSES_BYTES_MAX,
} from './limits.ts';

interface Held {
  readonly bytes: number;
  holders: number;
}

/** A share that counts a buffer once, however many requests hold it. Its users check for room. */
export class SharedBudget {
  bytesMax: number;
  used = 0;
  readonly #held = new Map<ArrayBufferLike, Held>();

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  /** Negative while the share is exceeded. */
  get free(): number {
    return this.bytesMax - this.used;
  }

  isHeld(buffer: ArrayBufferLike): boolean {
    return this.#held.has(buffer);
  }

  /** @param bytes the size of the buffer and of all that stays in memory with it */
  hold(buffer: ArrayBufferLike, bytes = buffer.byteLength): void {
    const held = this.#held.get(buffer) ?? { bytes, holders: 0 };
    if (held.holders === 0) this.used += bytes;
    held.holders += 1;
    this.#held.set(buffer, held);
  }

  release(buffer: ArrayBufferLike): void {
    const held = this.#held.get(buffer) as Held;
    held.holders -= 1;
    if (held.holders > 0) return;
    this.#held.delete(buffer);
    this.used -= held.bytes;
  }
}

export const memoryBudget = {
  /** Request bodies that are being received. Beyond it, an upload gets 503. */
  bodies: new ByteBudget(BODIES_BYTES_MAX),
  /** Response bytes that clients have not read yet. As it fills, responses use smaller chunks. */
  responses: new SharedBudget(RESPONSES_BYTES_MAX),
  /** The large blocks that readers are in. Beyond it, readers of other large blocks take turns. */
  blocks: new SharedBudget(BLOCKS_BYTES_MAX),
} as const;

/**
 * Scales the budget to the memory that the process may use.
 * @param bodyBytesMax the size of the largest valid request, which must always fit
 */
export function sizeMemoryBudget(memoryBytes: number, bodyBytesMax: number): void {
  const scale = (bytes: number) =>
    Math.floor(bytes * Math.min(1, memoryBytes / FULL_BUDGET_MEMORY_BYTES));
  memoryBudget.bodies.bytesMax = Math.max(scale(BODIES_BYTES_MAX), bodyBytesMax);
  memoryBudget.responses.bytesMax = scale(RESPONSES_BYTES_MAX);
  memoryBudget.blocks.bytesMax = scale(BLOCKS_BYTES_MAX);
}

/** One response may take this part of the free share, so each further one takes less. */
const ALLOWANCE_SHARE = 1 / 16;

/**
 * How many bytes a response may buffer now. It is never less than `BUFFER_FREE_BYTES`, so no
 * response waits for the client of another.
 */
export function responseAllowance(): number {
  return Math.max(BUFFER_FREE_BYTES, Math.floor(memoryBudget.responses.free * ALLOWANCE_SHARE));
}

/** Whether responses have only the bytes that are exempt from the budget. */
export function isResponseBudgetExhausted(): boolean {
  return responseAllowance() === BUFFER_FREE_BYTES;
}
