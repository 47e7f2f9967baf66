/**
 * Decides when a node announces itself to the cluster (`POST /readers`). A read replica does so
 * whenever it has no contact with a master. A member does so only if it may have been removed, or
 * if the master may be using its old address. All times are in ms.
 */
import type { Node } from '../node.ts';

/** Any node announces itself after this many election timeouts without a master. */
export const MASTERLESS_TIMEOUTS = 5;

export type JoiningNode = Pick<Node, 'logId' | 'role' | 'masterAt' | 'hasContactWithin'>;

export class JoinSchedule {
  readonly #timeoutMs: number;
  readonly #hasJoinTargets: boolean;
  readonly #startedAt: number;
  #masterSeenAt: number;

  /**
   * @param timeoutMs the election timeout
   * @param hasJoinTargets whether `JOIN` is set
   */
  constructor(timeoutMs: number, hasJoinTargets: boolean, now: number) {
    this.#timeoutMs = timeoutMs;
    this.#hasJoinTargets = hasJoinTargets;
    this.#startedAt = now;
    this.#masterSeenAt = now;
  }

  /** Records whether the node knows a master, and returns whether it must announce itself now. */
  poll(node: JoiningNode, now: number): boolean {
    if (node.masterAt(now) !== null) this.#masterSeenAt = now;
    // The master may still be using this node's old address or port.
    if (now - this.#masterSeenAt > MASTERLESS_TIMEOUTS * this.#timeoutMs) return true;
    // A member that restarts with an empty disk may have been removed in the meantime. No master
    // would then contact it.
    const mayBeRemoved = node.logId === null && now - this.#startedAt > this.#timeoutMs;
    const needsJoin = this.#hasJoinTargets || node.role === 'reader' || mayBeRemoved;
    return needsJoin && !node.hasContactWithin(this.#timeoutMs, now);
  }
}
