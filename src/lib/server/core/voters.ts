/**
 * Defines which nodes are voters and when a candidate may take over. With a fixed master, every
 * configured node is a voter. With elections, the voters are the disks in the member list
 * (`election/listed-voters.ts`).
 */

import type { Replica } from './log/replica.ts';
import { firstDisk } from './member-list.ts';
import { mayTakeOver, type PolledMember, type Verdict } from './recovery/completeness.ts';
import type { HeartbeatRequest, HeartbeatResponse, Prepare } from './rpc.ts';

/** What a node reports about its storage. */
export interface StorageClaim {
  /** The id of its disk; null if not reported. */
  readonly disk: string | null;
  /** Null if not reported. */
  readonly isComplete: boolean | null;
}

/**
 * Extracts the claim from a response. A node that reports no disk occupies its initial slot while it
 * is complete.
 */
export function extractClaim(id: string, { disk, prepareReply }: HeartbeatResponse): StorageClaim {
  const isComplete = prepareReply?.isComplete ?? null;
  return { disk: disk ?? (isComplete ? firstDisk(id) : null), isComplete };
}

export interface Voters {
  /**
   * With a fixed master, acks from incomplete nodes also count towards `w`, and the master sends
   * each node the length at which it becomes complete.
   */
  readonly isFixed: boolean;
  /**
   * Whether this is an election: a round ends as soon as it has enough responses, and there is only
   * one attempt.
   */
  readonly isElection: boolean;
  /** This node's own claim. */
  readonly ownClaim: StorageClaim;
  /** The sender fields of every heartbeat request; empty with a fixed master. */
  readonly senderInfo: Pick<HeartbeatRequest, 'sender' | 'list'>;
  /**
   * Whether the node `id` has lost nothing that it has acknowledged or promised. Only such nodes
   * count in a takeover or a read.
   */
  isComplete(id: string, claim: StorageClaim): boolean;
  /** Returns why this response must be ignored, or null if it is valid. */
  validate(id: string, response: HeartbeatResponse): string | null;
  /**
   * Whether these responses are enough to continue the log `logId` (null if there is no log).
   * `polled` begins with this node.
   */
  verdict(polled: readonly PolledMember[], logId: string | null): Verdict;
  /**
   * Durably makes this node a complete voter, once it has the best log. Returns false if the disk
   * is full.
   * @param isBootstrap whether the log is being created, with the promises of all members
   */
  takeOver(prepare: Prepare, polled: readonly PolledMember[], isBootstrap: boolean): boolean;
}

/** The voters of a cluster with a fixed master: the master and all configured secondaries. */
export class FixedVoters implements Voters {
  readonly isElection = false;
  readonly isFixed = true;
  readonly senderInfo = {};
  readonly #replica: Replica;
  readonly #needsQuorum: boolean;

  /**
   * @param needsQuorum if false, any set of responders is enough to take over
   *   (`QUORUM_APPEND=false`)
   */
  constructor(replica: Replica, needsQuorum: boolean) {
    this.#replica = replica;
    this.#needsQuorum = needsQuorum;
  }

  get ownClaim(): StorageClaim {
    return { disk: null, isComplete: this.#replica.isComplete };
  }

  isComplete(_: string, { isComplete }: StorageClaim): boolean {
    return isComplete === true;
  }

  validate(): null {
    return null;
  }

  verdict(polled: readonly PolledMember[], logId: string | null): Verdict {
    return mayTakeOver(polled, logId, this.#needsQuorum);
  }

  /** A node that takes over is complete by definition. */
  takeOver(): boolean {
    return this.#replica.becomeComplete();
  }
}
