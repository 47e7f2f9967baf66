/**
 * Applies frames (Raft: AppendEntries) to a replica: atomically, in order and exactly once.
 *
 * - Entries that are already in the log are dropped as duplicates.
 * - Entries that arrive early are buffered. They become visible in the same step as the frame that
 *   closes the gap.
 * - Entries of an older master that the current master does not have are truncated, exactly where
 *   the two epoch lists diverge.
 * - If the master has trimmed its log beyond the point of comparison, the local log is dropped and
 *   restarts at the master's start.
 */

import { type Ballot, ballotMatches, compareBallots } from '../ballot.ts';
import type { EntryKeys } from '../keys/idempotency.ts';
import { hasCaughtUp } from '../recovery/completeness.ts';
import type { LogEvent, Rejection } from '../rejection.ts';
import type { Frame, HeartbeatRequest, Prepare } from '../rpc.ts';
import { unlessDamaged } from './cold-log.ts';
import {
  countStarts,
  type EpochStart,
  type EpochsPart,
  findEpochStart,
  startsWithin,
  WHOLE_LIST,
} from './epochs.ts';
import { bufferedBytes, HoldBack } from './hold-back.ts';
import type { LogBase } from './log.ts';
import {
  expandTimes,
  joinMessages,
  messageWithComma,
  type PackedMessages,
  sameBytes,
  sliceMessages,
} from './messages.ts';
import type { Replica } from './replica.ts';

const DISK_FULL: Rejection = { kind: 'rejected', problem: 'disk-full' };

/** The parts of an epoch list received so far. The master omitted the first `offset` items. */
interface PartialEpochList {
  readonly offset: number;
  /** The start of the master's log when it captured the list. */
  readonly start: number;
  readonly starts: EpochStart[];
}

export class Applier {
  readonly #replica: Replica;
  readonly #bootId: string;
  readonly #logEvent: (event: LogEvent) => void;
  readonly #holdBack = new HoldBack();
  #duplicates = 0;
  /**
   * The current master's epochs, from the one in which the local log continues; null until the two
   * epoch lists have been compared.
   */
  #masterEpochs: readonly EpochStart[] | null = null;
  /** The master's epoch list so far, while it arrives in several frames. */
  #partialList: PartialEpochList | null = null;
  /**
   * The length at which this incarnation becomes complete; null until the current master sends it.
   */
  #completeFrom: number | null = null;
  /** The committed length reported by the current master. */
  #masterCommitted = 0;
  /** The log start reported by the current master. */
  #masterStart = 1;
  /**
   * The length that counts as caught up: the current master's committed length at first contact.
   * Null before its first frame.
   */
  #catchUpLength: number | null = null;
  #hasCaughtUp = false;
  /**
   * Whether this node was last a master or candidate itself, and has not followed another master
   * since.
   */
  #hasLed = false;

  /** @param bootId this incarnation; frames addressed to another one are rejected */
  constructor(replica: Replica, bootId: string, logEvent: (event: LogEvent) => void) {
    this.#replica = replica;
    this.#bootId = bootId;
    this.#logEvent = logEvent;
  }

  /** The seqs in the hold-back buffer, unordered. */
  bufferedSeqs(): Iterable<number> {
    return this.#holdBack.seqs();
  }

  get bufferedCount(): number {
    return this.#holdBack.size;
  }

  /**
   * Whether this incarnation has had everything that a master had committed at first contact. It
   * stays true across later appends and master changes, and is reset only if the log is lost.
   */
  get hasCaughtUp(): boolean {
    return this.#hasCaughtUp;
  }

  /** The length required for `hasCaughtUp`, as far as it is known. */
  get catchUpLength(): number {
    return this.#catchUpLength ?? this.#masterCommitted;
  }

