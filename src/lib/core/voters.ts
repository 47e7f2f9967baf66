/**
 * Who counts, and who may take over. With a fixed master every configured node counts; where the master is elected, the
 * disks that the list of members names (`election/listed-voters.ts`).
 */

import type { Replica } from './log/replica.ts';
import { firstDisk } from './member-list.ts';
import type { Heartbeat, HeartbeatRequest, Prepare } from './protocol.ts';
import { mayTakeOver, type PolledMember, type Verdict } from './recovery/completeness.ts';

/** What a node says of its memory. */
export interface Claim {
  /** The identity of its disk; null if it does not say. */
  readonly disk: string | null;
  /** Null if it does not say. */
  readonly isComplete: boolean | null;
}

/** A node of a version without lists has its first seat while it is complete. */
export function claimOf(id: string, { disk, prepareReply }: Heartbeat): Claim {
  const isComplete = prepareReply?.isComplete ?? null;
  return { disk: disk ?? (isComplete ? firstDisk(id) : null), isComplete };
}

export interface Voters {
  /** With a fixed master the acks of incomplete nodes count for `w` too, and the master tells them when they are complete. */
  readonly isFixed: boolean;
  /** Whether a candidate is elected: a round ends as soon as its answers are enough, and there is only one attempt. */
  readonly isElection: boolean;
  /** What this node says of its own memory. */
  readonly own: Claim;
  /** What every question tells of who asks; nothing where nodes do not know each other. */
  readonly told: Pick<HeartbeatRequest, 'sender' | 'list'>;
  /** WHO COUNTS: whether this node has lost nothing that it has acknowledged or promised. */
  isComplete(id: string, claim: Claim): boolean;
  /** Why this answer is not believed at all; null if it is. */
  problemOf(id: string, answer: Heartbeat): string | null;
  /** Whether the answers of these are enough to go on with this log; null for none. This node is the first of them. */
  verdict(polled: readonly PolledMember[], logId: string | null): Verdict;
  /**
   * The log is here: makes this node one that counts, durably. False if there is no room.
   * @param isBirth whether the log begins, and all members have promised that
   */
  takeOver(prepare: Prepare, polled: readonly PolledMember[], isBirth: boolean): boolean;
}

/** The master and the secondaries are configured, and all of them count. */
export class FixedVoters implements Voters {
  readonly isElection = false;
  readonly isFixed = true;
  readonly told = {};
  readonly #replica: Replica;
  readonly #needsQuorum: boolean;

  /** @param needsQuorum false: it takes over with whoever answers (`QUORUM_APPEND=false`) */
  constructor(replica: Replica, needsQuorum: boolean) {
    this.#replica = replica;
    this.#needsQuorum = needsQuorum;
  }

  get own(): Claim {
    return { disk: null, isComplete: this.#replica.isComplete };
  }

  isComplete(_: string, { isComplete }: Claim): boolean {
    return isComplete === true;
  }

  problemOf(): null {
    return null;
  }

  verdict(polled: readonly PolledMember[], logId: string | null): Verdict {
    return mayTakeOver(polled, logId, this.#needsQuorum);
  }

  /** "Whoever takes over is complete." */
  takeOver(): boolean {
    return this.#replica.becomeComplete();
  }
}
