/**
 * Membership changes. The master changes one voter slot at a time, so every majority of the old
 * list shares a disk with every majority of the new list. Before the next change, a majority of the
 * current list must:
 *
 * - have reported that list while following this master, so that no older list can elect a master;
 * - store the log that this master took over and all committed entries, so that any master they
 *   elect has them.
 *
 * A disk's report remains valid after the disk is lost.
 *
 * The new list must also be able to elect a master. A majority of it, and every disk that it adds,
 * must respond to a heartbeat sent after the change was proposed, because a disk may have been lost
 * since its last response.
 */

import { compareLists, type ListedMember, type MemberList, names } from '../member-list.ts';
import { majorityOf } from '../quorum.ts';
import type { Refusal } from '../refusal.ts';
import type { Cluster } from '../replication/cluster.ts';
import type { Said } from '../replication/progress.ts';
import type { Membership } from './membership.ts';

type ListedMembers = readonly ListedMember[];

/** An operator's request to add a node to the members or to remove it. */
export interface ChangeRequest {
  readonly id: string;
  readonly isMember: boolean;
  /**
   * Called once: with the new list when a majority of its members has stored it, or with a
   * rejection.
   */
  readonly onEnd: (end: MemberList | Refusal) => void;
}

export class MemberChanges {
  readonly #membership: Membership;
  readonly #cluster: Cluster;
  /** The requests that wait for the change in progress. They all request the same change. */
  #requests: readonly ChangeRequest[] = [];
  /**
   * The proposed members as JSON, and the id of the last heartbeat sent before they were proposed
   * or a change was requested.
   */
  #wanted = '';
  #wantedAfter = 0;

  constructor(membership: Membership, cluster: Cluster) {
    this.#cluster = cluster;
    this.#membership = membership;
  }

  /**
   * Completes the requests that are fulfilled, and writes the next list if a change is needed and
   * safe. Returns whether the list changed.
   */
  review(now: number): boolean {
    const { list } = this.#membership;
    const isSettled = this.#isSaidByMajority(
      (one) => one.list !== null && compareLists(one.list, list) === 0,
    );
    if (!isSettled) return false;
    const [request] = this.#requests;
    if (request !== undefined && this.#isAsWanted(request) && this.#isSeated(request))
      this.#end(list);
    const { neededLength } = this.#cluster;
    const isCarried = this.#isSaidByMajority(({ length }) => length >= neededLength);
    if (!isCarried || hasOldMember(this.#cluster)) return false;
    const members = this.#wantedMembers().find((proposal) => {
      return proposal !== null && this.#lackOf(proposal) === null;
    });
    if (!members || !this.#isProven(members, now)) return false;
    return this.#membership.write({ ...list, version: list.version + 1, members });
  }

  /**
   * Whether enough of the proposed members have responded since the proposal. A new proposal
   * triggers heartbeats.
   */
  #isProven(members: ListedMembers, now: number): boolean {
    const wanted = JSON.stringify(members);
    if (wanted !== this.#wanted) {
      this.#wanted = wanted;
      this.#wantedAfter = this.#cluster.questions.last;
      this.#cluster.wantAnswers(now);
    }
    const { list } = this.#membership;
    const isNew = ({ id, disk }: ListedMember) => disk !== null && !names(list, id, disk);
    const areThere = members.filter(isNew).every((seat) => this.#isThere(seat));
    return areThere && this.#lackOf(members, this.#wantedAfter) === null;
  }

  /**
   * Whether the disk in this slot is available and has responded to a heartbeat with an id above
   * `after`.
   */
  #isThere({ id, disk }: ListedMember, after = this.#wantedAfter): boolean {
    if (id === this.#membership.id) return true;
    const peer = this.#cluster.peerOf(id);
    if (!peer?.isAvailable || disk === null || peer.progress.disk !== disk) return false;
    return peer.heartbeats.confirmed.question > after;
  }

  /**
   * Whether an added member responds with the listed disk; it may have restarted with another one.
   * True for a removal.
   */
  #isSeated(request: ChangeRequest): boolean {
    const seat = this.#membership.list.members.find(({ id }) => id === request.id);
    return seat === undefined || this.#isThere(seat);
  }

  /** Whether the listed disks that respond now are enough to elect a master. */
  get canElect(): boolean {
    return this.#lackOf(this.#membership.list.members) === null;
  }

  /**
   * Starts an operator's change. Returns null if it is in progress, or a rejection. The caller must
   * call `advance` next.
   */
  ask(request: ChangeRequest): Refusal | null {
    const problem = this.#problemOf(request);
    if (problem !== null) return problem;
    this.#requests = [...this.#requests, request];
    this.#wanted = '';
    this.#wantedAfter = this.#cluster.questions.last;
    return null;
  }

  /**
   * Cancels a request. A change that is not written yet is dropped, unless another request waits
   * for it. Returns the reason why it was not written, or null if it was.
   */
  giveUp(request: ChangeRequest): Refusal | null {
    const [first] = this.#requests;
    this.#requests = this.#requests.filter((other) => other !== request);
    if (first !== undefined && this.#isAsWanted(first)) return null;
    const reader = this.#cluster.peerOf(request.id);
    const members = this.#requested(request);
    const seat = members.find(({ id }) => id === request.id);
    if (reader !== null && seat !== undefined) {
      // The current incarnation may not have the entries that an earlier one acknowledged.
      const isThere = this.#isThere(seat);
      const length = isThere ? reader.progress.acked : 0;
      const needed = this.#cluster.neededLength;
      if (!isThere || !this.#cluster.hasCommitted(reader))
        return { kind: 'rejected', problem: 'reader-behind', length, needed };
    }
    const lack = this.#lackOf(members, this.#wantedAfter);
    return lack ?? refused('change-under-way');
  }

  /** Rejects the pending requests, because this node is no longer the master. */
  over(): void {
    this.#end({ kind: 'rejected', problem: 'fenced', epoch: this.#membership.list.epoch });
  }

  #end(end: MemberList | Refusal): void {
    const requests = this.#requests;
    this.#requests = [];
    for (const { onEnd } of requests) onEnd(end);
  }

  #isAsWanted({ id, isMember }: ChangeRequest): boolean {
    return this.#membership.list.members.some((member) => member.id === id) === isMember;
  }

