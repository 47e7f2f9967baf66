/**
 * Detects which nodes keep clients waiting, so that a stall is logged once instead of once per
 * client. It tracks the first awaited entry rather than the clients, because many clients poll with
 * short timeouts.
 */

/** How long an entry must be awaited to count as stalled, in ms. */
const LONG_MS = 3000;

export class LongWait {
  /** The first awaited seq at the last check, and since when it has been the first. */
  #seq = 0;
  #since = 0;
  /** The nodes already reported that still have not acknowledged `#reportedSeq`. */
  #told: readonly string[] = [];
  #toldSeq = 0;

  /**
   * Returns the nodes to report; empty if there is no new stall. Call it about once a second.
   * @param seq the first seq that a client waits for; Infinity if no client waits
   * @param pendingNodes returns the nodes that have not acknowledged an entry
   */
  look(now: number, seq: number, lacking: (seq: number) => readonly string[]): readonly string[] {
    if (this.#told.length > 0) {
      const still = lacking(this.#toldSeq);
      this.#told = this.#told.filter((node) => still.includes(node));
    }
    if (seq === Number.POSITIVE_INFINITY) return [];
    if (seq !== this.#seq) [this.#seq, this.#since] = [seq, now];
    if (now - this.#since < LONG_MS) return [];
    const nodes = lacking(seq);
    if (nodes.every((node) => this.#told.includes(node))) return [];
    this.#told = nodes;
    this.#toldSeq = seq;
    return nodes;
  }
}
