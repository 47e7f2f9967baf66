/**
 * Detects which nodes keep clients waiting, so that a stall is logged once instead of once per
 * client. It tracks the first awaited entry rather than the clients, because many clients poll with
 * short timeouts.
 */

/** How long an entry must be awaited to count as stalled, in ms. */
const STALL_MS = 3000;

export class StallDetector {
  /** The first awaited seq at the last check, and since when it has been the first. */
  #seq = 0;
  #since = 0;
  /** The nodes already reported that still have not acknowledged `#reportedSeq`. */
  #reported: readonly string[] = [];
  #reportedSeq = 0;

  /**
   * Returns the nodes to report; empty if there is no new stall. Call it about once a second.
   * @param seq the first seq that a client waits for; Infinity if no client waits
   * @param pendingNodes returns the nodes that have not acknowledged an entry
   */
  check(
    now: number,
    seq: number,
    pendingNodes: (seq: number) => readonly string[],
  ): readonly string[] {
    if (this.#reported.length > 0) {
      const stillPending = pendingNodes(this.#reportedSeq);
      this.#reported = this.#reported.filter((node) => stillPending.includes(node));
    }
    if (seq === Number.POSITIVE_INFINITY) return [];
    if (seq !== this.#seq) [this.#seq, this.#since] = [seq, now];
    if (now - this.#since < STALL_MS) return [];
    const nodes = pendingNodes(seq);
    if (nodes.every((node) => this.#reported.includes(node))) return [];
    this.#reported = nodes;
    this.#reportedSeq = seq;
    return nodes;
  }
}
