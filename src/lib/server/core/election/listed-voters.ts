/**
 * The voters of a cluster with elections: the disks in the member list. A replacement disk does not
 * have the promises made by the lost one, so it counts only after it is added to the list
 * (`member-changes.ts`).
 */

import { isVoter, RAN_ALONE_ADVICE } from '../member-list.ts';
import {
  mayBeElected,
  mayForceTakeOver,
  type PolledMember,
  type Verdict,
} from '../recovery/completeness.ts';
import type { HeartbeatResponse, Prepare } from '../rpc.ts';
import type { StorageClaim, Voters } from '../voters.ts';
import type { Membership } from './membership.ts';

export class ListedVoters implements Voters {
  readonly isElection: boolean;
  readonly isFixed = false;
  readonly #membership: Membership;

  /**
   * @param acceptsLoss whether an operator has forced a takeover with the reachable nodes,
   *   accepting data loss
   */
  constructor(membership: Membership, acceptsLoss: boolean) {
    this.#membership = membership;
    this.isElection = !acceptsLoss;
  }

  get ownClaim(): StorageClaim {
    return { disk: this.#membership.disk, isComplete: null };
  }

  get senderInfo(): Membership['senderInfo'] {
    return this.#membership.senderInfo;
  }

  validate(id: string, { nodeId, members, list }: HeartbeatResponse): string | null {
    if (nodeId !== id) return `a node named ${nodeId} responds at the address of ${id}`;
    const isSameList = list !== undefined || members === this.#membership.digest;
    return isSameList ? null : 'members-mismatch: the node has a different member list';
  }

  isComplete(id: string, { disk }: StorageClaim): boolean {
    return isVoter(this.#membership.list, id, disk);
  }

  verdict(polled: readonly PolledMember[], logId: string | null): Verdict {
    if (!this.isElection) return mayForceTakeOver(polled);
    const verdict = mayBeElected(polled, logId);
    if (verdict.rule !== null || !this.#mayHaveRunAlone(polled)) return verdict;
    return { rule: null, reason: `${verdict.reason}. ${RAN_ALONE_ADVICE}` };
  }

  /** Whether only this node is known to be complete, and no elected master has written a list. */
  #mayHaveRunAlone(polled: readonly PolledMember[]): boolean {
    const { id, list } = this.#membership;
    const complete = polled.filter(({ isComplete, logId }) => isComplete && logId !== null);
    return list.logId === null && complete.length === 1 && complete[0]?.id === id;
  }

  /**
   * A new master rewrites the member list under its own ballot, which supersedes any list that an
   * earlier master may still write. At bootstrap or after a forced takeover, the list contains the
   * disks that promised; the other voter slots are vacant.
   */
  takeOver(
    { logId, epoch, writer }: Prepare,
    polled: readonly PolledMember[],
    isBootstrap: boolean,
  ): boolean {
    const diskOfPolled = new Map(polled.map(({ id, disk }) => [id, disk]));
    const members = this.#membership.list.members.map((member) =>
      this.isElection && !isBootstrap
        ? member
        : { ...member, disk: diskOfPolled.get(member.id) ?? null },
    );
    return this.#membership.write({ logId, epoch, writer, version: 0, members });
  }
}
