/**
 * What a node is in every role, be it master or secondary: it works on a replica, which outlives the role,
 * and shows what is in it.
 */
import type { KeyIndex } from './log/idempotency.ts';
import type { Log } from './log/log.ts';
import type { Replica } from './log/replica.ts';

export abstract class Role {
  protected readonly replica: Replica;

  constructor(replica: Replica) {
    this.replica = replica;
  }

  /** How many messages it shows. */
  abstract get length(): number;

  get log(): Log {
    return this.replica.log;
  }

  get keys(): KeyIndex {
    return this.replica.keys;
  }

  /** Which log this is; null while empty. */
  get logId(): string | null {
    return this.replica.logId;
  }

  /**
   * The epoch of the newest master whose whole log is here: while it stays the same, the log only grows. (The
   * node may have heard of a newer epoch, and not know yet which of its entries that master has.)
   */
  get logEpoch(): number {
    return this.replica.newest.epoch;
  }

  /** The highest epoch it has promised: the one that a master writes under; 0 while empty. */
  get epoch(): number {
    return this.replica.ballot.epoch;
  }

  /** Whether it has lost nothing that it could have acknowledged. */
  get isComplete(): boolean {
    return this.replica.isComplete;
  }

  /** Up to where it knows that a majority holds what it shows, so that no later master can take it back. */
  get committed(): number {
    return Math.min(this.replica.committed, this.length);
  }

  /** How many messages were trimmed in this run, and how much memory they took. */
  get trimmed(): { readonly messages: number; readonly bytes: number } {
    return this.replica.trimmed;
  }

  /** How many entries were cut off in this run, because a better log did not have them. */
  get discarded(): number {
    return this.replica.discarded;
  }
}
