/**
 * Distinguishes a message for which a script lacks a program from a script that cannot run at all. Both exit with 126 or
 * 127, so only the other messages show the difference.
 */
import type { Delivery } from '../../../client.ts';

/** The program is broken if it fails like this for so many messages in a row. */
const MESSAGES_MAX = 10;
/** Or for so many, if the consumer has no further message. */
const MESSAGES_MAX_IF_IDLE = 3;

export class StartFailures {
  /** The messages that have failed since the program last ran. */
  readonly #seqs = new Set<number>();
  #hasRun = false;

  get seqs(): number[] {
    return [...this.#seqs];
  }

  /** Records any other end of the program than 126 or 127. */
  noteRun(): void {
    this.#hasRun = true;
    this.#seqs.clear();
  }

  /** Records an exit with 126 or 127. Returns whether it adds a message. */
  noteFailure({ seq, attempt }: Delivery): boolean {
    // Once the good messages are done, the retries of a few bad ones follow each other.
    if (this.#seqs.has(seq) || (this.#hasRun && attempt > 1)) return false;
    this.#seqs.add(seq);
    return true;
  }

  get isBroken(): boolean {
    return this.#seqs.size >= MESSAGES_MAX;
  }

  get isBrokenIfIdle(): boolean {
    return !this.#hasRun && this.#seqs.size >= MESSAGES_MAX_IF_IDLE;
  }
}
