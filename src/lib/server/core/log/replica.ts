/**
 * The replicated state of a node in any role: the log, its idempotency keys, the newest promised
 * ballot, and a journal that may persist them. Every change goes to the journal first, and does not
 * happen if the journal has no space for it.
 */

import type { HashKey } from '../../../protocol/encoding/half-sip-hash.ts';
import { type Ballot, ballotMatches, compareBallots, NO_BALLOT, newerBallot } from '../ballot.ts';
import type { EntryKeys } from '../keys/idempotency.ts';
import { createLogKeys, type LogKeys } from '../keys/log-keys.ts';
import type { MemberStore } from '../member-list.ts';
import { NO_TABLE, type SideTable } from '../side-table.ts';
import { AgeIndex, type LengthSample } from './age-index.ts';
import { agreeOnEntry, type EpochStart, sharedLength } from './epochs.ts';
import { type Journal, MEMORY } from './journal.ts';
import { Log, type LogBase, UNTRIMMED_BASE } from './log.ts';
import type { PackedMessages } from './messages.ts';
import { SealSchedule } from './seal-schedule.ts';

const NO_STARTS: readonly EpochStart[] = [];

/** The state recovered from the journal at startup. */
export interface Restored {
  readonly logId: string | null;
  readonly ballot: Ballot;
  readonly log: Log;
  readonly keys: LogKeys;
  readonly isComplete: boolean;
  /** Whether the log was ever truncated. If so, the node has had a log even if it is empty now. */
  readonly wasCut?: boolean;
  /** Samples of the log length, timed by how long the log had been open, in ms. */
  readonly times?: readonly LengthSample[];
}

/**
 * How often the open time is journaled, in ms. A restart makes messages appear younger by at most
 * this much.
 */
export const OPEN_TIME_INTERVAL_MS = 60_000;

export class Replica {
  readonly log: Log;
  readonly keys: LogKeys;
  /** Maintained in every role, because a node that takes over must know the age of its messages. */
  readonly ages: AgeIndex;
  /** A subclass supplies the table. */
  readonly table: SideTable = NO_TABLE;
  readonly #journal: Journal;
  readonly #seals: SealSchedule;
  #logId: string | null;
  #ballot: Ballot;
  /** The newest ballot that the journal has persisted. */
  #durableBallot: Ballot;
  #isComplete: boolean;
  /**
   * `log.truncations` when this log began; -1 if an earlier incarnation began it and it has been
   * truncated since.
   */
  #truncationsAtBegin: number;
  #committed: number;
  #discarded = 0;
  readonly #trimmed = { messages: 0, bytes: 0 };
  /** The log start that takes effect once the trim is durable. */
  #trimTo: number;
  /** When to journal the open time next. */
  #nextOpenTimeAt = Number.NEGATIVE_INFINITY;

  /**
   * @param hashKey the secret for hashing keys and tags; a restored log already has its own
   */
  constructor(journal: Journal = MEMORY, restored: Restored | null = null, hashKey?: HashKey) {
    this.#journal = journal;
    this.log = restored?.log ?? new Log(journal.cold, hashKey);
    this.keys = restored?.keys ?? createLogKeys(this.log, hashKey);
    this.ages = new AgeIndex(restored?.times);
    this.#seals = new SealSchedule(this.log);
    this.#logId = restored?.logId ?? null;
    this.#ballot = restored?.ballot ?? NO_BALLOT;
    this.#durableBallot = this.#ballot;
    this.#isComplete = restored?.isComplete ?? false;
    this.#truncationsAtBegin = restored?.wasCut ? -1 : this.log.truncations;
    this.#trimTo = this.log.start;
    // Only committed entries are ever trimmed.
    this.#committed = this.log.start - 1;
  }

  /** The size of the entries, their keys and the key index, in memory or not, in bytes. */
  get bytes(): number {
    return this.log.bytes + this.keys.bytes;
  }

  /** The persistent store for membership; null if there is none. */
  get members(): MemberStore | null {
    return this.#journal.members ?? null;
  }

  /** The id of the log; null until this node joins or creates one. */
  get logId(): string | null {
    return this.#logId;
  }

  /**
   * Whether this node has a log. Knowing a logId is not enough: it needs an entry or an epoch start
   * marker.
   */
  get hasLog(): boolean {
    return this.log.length > 0 || this.log.epochs.length > 0;
  }

