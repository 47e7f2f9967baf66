/**
 * What one secondary has said of itself, and so what its master knows of it. One number, the acked length, decides
 * what to send next, who counts for a write concern and how far it lags (`Match` in etcd's raft).
 *
 * Every statement of a secondary (an ack, a heartbeat) was asked for at some moment, and statements
 * of two connections can overtake each other. So: any statement may raise the acked length, but only
 * one that is below what was known WHEN IT WAS ASKED may lower it, and one that was asked before a
 * new incarnation of the secondary was met says nothing at all.
 */

import type { Ballot } from '../ballot.ts';
import { compareLists, type MemberList } from '../member-list.ts';
import type { Heartbeat } from '../protocol.ts';
import type { Claim } from '../voters.ts';

/** What was known of a secondary at the moment it was asked something. */
export interface Asked {
  readonly at: number;
  readonly acked: number;
  readonly incarnations: number;
}

/** What a disk had said when it spoke last. It stays true when the disk is lost. */
export interface Said {
  /** Its length; -1 before it had the log that this master took over. */
  readonly length: number;
  /** The newest list of members that it had, while it listened to this master; null if it said none. */
  readonly list: MemberList | null;
}

/** What a statement changed: the acked length, the incarnation that speaks and its length, or nothing. */
export type Learned = 'nothing' | 'raised' | 'lowered' | 'met' | 'new-incarnation' | 'outdated';

export class Progress {
  /** How many messages the secondary has stated to show. */
  acked = 0;
  /** Which incarnation of the secondary speaks; null before it ever spoke. */
  bootId: string | null = null;
  /** Whether the log of this incarnation was compared with ours: only then its length counts. */
  isLogMatched = false;
  /** What it calls itself, by its last heartbeat; null before. */
  nodeId: string | null = null;
  /** Whether this incarnation is complete, as it said last; null if it does not say. */
  isComplete: boolean | null = null;
  /**
   * From which length on this incarnation is complete: L of the contract, the larger of the master's length when it was
   * met and when the master took over.
   */
  completeFrom = 0;
  /** The identity of its disk; null while it is not known. */
  disk: string | null = null;
  /** The list of members that it has, as it said when it last listened to this master; null if it did not. */
  list: MemberList | null = null;
  /** Whether it runs a version without lists; null before it was heard. */
  isOld: boolean | null = null;
  /** What disks had said that have spoken before, by their identities. */
  readonly #said = new Map<string, Said>();
  /** The newest epoch whose starting log this incarnation has in full, as it said last; null if it does not say. */
  newest: Ballot | null = null;
  /** Where this incarnation reaches the master, or why it does not, if that is not as in the list; see `Heartbeat`. */
  calling: Pick<Heartbeat, 'calledAt' | 'cannotCall'> = {};
  /** How many bytes of frames that were not whole yet this incarnation has received, as it says. */
  #receivedBytes = 0;
  /** How many incarnations were met. */
  #incarnations = 0;
  readonly #ownLength: () => number;

  /** @param ownLength gives the length of the master's log */
  constructor(ownLength: () => number) {
    this.#ownLength = ownLength;
  }

  /** What this disk has said, now or before it was replaced. */
  saidBy(disk: string): Said {
    const before = this.#said.get(disk) ?? { length: -1, list: null };
    if (disk !== this.disk) return before;
    const length = this.isLogMatched ? Math.max(this.acked, before.length) : before.length;
    const isNewer = before.list === null || (this.list && compareLists(this.list, before.list) > 0);
    return { length, list: isNewer ? this.list : before.list };
  }

  /** Whether its log, empty or not, must be compared with ours before anything else. */
  get mustCompare(): boolean {
    return !this.isLogMatched && this.bootId !== null;
  }

  /** What is known now, to be kept with a question. */
  asking(now: number): Asked {
    return { at: now, acked: this.acked, incarnations: this.#incarnations };
  }

  /**
   * Takes note of a statement: this incarnation of the secondary shows `length` messages. They count only
   * if its log was compared with ours (`isLogMatched`); it may hold what we have never written.
   */
  learn(bootId: string, length: number, isLogMatched: boolean, asked: Asked): Learned {
    const isOutdated = asked.incarnations !== this.#incarnations;
    if (bootId !== this.bootId) {
      if (isOutdated) return 'outdated';
      const isFirst = this.bootId === null;
      // What the incarnation before called itself says nothing of this one: another node may answer here.
      this.forgetIdentity();
      this.bootId = bootId;
      this.completeFrom = this.#ownLength();
      this.isLogMatched = isLogMatched;
      this.acked = isLogMatched ? length : 0;
      return isFirst ? 'met' : 'new-incarnation';
    }
    if (!isLogMatched) return 'nothing';
    this.isLogMatched = true;
    const before = this.acked;
    if (length > before) {
      this.acked = length;
      return 'raised';
    }
    if (length >= asked.acked || length === before || isOutdated) return 'nothing';
    this.acked = length;
    return 'lowered';
  }

  /**
   * What else a heartbeat says of this incarnation.
   * @param isListening whether it listens to this master
   */
  describe(answer: Heartbeat, claim: Claim, isListening: boolean) {
    const { nodeId, prepareReply, list } = answer;
    this.calling = answer;
    this.nodeId = nodeId;
    this.disk = claim.disk;
    this.isOld = list === undefined;
    if (list !== undefined && isListening) this.list = list;
    this.isComplete = claim.isComplete;
    if (prepareReply === null) return;
    this.newest = { epoch: prepareReply.lastEpoch, writer: prepareReply.lastWriter };
  }

  /** How many bytes of unfinished frames have come to it in all. Returns whether these are more than before. */
  received(bytes: number): boolean {
    const isMore = bytes > this.#receivedBytes;
    this.#receivedBytes = bytes;
    return isMore;
  }

  /** Nothing is known any more: another node, or another run of it, may answer next. */
  forgetIdentity(): void {
    if (this.disk !== null) this.#said.set(this.disk, this.saidBy(this.disk));
    this.disk = null;
    this.list = null;
    this.calling = {};
    this.isOld = null;
    this.#incarnations += 1;
    this.acked = 0;
    this.bootId = null;
    this.isLogMatched = false;
    this.nodeId = null;
    this.isComplete = null;
    this.newest = null;
    this.#receivedBytes = 0;
  }
}
