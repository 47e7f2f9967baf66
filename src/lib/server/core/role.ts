/** The base class of all roles: read access to a replica, which outlives the role. */

import type { LogKeys } from './keys/log-keys.ts';
import type { Log } from './log/log.ts';
import type { Replica } from './log/replica.ts';
import type { SideTable } from './side-table.ts';

export abstract class Role {
  protected readonly replica: Replica;

  constructor(replica: Replica) {
    this.replica = replica;
  }

  /** The number of visible messages. */
  abstract get length(): number;

  get log(): Log {
    return this.replica.log;
  }

  get keys(): LogKeys {
    return this.replica.keys;
  }

  /** The log's start once a pending trim is durable. */
  get trimmedStart(): number {
    return this.replica.trimmedStart;
  }

  get table(): SideTable {
    return this.replica.table;
  }

  /** The id of the log; null until this node joins or creates one. */
  get logId(): string | null {
    return this.replica.logId;
  }

  /**
   * The epoch of the newest epoch start marker. While it stays the same, the log only grows. The
   * node may have promised a newer epoch without knowing yet which of its entries that master has.
   */
  get logEpoch(): number {
    return this.replica.newestEpochStart.epoch;
  }

  /**
   * The highest promised epoch, which on a master is the one it writes under; 0 on an empty node.
   */
  get epoch(): number {
    return this.replica.ballot.epoch;
  }

  /** Whether this node has lost nothing that it may have acknowledged. */
  get isComplete(): boolean {
    return this.replica.isComplete;
  }

  /**
   * How many visible entries are known to be on a majority, so that no later master can truncate
   * them.
   */
  get committed(): number {
    return Math.min(this.replica.committed, this.length);
  }

  /** How many messages this incarnation has trimmed, and the memory they used. */
  get trimmed(): { readonly messages: number; readonly bytes: number } {
    return this.replica.trimmed;
  }

  /** How many entries this incarnation has truncated because a newer master did not have them. */
  get discarded(): number {
    return this.replica.discarded;
  }

  /** Whether this node cannot store entries, because its disk is full. */
  isDiskFull(): boolean {
    return this.replica.isDiskFull();
  }

  /** The size of the log and its keys, as the size limit counts it. */
  get sizeBytes(): number {
    return this.replica.bytes;
  }
}