  /**
   * Whether this node is complete: it has lost nothing that it may have acknowledged
   * (`recovery/completeness.ts`).
   */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** The length known to be committed. No later master can truncate these entries. */
  get committed(): number {
    return this.#committed;
  }

  /** The log's start once a pending trim is durable. */
  get trimmedStart(): number {
    return this.#trimTo;
  }

  /** The newest ballot seen. Older ballots are rejected. */
  get ballot(): Ballot {
    return this.#ballot;
  }

  /** The newest ballot that survives a crash; older than `ballot` while the disk is full. */
  get durableBallot(): Ballot {
    return this.#durableBallot;
  }

  /** How many entries would survive a crash. Without a disk, all entries count as durable. */
  get durableLength(): number {
    return Math.min(this.log.length, this.#journal.durableLength);
  }

  /** How many entries this incarnation has truncated. */
  get discarded(): number {
    return this.#discarded;
  }

  /** How many messages this incarnation has trimmed, and the memory they used. */
  get trimmed(): { readonly messages: number; readonly bytes: number } {
    return this.#trimmed;
  }

  /**
   * The newest epoch start marker. This log has everything that the master of that ballot had at
   * takeover.
   */
  get newestEpochStart(): EpochStart {
    return this.log.epochs.at(-1) ?? { ...NO_BALLOT, firstSeq: 1 };
  }

  /**
   * The durable length that counts towards write concerns: 0 until all entries before the current
   * epoch are durable.
   */
  get countedLength(): number {
    const { durableLength } = this;
    return durableLength >= this.newestEpochStart.firstSeq - 1 ? durableLength : 0;
  }

  /** Whether the disk has rejected a write, and still has no space. May probe the disk. */
  isDiskFull(): boolean {
    return this.#journal.isDiskFull?.() ?? false;
  }

  /** Whether appended entries are durable immediately, without waiting for an fsync. */
  get isDurableAtOnce(): boolean {
    return this.#journal.isDurableAtOnce;
  }

  /**
   * Starts an empty log with this logId. An existing log with another logId is set aside. The
   * promised ballot is preserved, so stale masters are still rejected. Returns false if the disk is
   * full.
   *
   * A complete node stays complete in two cases: it never had a log, and so has acknowledged
   * nothing; or the same log restarts at a later seq, and so everything it acknowledged has been
   * trimmed.
   *
   * @param base where the log begins, if the other nodes have trimmed it
   */
  begin(logId: string, base: LogBase = UNTRIMMED_BASE): boolean {
    // A truncation may have emptied a log in which this node had acknowledged entries.
    const neverHadLog = !this.hasLog && this.log.truncations === this.#truncationsAtBegin;
    const staysComplete = this.#isComplete && (neverHadLog || logId === this.#logId);
    if (!this.#journal.begin(logId, this.#ballot, base)) return false;
    if (logId !== this.#logId) this.#discarded += this.log.length + 1 - this.log.start;
    this.log.restart(base);
    this.#truncationsAtBegin = this.log.truncations;
    this.keys.restart(base.start);
    this.ages.truncate(0);
    this.#durableBallot = this.#ballot;
    this.#isComplete = staysComplete && this.#journal.markComplete();
    this.#committed = base.start - 1;
    this.#trimTo = base.start;
    this.#logId = logId;
    return true;
  }

  /**
   * Drops the entries before `start`, which must be committed, once the trim is durable. Does
   * nothing if the log ends before `start`; it must be restarted instead. Returns false if the disk
   * is full.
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

  /** Applies a pending trim to memory, as far as it has become durable. */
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

  /** When `sealTrimmed` is due; Infinity if the open segment has no trimmed entry. */
  get nextSealAt(): number {
    return this.#seals.nextAt;
  }

  /** Seals an open segment that has trimmed entries, if that is due, so that it can be deleted. */
  sealTrimmed(now: number): void {
    if (this.#seals.takeDue(now)) this.seal();
  }

  /** Starts a new segment, if the log is on disk. */
  seal(): void {
    if (this.#journal.seal?.(this.log, this.keys)) this.#evict();
  }

  /** Samples the log length. With retention by age, this must be called on every event. */
  recordAge(now: number): void {
    this.ages.record(this.log.length, now);
    // An empty log has no messages to age.
    if (now < this.#nextOpenTimeAt || this.log.length < this.log.start) return;
    this.#nextOpenTimeAt = now + OPEN_TIME_INTERVAL_MS;
    this.#journal.recordOpenTime(Math.floor(this.ages.openMs(now)));
  }

  /** Persists that this node is complete. Returns false if the disk is full. */
  becomeComplete(): boolean {
    if (!this.#isComplete) this.#isComplete = this.#journal.markComplete();
    return this.#isComplete;
  }

  /** Raises the committed length to `length`, capped at the length of the log. */
  commit(length: number): void {
    this.#committed = Math.max(this.#committed, Math.min(length, this.log.length));
  }

  /**
   * Writes an epoch start marker: this log has everything that the master of `ballot` had at
   * takeover, and later entries are that master's. Returns false if the disk is full.
   */
  beginEpoch(ballot: Ballot): boolean {
    if (ballotMatches(ballot, this.newestEpochStart)) return true;
    if (!this.#journal.beginEpoch(ballot)) return false;
    this.log.beginEpoch(ballot);
    return true;
  }

  /** Promises a ballot. Returns whether it is newer than all earlier ones. */
  promise({ epoch, writer }: Ballot): boolean {
    const ballot = { epoch, writer };
    const isNewer = compareBallots(ballot, this.#ballot) > 0;
    this.#ballot = newerBallot(this.#ballot, ballot);
    // While the disk is full, the promise exists only in memory and is lost on restart.
    if (this.#durableBallot !== this.#ballot && this.#journal.promise(this.#ballot)) {
      this.#durableBallot = this.#ballot;
    }
    return isNewer;
  }

  /**
   * Appends entries. The first is written under `ballot`, and `later` lists the epochs that start
   * after it, possibly including one directly after the last entry. Returns false, with nothing
   * appended, if there is no space.
   */
  append(
    messages: PackedMessages,
    ballot: Ballot,
    keys: EntryKeys,
    later: readonly EpochStart[] = NO_STARTS,
  ): boolean {
    if (this.#seals.exceedsSpan(messages)) this.seal();
    if (this.#journal.sealIfFull?.(this.log, this.keys)) this.#evict();
    // Allocate memory first: nothing may fail after the entries are in the journal.
    if (!this.keys.reserve(keys)) return false;
    const prepared = this.log.prepare(messages);
    if (!this.#journal.append(this.log, messages, ballot, keys, later)) return false;
    this.log.commit(prepared, ballot, later);
    for (const [seq, key] of keys) this.keys.record(key, seq);
    return true;
  }

  /** Frees the entries and keys in memory, after the journal has sealed them. */
  #evict(): void {
    this.log.evict();
    this.keys.restart(this.log.length + 1);
  }

  /**
   * Drops all entries after `length`. Returns false if the disk has no space for the saved copy.
   */
  truncate(length: number): boolean {
    const truncate = this.log.prepareTruncation(length);
    if (!this.#journal.truncate(length, this.log, this.keys)) return false;
    this.#discarded += this.log.length - length;
    truncate();
    this.keys.truncate(length);
    if (this.log.coldLength === length) this.#evict();
    this.ages.truncate(length);
    this.#committed = Math.min(this.#committed, length);
    return true;
  }

  /**
   * The length of the common prefix of this log and a log with the epoch list `starts`. If `starts`
   * is only a suffix of that list, the logs are known to be identical before it.
   *
   * @param start the first retained seq of the other log
   * @returns null if the logs cannot be compared: one ends before the other begins, or they diverge
   *   in a trimmed range
   */
  commonPrefixWith(starts: readonly EpochStart[], start = 1): number | null {
    const { epochs, length } = this.log;
    // Entries trimmed in the journal can no longer be truncated, even while they are still in
    // memory.
    const from = Math.max(this.#trimTo, start);
    if (length < from - 1) return null;
    const listed = starts[0]?.firstSeq ?? from;
    // The last trimmed entry is the first one that both lists cover.
    if (from > 1 && listed < from && !agreeOnEntry(epochs, starts, from - 1)) return null;
    return sharedLength(epochs, length, starts, Math.max(from, listed));
  }
}