  #problemOf(request: ChangeRequest): Refusal | null {
    const { id, isMember } = request;
    const [other] = this.#requests;
    const isOther = other !== undefined && (other.id !== id || other.isMember !== isMember);
    if (isOther) return refused('change-under-way');
    if (!isMember && id === this.#membership.id) return refused('is-master');
    if (this.#isAsWanted(request)) return null;
    if (hasOldMember(this.#cluster)) return refused('old-member');
    const reader = this.#cluster.peerOf(id);
    if (isMember && reader === null) return { kind: 'rejected', problem: 'no-such-reader', id };
    // Whether the node has a disk is unknown until its first response.
    if (isMember && reader?.progress.disk && !reader.hasDisk) return refused('no-disk');
    return this.#lackOf(this.#requested(request));
  }

  /** The possible next lists in order of priority; null where a kind of change is not needed. */
  #wantedMembers(): readonly (ListedMembers | null)[] {
    const { members } = this.#membership.list;
    const others = [withNewDisk(members, this.#cluster), this.#withNewAddress()];
    const [request] = this.#requests;
    if (request === undefined || this.#isAsWanted(request)) return others;
    const reader = this.#cluster.peerOf(request.id);
    const isReady = reader?.hasDisk === true && this.#cluster.hasCommitted(reader);
    if (request.isMember && !isReady) return others;
    return [this.#requested(request), ...others];
  }

  /**
   * The list with the current address of each member, including this master; null if no address has
   * changed.
   */
  #withNewAddress(): ListedMembers | null {
    const { id: own, list } = this.#membership;
    const isCalledAt = addressOfMaster(this.#cluster);
    const urlOf = ({ id, url }: ListedMember) =>
      (id === own ? isCalledAt : this.#cluster.peerOf(id)?.url) ?? url;
    if (list.members.every((seat) => urlOf(seat) === seat.url)) return null;
    return list.members.map((seat) => ({ ...seat, url: urlOf(seat) }));
  }

  #requested({ id, isMember }: ChangeRequest): ListedMembers {
    const others = this.#membership.list.members.filter((member) => member.id !== id);
    const reader = this.#cluster.peerOf(id);
    if (!isMember || reader === null) return others;
    return [...others, { id, url: reader.url, disk: reader.progress.disk }];
  }

  /**
   * Returns a rejection if these members could not elect a master now, because too few of their
   * disks have responded to a heartbeat with an id above `after`. Otherwise null.
   */
  #lackOf(members: ListedMembers, after = -1): Refusal | null {
    const answering = members.filter((seat) => this.#isThere(seat, after));
    const [available, required] = [answering.length, majorityOf(members.length)];
    if (available >= required) return null;
    return { kind: 'rejected', problem: 'too-few-members', available, required };
  }

  #isSaidByMajority(isSo: (one: Said) => boolean): boolean {
    const { members } = this.#membership.list;
    const said = members.flatMap((member) => this.#saidBy(member) ?? []);
    return said.filter(isSo).length >= majorityOf(members.length);
  }

  /**
   * The last report of the disk in this slot; null or undefined if the slot is vacant or has no
   * peer.
   */
  #saidBy({ id, disk }: ListedMember): Said | null | undefined {
    if (disk === null) return null;
    const { id: own, list } = this.#membership;
    if (id === own) return { length: this.#cluster.ownLength, list };
    return this.#cluster.peerOf(id)?.progress.saidBy(disk);
  }
}

function refused(problem: 'change-under-way' | 'is-master' | 'old-member' | 'no-disk'): Refusal {
  return { kind: 'rejected', problem };
}

/** Whether a member runs a version without member lists. It would keep using the old membership. */
function hasOldMember({ members }: Cluster): boolean {
  return members.some(({ progress }) => progress.isOld === true);
}

/**
 * The list in which the slot of a lost disk goes to its replacement, once the replacement has all
 * committed entries; null if there is no such slot. In a list of odd size the slot is vacated
 * first, because {a,b,c} and {a,b,d} have disjoint majorities.
 */
function withNewDisk(members: ListedMembers, cluster: Cluster): ListedMembers | null {
  for (const [index, seat] of members.entries()) {
    const peer = cluster.peerOf(seat.id);
    const present = peer?.progress.disk ?? null;
    if (peer === null || present === seat.disk) continue;
    if (!peer.hasDisk || !cluster.hasCommitted(peer)) continue;
    const isVacated = seat.disk !== null && members.length % 2 === 1;
    return members.with(index, { ...seat, disk: isVacated ? null : present });
  }
  return null;
}

/**
 * The address at which all responsive members reach the master, if it is not the listed one; null
 * if they disagree.
 */
function addressOfMaster({ members }: Cluster): string | null {
  const answering = members.filter(({ isAvailable, progress }) => isAvailable && progress.disk);
  const [first, ...others] = answering.map(({ progress }) => progress.calling.calledAt);
  return first !== undefined && others.every((url) => url === first) ? first : null;
}
