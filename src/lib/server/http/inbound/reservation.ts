/** The memory that one response uses of a share of the budget, at most until the response closes. */

import type { SharedBudget } from '../memory-budget.ts';
import { isClosed } from './closed.ts';
import type { Reply } from './reply.ts';

export class Reservation {
  readonly #res: Reply;
  readonly #budget: SharedBudget;
  #bytes = 0;
  #buffers: ArrayBufferLike[] = [];
  /** The listener for 'close'; null while nothing is reserved. */
  #onClose: (() => void) | null = null;

  constructor(res: Reply, budget: SharedBudget) {
    this.#res = res;
    this.#budget = budget;
  }

  /** Counts memory that only this response uses. */
  add(bytes: number): void {
    if (!this.#watch()) return;
    this.#bytes += bytes;
    this.#budget.used += bytes;
  }

  /** Counts a buffer that other responses may use too. A view keeps its whole buffer alive. */
  hold(buffer: ArrayBufferLike): void {
    if (!this.#watch()) return;
    this.#buffers.push(buffer);
    this.#budget.hold(buffer);
  }

  release(): void {
    if (this.#onClose === null) return;
    this.#res.removeListener('close', this.#onClose);
    this.#onClose = null;
    this.#budget.used -= this.#bytes;
    this.#bytes = 0;
    for (const buffer of this.#buffers) this.#budget.release(buffer);
    this.#buffers = [];
  }

  /** Returns false if the response is closed, so that no 'close' would end the reservation. */
  #watch(): boolean {
    if (this.#onClose !== null) return true;
    if (isClosed(this.#res)) return false;
    this.#onClose = () => this.release();
    this.#res.on('close', this.#onClose);
    return true;
  }
}
