/**
 * What a node remembers after stepping down, to keep its reads consistent: the entries that it
 * served as the master stay visible, and its log is suspect if it may have been replaced.
 */

import type { Log } from '../log/log.ts';
import type { Master } from '../master.ts';
import { majorityOf } from '../quorum.ts';

/** Matches the last error of a peer whose host is up but runs no node. The second form is Bun's. */
const CONNECTION_REFUSED = /ECONNREFUSED|ConnectionRefused/;

export class FormerMaster {
  /** The log's length and truncation count at the last step-down. */
  #length = 0;
  #truncations = 0;
  /** The last epoch in which this node was the master and may have been replaced; null if none. */
  #deposedInEpoch: number | null = null;

  /**
   * Records a step-down. The master may have been replaced, unless it lost its majority to members
   * that refuse connections. Members that are merely unreachable may be on the other side of a
   * partition.
   */
  steppedDown(
    master: Pick<Master, 'log' | 'logEpoch' | 'nodes' | 'secondaries'>,
    now: number,
  ): void {
    this.#length = master.log.length;
    this.#truncations = master.log.truncations;
    const peers = master.secondaries(now);
    const down = peers.filter(({ lastError }) => CONNECTION_REFUSED.test(String(lastError)));
    if (master.nodes - down.length >= majorityOf(master.nodes))
      this.#deposedInEpoch = master.logEpoch;
  }

  /** How many entries were visible at the last step-down and have not been truncated since. */
  visibleLength(log: Log): number {
    return Math.min(this.#length, log.lowestTruncationSince(this.#truncations));
  }

  /** Whether this node was the master in `epoch` and may have been replaced. */
  wasDeposedIn(epoch: number): boolean {
    return this.#deposedInEpoch === epoch;
  }
}
