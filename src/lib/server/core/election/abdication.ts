/**
 * Makes an elected master step down when too few members can connect to it to forward appends; see
 * `one-way-partition.ts`. A leadership transfer would not work, because the successor has to
 * connect to this master.
 */

import type { Master } from '../master.ts';
import type { ElectionTimer } from './election-timer.ts';

/** The minimum interval between two abdications of a node, in election timeouts. */
const COOLDOWN_TIMEOUTS = 10;

type ActiveMaster = Pick<
  Master,
  'isUnreachableByMajority' | 'unreachableReason' | 'hasSuccessor' | 'stepDown'
>;

export class Abdication {
  readonly #timer: ElectionTimer;
  readonly #cooldownMs: number;
  /** The earliest time for the next abdication, in ms. */
  #allowedAt = 0;

  constructor(timer: ElectionTimer, electionTimeoutMs: number) {
    this.#timer = timer;
    this.#cooldownMs = COOLDOWN_TIMEOUTS * electionTimeoutMs;
  }

  /** @param master null while this node is not the master */
  tick(master: ActiveMaster | null, now: number): void {
    if (!master?.isUnreachableByMajority || !master.hasSuccessor || now < this.#allowedAt) return;
    // If no member is reachable either, the cooldown keeps leadership from rotating continuously.
    this.#allowedAt = now + this.#cooldownMs;
    master.stepDown(`too few members can reach this master: ${master.unreachableReason}`);
    // This node can still request votes, so it could win again and stay for the whole cooldown.
    this.#timer.campaignLast(now);
  }
}
