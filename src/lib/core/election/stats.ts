/**
 * Election statistics of one incarnation, for metrics and status: campaigns, leadership transfers
 * and time without a master.
 */
export class ElectionStats {
  /** This node's campaigns, by outcome. */
  readonly elections = { won: 0, lost: 0 };
  /** Leadership transfers away from this node, by outcome. */
  readonly handovers = { done: 0, failed: 0 };
  /**
   * Why this node last lost an election or stepped down, human-readable; null once it knows of a
   * master.
   */
  lastFailure: string | null = null;
  #withoutMasterMs = 0;
  #sampledAt = 0;
  #hadMaster = true;

  /**
   * Total time without a master up to `now`, in ms. `hasMaster` is assumed to apply until the next
   * call.
   */
  withoutMasterMs(now: number, hasMaster: boolean): number {
    if (!this.#hadMaster) this.#withoutMasterMs += now - this.#sampledAt;
    this.#sampledAt = now;
    this.#hadMaster = hasMaster;
    return this.#withoutMasterMs;
  }
}
