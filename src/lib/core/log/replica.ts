/**
 * What one node holds, be it master or secondary: a log, its keys, the newest ballot it has seen,
 * and a journal that may keep it all for longer than the process lives. Every change goes to the
 * journal first: what has no room there did not happen.
 */

import { type Ballot, compareBallots, goesWith, NO_BALLOT, newerBallot } from '../ballot.ts';
import type { MemberStore } from '../member-list.ts';
import { Ages, type LengthAt } from './ages.ts';
import { type EpochStart, isSameAt, sharedLength } from './epochs.ts';
import type { HashKey } from './half-sip-hash.ts';
import { type EntryKeys, KeyIndex } from './idempotency.ts';
import { type Journal, MEMORY } from './journal.ts';
import { LOG_BEGIN, Log, type LogBase } from './log.ts';
import type { PackedMessages } from './messages.ts';

const NO_STARTS: readonly EpochStart[] = [];

/** What the journal had when the node started. */
export interface Restored {
  readonly logId: string | null;
  readonly ballot: Ballot;
  readonly log: Log;
  readonly keys: KeyIndex;
  readonly isComplete: boolean;
  /** Whether entries were ever cut off: then the node had a log, though it may be empty now. */
  readonly wasCut?: boolean;
  /** How long the log was when it had been open for how long, in ms. */
  readonly times?: readonly LengthAt[];
}

/** How often the journal notes the time, in ms: a restart makes messages younger by that at most. */
export const TIME_NOTED_EVERY_MS = 60_000;

export class Replica {
  readonly log: Log;
  readonly keys: KeyIndex;
  /** Noted in every role: who takes over must know how old its messages are. */
  readonly ages: Ages;
  readonly #journal: Journal;
  #logId: string | null;
  #ballot: Ballot;
  /** The newest ballot that the journal has kept. */
  #durableBallot: Ballot;
  #isComplete: boolean;
  /** How often `log` had been cut when it was begun; -1 if that was in an earlier run, and it was cut since. */
  #cutsBefore: number;
  #committed: number;
  #discarded = 0;
  readonly #trimmed = { messages: 0, bytes: 0 };
  /** Where the log is to begin once that is durable. */
  #trimTo: number;
  /** When the journal notes the time next. */
  #nextTimeAt = Number.NEGATIVE_INFINITY;

  /** @param hashKey hides from clients how their keys are found; what was kept has its own */
  constructor(journal: Journal = MEMORY, restored: Restored | null = null, hashKey?: HashKey) {
    this.#journal = journal;
    this.log = restored?.log ?? new Log();
    this.keys = restored?.keys ?? new KeyIndex(hashKey);
    this.ages = new Ages(restored?.times);
    this.#logId = restored?.logId ?? null;
    this.#ballot = restored?.ballot ?? NO_BALLOT;
    this.#durableBallot = this.#ballot;
    this.#isComplete = restored?.isComplete ?? false;
    this.#cutsBefore = restored?.wasCut ? -1 : this.log.cuts;
    this.#trimTo = this.log.start;
    // Only what is committed is trimmed.
    this.#committed = this.log.start - 1;
  }

  /** Bytes of memory that the entries take, with their keys and what finds them. */
  get bytes(): number {
    return this.log.bytes + this.keys.bytes;
  }

  /** What is kept of the members beside the log; null if nothing is. */
  get members(): MemberStore | null {
    return this.#journal.members ?? null;
  }

  /** Which log this is; null while empty. */
  get logId(): string | null {
    return this.#logId;
  }

  /** Whether there is a log. A node that has only heard of one, and taken no frame of it, has none. */
  get hasLog(): boolean {
    return this.log.length > 0 || this.log.epochs.length > 0;
  }

  /** Whether this node has lost nothing that it could have acknowledged. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** Up to where the log is known to be committed: no later master can take that back. */
  get committed(): number {
    return this.#committed;
  }

  /** The newest ballot seen; older ones are refused. */
  get ballot(): Ballot {
    return this.#ballot;
  }

  /** The newest ballot that survives a crash; older than `ballot` while the disk is full. */
  get durableBallot(): Ballot {
    return this.#durableBallot;
  }