  /** A lower bound on the length of the current master's log; null before its first frame. */
  get masterLength(): number | null {
    if (this.#hasLed || this.#catchUpLength === null) return null;
    const takenOver = (this.#masterEpochs?.at(-1)?.firstSeq ?? 1) - 1;
    return Math.max(this.#catchUpLength, this.#masterCommitted, takenOver);
  }

  /** How many received entries were already in the log. */
  get duplicates(): number {
    return this.#duplicates;
  }

  /** Whether the local log has been compared with the log of the master that has this ballot. */
  isLogMatchedBy(ballot: Ballot): boolean {
    return this.#masterEpochs !== null && compareBallots(ballot, this.#replica.ballot) === 0;
  }

  /**
   * Handles the prepare in a heartbeat, after which this node rejects older ballots. A request
   * addressed to another incarnation is ignored, because its sender may be dead by now.
   */
  applyHeartbeat(request: HeartbeatRequest): void {
    const { prepare, bootId, completeFrom, committed, isBootstrap, start } = request;
    if (prepare === null || (bootId !== null && bootId !== this.#bootId)) return;
    if (!this.#acceptPrepare(prepare)) return;
    if (isBootstrap && bootId !== null) this.#completeAtBootstrap(prepare);
    this.#recordMasterState(bootId, completeFrom, committed, start);
  }

  /**
   * A node that promises a bootstrap prepare is complete: all members have reported that they have
   * no log, so nothing was ever acknowledged. The promise must be durable first.
   */
  #completeAtBootstrap(prepare: Prepare): void {
    const { hasLog, isComplete, durableBallot } = this.#replica;
    if (hasLog || isComplete || compareBallots(durableBallot, prepare) !== 0) return;
    if (!this.#replica.becomeComplete()) return;
    const fields = { epoch: prepare.epoch, completeFrom: 0 };
    this.#logEvent({ level: 'info', event: 'became-complete', fields });
  }

  /** Records what the current master reports about this node and about its own log. */
  #recordMasterState(
    bootId: string | null,
    completeFrom: number | null,
    committed: number,
    start = 1,
  ): void {
    // A hand-written request has no bootId, and cannot make a node complete.
    if (bootId !== null) this.#completeFrom = completeFrom ?? this.#completeFrom;
    this.#masterCommitted = Math.max(this.#masterCommitted, committed);
    // A candidate fetches from a node that may have trimmed messages that a newer consumer needs.
    const allowed = this.#hasLed ? Math.min(start, this.#replica.table.neededFrom) : start;
    this.#masterStart = Math.max(this.#masterStart, allowed);
    this.refresh();
  }

  /**
   * Updates the committed length, the log start, completeness and `hasCaughtUp`. Call it after a
   * frame, a heartbeat or an fsync.
   */
  refresh(): void {
    this.#hasCaughtUp ||= this.#hasReached(this.#catchUpLength);
    // The master's figures apply to the local log only after the two logs have been compared.
    if (this.#masterEpochs === null) return;
    this.#replica.commit(this.#masterCommitted);
    // If the disk is full the trim fails, and the next frame or heartbeat retries it.
    this.#replica.trim(this.#masterStart);
    if (this.#replica.isComplete) return;
    const completeFrom = this.#completeFrom;
    if (!this.#hasReached(completeFrom) || !this.#replica.becomeComplete()) return;
    const fields = { epoch: this.#replica.ballot.epoch, completeFrom };
    this.#logEvent({ level: 'info', event: 'became-complete', fields });
  }

  #hasReached(completeFrom: number | null): boolean {
    const { ballot: promised, newestEpochStart: newestMarker, durableLength } = this.#replica;
    return hasCaughtUp({ promised, newestMarker, durableLength, completeFrom });
  }

  /**
   * Promises the prepare, and joins its log if this node has none. Returns whether the prepare was
   * accepted.
   */
  #acceptPrepare(prepare: Prepare): boolean {
    const { logId, ballot, hasLog } = this.#replica;
    if (compareBallots(prepare, ballot) < 0) {
      // Retry persisting a promise made while the disk was full. Only durable promises are
      // reported, so the older master would otherwise never learn of it.
      this.#replica.promise(ballot);
      return false;
    }
    // A node that has applied no frame has no log, so it follows the newer of two masters that each
    // create one.
    if (logId !== prepare.logId && (hasLog || !this.#join(prepare.logId))) return false;
    this.#promise(prepare);
    return true;
  }

  /**
   * The epoch list that this frame completes; null if the frame has no epochs or more parts follow.
   * The list begins at the first entry of the log, or at an entry up to which both logs are
   * identical.
   */
  assembleEpochs(frame: Frame): readonly EpochStart[] | null {
    const { epochs, part } = frame;
    if (epochs === null || part?.hasMore) return null;
    const partial = this.#precedingParts(frame);
    return partial === null ? epochs : partial.starts.concat(epochs);
  }

  /** Applies the whole frame, or rejects it and changes nothing. */
  applyFrame(frame: Frame): Rejection | null {
    const epochs = this.assembleEpochs(frame);
    const invalid = this.#validate(frame, epochs);
    if (invalid !== null) return invalid;
    if (this.#replica.logId !== frame.logId && !this.#join(frame.logId)) return DISK_FULL;
    this.#promise(frame);
    // Before the rest of the frame can make this node complete.
    if (frame.consumers && !this.#replica.table.apply(frame.consumers, frame)) return DISK_FULL;
    if (frame.part?.hasMore) {
      this.#bufferPart(frame);
      return null;
    }
    if (epochs !== null) {
      this.#partialList = null;
      const shared = this.#replica.commonPrefixWith(epochs, frame.start);
      const isDone =
        shared === null ? this.#restart(frame, epochs) : this.#truncateTo(shared, frame);
      if (!isDone) return DISK_FULL;
      const { length } = this.#replica.log;
      this.#masterEpochs = epochs.slice(Math.max(0, countStarts(epochs, length + 1) - 1));
    }
    const rejection = this.#appendInOrder(frame);
    if (rejection !== null) return rejection;
    if (!this.#beginEpoch()) {
      // Without the epoch start marker, the log does not count as compared.
      this.#masterEpochs = null;
      return DISK_FULL;
    }
    const { bootId = null, completeFrom = null, committed = 0, start } = frame;
    // Include `completeFrom`, so that a node that has caught up is also complete.
    this.#catchUpLength ??= Math.max(committed, completeFrom ?? 0);
    this.#recordMasterState(bootId, completeFrom, committed, start);
    return null;
  }

  /** Total order: a frame that would leave a gap in the log is held back until the gap closes. */
  #appendInOrder(frame: Frame): Rejection | null {
    const nextSeq = this.#replica.log.length + 1;
    if (frame.from > nextSeq) {
      this.#holdBackFrame(frame);
      return null;
    }
    return this.#deduplicateAndAppend(frame, nextSeq);
  }

  /** De-duplication: the messages before `nextSeq` are already in the log, and are skipped. */
  #deduplicateAndAppend(frame: Frame, nextSeq: number): Rejection | null {
    const count = frame.messages.ends.length;
    const duplicates = Math.min(nextSeq - frame.from, count);
    this.#duplicates += duplicates;
    return duplicates < count ? this.#appendFrame(frame, duplicates) : null;
  }

  /**
   * Writes the epoch start marker once the log has everything that the master had at takeover, even
   * if the master has appended nothing yet. This is the equivalent of a Raft leader's no-op entry.
   */
  #beginEpoch(): boolean {
    const start =
      this.#masterEpochs && findEpochStart(this.#masterEpochs, this.#replica.log.length + 1);
    return !start || this.#replica.beginEpoch(start);
  }

  /** The buffered parts of the epoch list that this frame continues; null if there are none. */
  #precedingParts(frame: Frame): PartialEpochList | null {
    const partial = this.#partialList;
    if (partial === null || !ballotMatches(frame, this.#replica.ballot)) return null;
    // A delayed part from an older stream may predate a trim of the list.
    const { offset, start = 1 } = frame.part ?? WHOLE_LIST;
    return offset === partial.offset + partial.starts.length && start === partial.start
      ? partial
      : null;
  }

  /** Buffers a part of an epoch list until the remaining parts arrive. */
  #bufferPart(frame: Frame): void {
    const { epochs, part } = frame as Frame & { epochs: readonly EpochStart[]; part: EpochsPart };
    const before = this.#precedingParts(frame);
    const { offset, start = 1 } = part;
    if (before === null) this.#partialList = { offset, start, starts: [...epochs] };
    else for (const start of epochs) before.starts.push(start);
  }

  /**
   * Whether this node knows everything that precedes a part of an epoch list. Either the part
   * continues the buffered parts, or it begins at an entry that the local log has under the same
   * ballot, which implies identical prefixes.
   */
  #canContinueList(frame: Frame): boolean {
    const { epochs, part } = frame;
    const first = epochs?.[0];
    if (first === undefined || part === undefined || part.offset === 0) return true;
    const last = this.#precedingParts(frame)?.starts.at(-1);
    if (last !== undefined) {
      return compareBallots(first, last) > 0 && first.firstSeq >= last.firstSeq;
    }
    const { log, logId } = this.#replica;
    if (logId === null || log.length < first.firstSeq - 1) return false;
    const local = findEpochStart(log.epochs, first.firstSeq);
    return local !== undefined && compareBallots(local, first) === 0;
  }

  #validate(frame: Frame, epochs: readonly EpochStart[] | null): Rejection | null {
    const { logId, ballot, log } = this.#replica;
    if (frame.bootId !== undefined && frame.bootId !== this.#bootId) {
      return { kind: 'rejected', problem: 'boot-mismatch', bootId: this.#bootId };
    }
    // A node without a log joins the log of a master that addresses its incarnation. A hand-written
    // frame has no bootId, and must not replace one log with another.
    const isBound = this.#replica.hasLog || frame.bootId === undefined;
    if (logId !== null && frame.logId !== logId && isBound) {
      return { kind: 'rejected', problem: 'log-mismatch', logId };
    }
    const isCurrentBallot = ballotMatches(frame, ballot);
    if (!isCurrentBallot && compareBallots(frame, ballot) < 0) {
      return { kind: 'rejected', problem: 'stale-epoch', epoch: ballot.epoch };
    }
    // The master's log may differ from the local one anywhere until the epoch lists have been
    // compared.
    const isCompared = frame.epochs !== null || (this.#masterEpochs !== null && isCurrentBallot);
    if ((frame.writer !== '' && !isCompared) || !this.#canContinueList(frame)) {
      return { kind: 'rejected', problem: 'epochs-missing' };
    }
    const { start = 1 } = frame;
    const shared = epochs === null ? log.length : this.#replica.commonPrefixWith(epochs, start);
    // If the logs cannot be compared, the local log restarts, and later comparisons need the whole
    // list.
    const { offset } = this.#precedingParts(frame) ?? frame.part ?? WHOLE_LIST;
    if (shared === null && offset > 0) return { kind: 'rejected', problem: 'epochs-missing' };
    const length = shared ?? start - 1;
    // Messages buffered under another ballot, or beyond a truncation, will be dropped.
    const isTruncated = shared === null || shared < log.length;
    const buffered = !isCurrentBallot || isTruncated ? new HoldBack() : this.#holdBack;
    // For damaged entries, the equal epochs must suffice.
    const differsAt = unlessDamaged(
      () => (shared === null ? null : log.findDifference(frame.from, frame.messages, length)),
      () => null,
    );
    const seq = differsAt ?? differsFromBuffered(frame, buffered);
    if (seq !== null) return { kind: 'rejected', problem: 'diverged', seq, length: log.length };
    if (frame.from <= length + 1 || fits(frame, buffered, length)) return null;
    return { kind: 'rejected', problem: 'gap', length: log.length };
  }

  #join(logId: string): boolean {
    if (!this.#begin(logId)) return false;
    this.#forgetMaster();
    this.#logEvent({ level: 'info', event: 'joined-log', fields: { logId } });
    return true;
  }

  /** Restarts the log. Returns false if the disk is full. */
  #begin(logId: string, base?: LogBase): boolean {
    if (!this.#replica.begin(logId, base)) return false;
    this.#hasCaughtUp = false;
    this.#catchUpLength = null;
    return true;
  }

  #promise({ epoch, writer }: Ballot): void {
    if (!this.#replica.promise({ epoch, writer })) return;
    this.#forgetMaster();
    const fields = { epoch, writer: writer || null };
    this.#logEvent({ level: 'info', event: 'epoch-seen', fields });
  }

  /**
   * Promises this node's own ballot. Frames from other masters are rejected unless their ballot is
   * newer.
   */
  lead(ballot: Ballot): void {
    this.#replica.promise(ballot);
    this.#forgetMaster();
    // A master has the whole log once it takes over.
    this.#catchUpLength = 0;
    this.#hasLed = true;
  }

  /**
   * Drops the buffered messages and the state received from the previous master, which the new
   * master may not share.
   */
  #forgetMaster(): void {
    this.#holdBack.clear();
    this.#masterEpochs = null;
    this.#partialList = null;
    this.#completeFrom = null;
    this.#masterCommitted = 0;
    this.#masterStart = 1;
    this.#catchUpLength = null;
    this.#hasLed = false;
  }

  /** Truncates the entries that the current master does not have, and logs a warning. */
  #truncateTo(shared: number, { epoch, writer }: Frame): boolean {
    const { length } = this.#replica.log;
    if (shared >= length) return true;
    const newest = this.#replica.newestEpochStart;
    if (!this.#replica.truncate(shared)) return false;
    this.#holdBack.clear();
    const by = { epoch, writer: writer || null };
    const fields = { from: shared + 1, to: length, writtenUnder: newest.epoch, ...by };
    this.#logEvent({ level: 'warn', event: 'log-cut', fields });
    return true;
  }

  /**
   * Drops a log that can no longer be compared with the master's, and restarts it at the master's
   * start. This does not count as a truncation: the master's trimmed entries were committed, and
   * whether the local ones matched them is unknown.
   */
  #restart(frame: Frame, epochs: readonly EpochStart[]): boolean {
    const { start = 1, trimmedTime = 0, logId, epoch, writer } = frame;
    const { length, start: from } = this.#replica.log;
    const base = { start, epochs: epochs.slice(0, countStarts(epochs, start - 1)), trimmedTime };
    if (!this.#begin(logId, base)) return false;
    this.#holdBack.clear();
    const fields = { from, to: length, start, epoch, writer: writer || null };
    const level = length < from ? 'info' : 'warn';
    this.#logEvent({ level, event: 'log-restarted', fields });
    return true;
  }

  #holdBackFrame(frame: Frame): void {
    const keys = new Map(frame.keys);
    const { messages, from } = frame;
    this.#holdBack.put(
      expandTimes(messages).map((time, i) => [
        from + i,
        {
          text: messageWithComma(messages, i),
          key: keys.get(from + i),
          time,
          tags: messages.tags?.[i],
        },
      ]),
    );
  }

  /**
   * Appends the frame's messages after the first `skipped`, together with the buffered messages that
   * follow them, and begins an epoch that starts directly after. Atomic: if the disk is full,
   * nothing changes.
   */
  #appendFrame(frame: Frame, skipped: number): Rejection | null {
    const first = frame.from + skipped;
    const buffered = this.#bufferedFrom(frame.from + frame.messages.ends.length);
    const local = sliceMessages(frame.messages, skipped);
    const messages =
      buffered.length === 0
        ? local
        : joinMessages([local, ...buffered.map(({ packed }) => packed)]);
    const keys = keysFrom(frame.keys, first, buffered);
    const last = first + messages.ends.length - 1;
    const starts = this.#masterEpochs ?? [
      { epoch: frame.epoch, writer: frame.writer, firstSeq: 1 },
    ];
    const [start, ...later] = startsWithin(starts, first, last + 1);
    if (!this.#replica.append(messages, start as EpochStart, keys, later)) return DISK_FULL;
    if (this.#holdBack.size > 0)
      for (let seq = first; seq <= last; seq += 1) this.#holdBack.take(seq);
    return null;
  }

  /** The consecutive buffered messages that start at `from`. */
  #bufferedFrom(from: number): BufferedEntry[] {
    const run: BufferedEntry[] = [];
    let message = this.#holdBack.get(from);
    for (let seq = from; message !== undefined; message = this.#holdBack.get(seq)) {
      const { text, key, time, tags = '' } = message;
      const times = [[0, time]] as const;
      run.push({ seq, key, packed: { bytes: text, ends: [text.length], times, tags: [tags] } });
      seq += 1;
    }
    return run;
  }
}

interface BufferedEntry {
  readonly seq: number;
  readonly key: string | undefined;
  readonly packed: PackedMessages;
}

/** The frame's keys from seq `first` on, followed by the keys of the buffered messages. */
function keysFrom(keys: EntryKeys, first: number, buffered: readonly BufferedEntry[]): EntryKeys {
  const local = keys.filter(([seq]) => seq >= first);
  const more = buffered.flatMap(({ seq, key }) => (key === undefined ? [] : [[seq, key] as const]));
  return more.length === 0 ? local : [...local, ...more];
}

/** The first seq at which the frame and a buffered message differ; null if there is none. */
function differsFromBuffered(frame: Frame, buffered: HoldBack): number | null {
  if (buffered.size === 0) return null;
  for (let i = 0; i < frame.messages.ends.length; i += 1) {
    const text = buffered.get(frame.from + i)?.text;
    if (text !== undefined && !sameBytes(text, messageWithComma(frame.messages, i)))
      return frame.from + i;
  }
  return null;
}

/** Whether the hold-back buffer has room for the frame's messages that it does not have yet. */
function fits(frame: Frame, buffered: HoldBack, length: number): boolean {
  const count = frame.messages.ends.length;
  let bytes = 0;
  for (let i = 0; i < count; i += 1) {
    if (buffered.get(frame.from + i) === undefined)
      bytes += bufferedBytes({
        text: messageWithComma(frame.messages, i),
        tags: frame.messages.tags?.[i],
      });
  }
  return buffered.hasRoom(frame.from + count - 1, bytes, length);
}
