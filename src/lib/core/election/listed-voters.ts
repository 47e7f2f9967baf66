/**
 * Who counts in a cluster that elects its master: the disks that the list of members names. A disk that has replaced a
 * lost one has forgotten what that one had promised, so it counts only once a list names it (`member-changes.ts`).
 */

import { names } from '../member-list.ts';
import type { Heartbeat, Prepare } from '../protocol.ts';
import {
  mayBeElected,
  type PolledMember,
  type Verdict,
  whoeverAnswers,
} from '../recovery/completeness.ts';
import type { Claim, Voters } from '../voters.ts';
import type { Membership } from './membership.ts';

export class ListedVoters implements Voters {
  readonly isElection: boolean;
  readonly isFixed = false;
  readonly #membership: Membership;

  /** @param acceptsLoss an operator lets it take over with those who answer, though messages may be lost */
  constructor(membership: Membership, acceptsLoss: boolean) {
    this.#membership = membership;
    this.isElection = !acceptsLoss;
  }

  get own(): Claim {
    return { disk: this.#membership.disk, isComplete: null };
  }

  get told(): Membership['told'] {
    return this.#membership.told;
  }

  problemOf(id: string, { nodeId, members, list }: Heartbeat): string | null {
    if (nodeId !== id) return `a node named ${nodeId} answers at the address of ${id}`;
    const isAlike = list !== undefined || members === this.#membership.digest;
    return isAlike ? null : 'members-mismatch: its list of members is another one';
  }

  isComplete(id: string, { disk }: Claim): boolean {
    return names(this.#membership.list, id, disk);
  }

  verdict(polled: readonly PolledMember[], logId: string | null): Verdict {
    return this.isElection ? mayBeElected(polled, logId) : whoeverAnswers(polled);
  }

  /**
   * Whoever takes over writes the list again, as its own: a list that an earlier master still writes is older then. When a
   * log begins, or a loss was accepted, it has the disks that have promised; the other seats are vacant.
   */
  takeOver(
    { logId, epoch, writer }: Prepare,
    polled: readonly PolledMember[],
    isBirth: boolean,
  ): boolean {
    const diskOfPolled = new Map(polled.map(({ id, disk }) => [id, disk]));
    const members = this.#membership.list.members.map((member) =>
      this.isElection && !isBirth
        ? member
        : { ...member, disk: diskOfPolled.get(member.id) ?? null },
    );
    return this.#membership.write({ logId, epoch, writer, version: 0, members });
  }
}