  /** How many entries a crash of the process would leave; all of them where nothing outlives it. */
  get durableLength(): number {
    return Math.min(this.log.length, this.#journal.durableLength);
  }

  /** How many entries were cut off in this run. */
  get discarded(): number {
    return this.#discarded;
  }

  /** How many messages were trimmed in this run, and how much memory they took. */
  get trimmed(): { readonly messages: number; readonly bytes: number } {
    return this.#trimmed;
  }

  /** The newest epoch whose starting log it has in full, and who wrote it: the log is written on under this ballot. */
  get newest(): EpochStart {
    return this.log.epochs.at(-1) ?? { ...NO_BALLOT, firstSeq: 1 };
  }

  /** How many durable entries count: none before all is durable that there was when the epoch began. */
  get countedLength(): number {
    const { durableLength } = this;
    return durableLength >= this.newest.firstSeq - 1 ? durableLength : 0;
  }

  /** Whether appended entries are durable at once, so that nobody has to wait for it. */
  get isDurableAtOnce(): boolean {
    return this.#journal.isDurableAtOnce;
  }

  /**
   * Begins an empty log of this name; one of another name is set aside. The promise that was made
   * outlives it: a master that was too old for this node stays so. A complete node stays complete if
   * it never had a log, for it has acknowledged nothing, or if its own one begins anew: what it had acknowledged of that is
   * trimmed. False if there is no room.
   *
   * @param base where it begins, if the log of the others is trimmed
   */
  begin(logId: string, base: LogBase = LOG_BEGIN): boolean {
    // A cut may have emptied a log of which this node has acknowledged entries.
    const neverHadLog = !this.hasLog && this.log.cuts === this.#cutsBefore;
    const staysComplete = this.#isComplete && (neverHadLog || logId === this.#logId);
    if (!this.#journal.begin(logId, this.#ballot, base)) return false;
    if (logId !== this.#logId) this.#discarded += this.log.length + 1 - this.log.start;
    this.log.restart(base);
    this.#cutsBefore = this.log.cuts;
    this.keys.restart(base.start);
    this.ages.truncate(0);
    this.#durableBallot = this.#ballot;
    this.#isComplete = staysComplete && this.#journal.complete();
    this.#committed = base.start - 1;
    this.#trimTo = base.start;
    this.#logId = logId;
    return true;
  }

  /**
   * Forgets the entries before `start`, once that is durable. All of them are committed. Does nothing if the log ends
   * before that: it has to begin anew then. False if there is no room.
   */
  trim(start: number): boolean {
    if (start > this.#trimTo && start <= this.log.length + 1) {
      if (!this.#journal.trim(start)) return false;
      this.#trimTo = start;
      this.#committed = Math.max(this.#committed, start - 1);
    }
    this.settleTrim();
    return true;
  }

  /** Forgets what may go now that more is durable. */
  settleTrim(): void {
    const start = Math.min(this.#trimTo, this.#journal.durableStart);
    if (start <= this.log.start) return;
    const { start: before, bytes } = this.log;
    this.log.trim(start);
    this.#trimmed.messages += start - before;
    this.#trimmed.bytes += bytes - this.log.bytes;
    this.keys.trim(start);
    this.ages.trim(start);
  }

  /** Notes how long the log is now; who lets messages go by their age calls it at every event. */
  noteAge(now: number): void {
    this.ages.note(this.log.length, now);
    // Where nothing is kept, nothing grows old.
    if (now < this.#nextTimeAt || this.log.length < this.log.start) return;
    this.#nextTimeAt = now + TIME_NOTED_EVERY_MS;
    this.#journal.noteTime(Math.floor(this.ages.openMs(now)));
  }

  /** Records that this node is complete. False if there is no room to store that. */
  becomeComplete(): boolean {
    if (!this.#isComplete) this.#isComplete = this.#journal.complete();
    return this.#isComplete;
  }

  /** The log is committed up to `length`, or to its own end if that comes before. */
  commit(length: number): void {
    this.#committed = Math.max(this.#committed, Math.min(length, this.log.length));
  }

  /**
   * Begins an epoch: everything is here that the master of this ballot had when it began to write, and what is appended
   * from now on is its own. False if there is no room.
   */
  beginEpoch(ballot: Ballot): boolean {
    if (goesWith(ballot, this.newest)) return true;
    if (!this.#journal.beginEpoch(ballot)) return false;
    this.log.beginEpoch(ballot);
    return true;
  }

  /** Promises a ballot; returns whether it is newer than all before. */
  promise({ epoch, writer }: Ballot): boolean {
    const ballot = { epoch, writer };
    const isNewer = compareBallots(ballot, this.#ballot) > 0;
    this.#ballot = newerBallot(this.#ballot, ballot);
    // While the disk is full the promise is only in memory: it ends with this incarnation.
    if (this.#durableBallot !== this.#ballot && this.#journal.promise(this.#ballot)) {
      this.#durableBallot = this.#ballot;
    }
    return isNewer;
  }

  /**
   * Appends entries, the first of them under `ballot`; `later` are the epochs that begin behind it, one
   * of them perhaps right behind the last entry. False if there is no room: nothing was appended.
   */
  append(
    messages: PackedMessages,
    ballot: Ballot,
    keys: EntryKeys,
    later: readonly EpochStart[] = NO_STARTS,
  ): boolean {
    // What takes memory comes first: once it is in the journal it must not fail here.
    if (!this.keys.reserve(keys)) return false;
    const prepared = this.log.prepare(messages);
    if (!this.#journal.append(this.log, messages, ballot, keys, later)) return false;
    this.log.commit(prepared, ballot, later);
    for (const [seq, key] of keys) this.keys.record(key, seq);
    return true;
  }

  /** Forgets all entries behind `length`. False if there is no room to set them aside. */
  cut(length: number): boolean {
    const truncate = this.log.prepareTruncation(length);
    if (!this.#journal.cut(length, this.log, this.keys)) return false;
    this.#discarded += this.log.length - length;
    truncate();
    this.keys.truncate(length);
    this.ages.truncate(length);
    this.#committed = Math.min(this.#committed, length);
    return true;
  }

  /**
   * Up to where a log written as `starts` says is the same as this one. Before the first of them, which
   * is not the first of that log if the list is only its end, they are the same.
   *
   * @param start where that log begins
   * @returns null if that cannot be told, because one log ends before the other begins, or because they part before
   *   one of them begins
   */
  sharedWith(starts: readonly EpochStart[], start = 1): number | null {
    const { epochs, length } = this.log;
    // What the journal has trimmed cannot be cut any more, also while it is still in memory.
    const from = Math.max(this.#trimTo, start);
    if (length < from - 1) return null;
    const listed = starts[0]?.firstSeq ?? from;
    // The last trimmed entry is the first that both lists tell of.
    if (from > 1 && listed < from && !isSameAt(epochs, starts, from - 1)) return null;
    return sharedLength(epochs, length, starts, Math.max(from, listed));
  }
}
