/**
 * How a master changes the list of members: one seat at a time, so that any majority of the old list shares a disk with any
 * of the new one. Before the next change, a majority of the present list must
 *
 * - have it, and have said so while it listened to this master, so that no older list can elect anybody;
 * - hold the log that this master took over, and all that is committed, so that whoever they elect has it.
 *
 * What a disk has said stays true when it is lost. And a majority of the new list must answer, so that it can elect, and
 * each disk that it names anew: to a question that was asked since the change is wanted, for a disk may have been lost since
 * it was heard last.
 */

import { compareLists, type ListedMember, type MemberList, names } from '../member-list.ts';
import { majorityOf } from '../quorum.ts';
import type { Refusal } from '../refusal.ts';
import type { Cluster } from '../replication/cluster.ts';
import type { Said } from '../replication/progress.ts';
import type { Membership } from './membership.ts';

type ListedMembers = readonly ListedMember[];

/** What an operator wants: that this node is a member, or that it is none. */
export interface ChangeRequest {
  readonly id: string;
  readonly isMember: boolean;
  /** Called once: with the list when a majority of it has it, or with why there is none. */
  readonly onEnd: (end: MemberList | Refusal) => void;
}

export class MemberChanges {
  readonly #membership: Membership;
  readonly #cluster: Cluster;
  /** Who waits for the change that is under way: all want the same. */
  #requests: readonly ChangeRequest[] = [];
  /** The next members, in JSON, and the last question that was asked when they, or a change, were wanted first. */
  #wanted = '';
  #wantedAfter = 0;

  constructor(membership: Membership, cluster: Cluster) {
    this.#cluster = cluster;
    this.#membership = membership;
  }

  /** Changes the list if that is due and possible; returns whether it did. Tells who has requested a change of its end. */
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
    const members = this.#wantedMembers().find((one) => {
      return one !== null && this.#lackOf(one) === null;
    });
    if (!members || !this.#isProven(members, now)) return false;
    return this.#membership.write({ ...list, version: list.version + 1, members });
  }

  /** Whether who is to elect by this list has answered since it is wanted. Asks them when it is wanted first. */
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

  /** Whether the disk of this seat answers: to a question that was asked after this one. */
  #isThere({ id, disk }: ListedMember, after = this.#wantedAfter): boolean {
    if (id === this.#membership.id) return true;
    const peer = this.#cluster.peerOf(id);
    if (!peer?.isAvailable || disk === null || peer.progress.disk !== disk) return false;
    return peer.heartbeats.confirmed.question > after;
  }

  /** Whether the list is as requested also for a disk: who is to be a member may have come back with another one. */
  #isSeated(request: ChangeRequest): boolean {
    const seat = this.#membership.list.members.find(({ id }) => id === request.id);
    return seat === undefined || this.#isThere(seat);
  }

  /** Whether the members can elect a master, with those of their disks that answer now. */
  get canElect(): boolean {
    return this.#lackOf(this.#membership.list.members) === null;
  }

  /** An operator wants a change. `review` must follow. Null if it is under way, else why it cannot be. */
  ask(request: ChangeRequest): Refusal | null {
    const problem = this.#problemOf(request);
    if (problem !== null) return problem;
    this.#requests = [...this.#requests, request];
    this.#wanted = '';
    this.#wantedAfter = this.#cluster.questions.last;
    return null;
  }

  /**
   * Who has requested a change waits no more: what is not written yet will not be, if nobody else waits. Returns why it is
   * not done; null if it is written.
   */
  giveUp(request: ChangeRequest): Refusal | null {
    const [first] = this.#requests;
    this.#requests = this.#requests.filter((one) => one !== request);
    if (first !== undefined && this.#isAsWanted(first)) return null;
    const reader = this.#cluster.peerOf(request.id);
    const members = this.#requested(request);
    const seat = members.find(({ id }) => id === request.id);
    if (reader !== null && seat !== undefined) {
      // What an earlier run had, the present one may lack.
      const isThere = this.#isThere(seat);
      const length = isThere ? reader.progress.acked : 0;
      const needed = this.#cluster.neededLength;
      if (!isThere || !this.#cluster.hasCommitted(reader))
        return { kind: 'refused', problem: 'reader-behind', length, needed };
    }
    const lack = this.#lackOf(members, this.#wantedAfter);
    return lack ?? refused('change-under-way');
  }

  /** This node is not the master any more. */
  over(): void {
    this.#end({ kind: 'refused', problem: 'fenced', epoch: this.#membership.list.epoch });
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
    if (isMember && reader === null) return { kind: 'refused', problem: 'no-such-reader', id };
    // Before it was heard nobody knows.
    if (isMember && reader?.progress.disk && !reader.hasDisk) return refused('no-disk');
    return this.#lackOf(this.#requested(request));
  }

  /** The next lists that are wanted, each if there is a reason for it. */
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

  /** The list in which members are where they are reached now, this master too; null if none has moved. */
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
   * Why these members could not elect a master now: too few of their disks answer, or have answered a question that was
   * asked after this one. Null if they could.
   */
  #lackOf(members: ListedMembers, after = -1): Refusal | null {
    const answering = members.filter((seat) => this.#isThere(seat, after));
    const [available, required] = [answering.length, majorityOf(members.length)];
    if (available >= required) return null;
    return { kind: 'refused', problem: 'too-few-members', available, required };
  }

  #isSaidByMajority(isSo: (one: Said) => boolean): boolean {
    const { members } = this.#membership.list;
    const said = members.flatMap((member) => this.#saidBy(member) ?? []);
    return said.filter(isSo).length >= majorityOf(members.length);
  }

  /** What the disk of this seat has said, if it has one and was heard. */
  #saidBy({ id, disk }: ListedMember): Said | null | undefined {
    if (disk === null) return null;
    const { id: own, list } = this.#membership;
    if (id === own) return { length: this.#cluster.ownLength, list };
    return this.#cluster.peerOf(id)?.progress.saidBy(disk);
  }
}

function refused(problem: 'change-under-way' | 'is-master' | 'old-member' | 'no-disk'): Refusal {
  return { kind: 'refused', problem };
}

/** Whether a member answers that knows no lists: it would go on with the old one. */
function hasOldMember({ members }: Cluster): boolean {
  return members.some(({ progress }) => progress.isOld === true);
}

/**
 * The list in which the seat of a lost disk has gone to the one that answers in its place, and has all that is committed;
 * null if there is none. In a list of odd length the seat is vacant in between: {a,b,c} and {a,b,d} have majorities that
 * share no disk.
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

/** Where all members that answer reach the master, though the list names another address; null if they do not agree. */
function addressOfMaster({ members }: Cluster): string | null {
  const answering = members.filter(({ isAvailable, progress }) => isAvailable && progress.disk);
  const [first, ...others] = answering.map(({ progress }) => progress.calling.calledAt);
  return first !== undefined && others.every((url) => url === first) ? first : null;
}
