/**
 * Where a node stores its entries beside its memory: on a disk, or nowhere. Writing is synchronous, so an append
 * is one step that happens or does not. What was written survives a crash only later: up to `durableLength`.
 */

import type { Ballot } from '../ballot.ts';
import type { MemberStore } from '../member-list.ts';
import type { EpochStart } from './epochs.ts';
import type { EntryKeys, KeyIndex } from './idempotency.ts';
import type { Log, LogBase } from './log.ts';
import type { PackedMessages } from './messages.ts';

export interface Journal {
  /** Whether a write is as durable at once as it will ever be. */
  readonly isDurableAtOnce: boolean;
  /** Entries up to here survive a crash, if this journal survives at all. */
  readonly durableLength: number;
  /** The largest start of the log that survives a crash. */
  readonly durableStart: number;
  /** What is kept of the members beside the log; null if nothing is. */
  readonly members?: MemberStore | null;
  /** Begins an empty log of this name and with this base, under a promise that was made before. False if there is no room. */
  begin(logId: string, ballot: Ballot, base: LogBase): boolean;
  /** What is appended from now on is written under this ballot. Done for good when it returns true. */
  beginEpoch(ballot: Ballot): boolean;
  /**
   * Writes entries that `log` does not have yet behind its last one, the first of them under `ballot`; `later` are the
   * epochs that begin behind it, of which one may begin right behind the last entry: then all is done for good when
   * it returns true. False if there is no room: then nothing was written.
   */
  append(
    log: Log,
    messages: PackedMessages,
    ballot: Ballot,
    keys: EntryKeys,
    later: readonly EpochStart[],
  ): boolean;
  /**
   * Forgets the entries behind `length`, of which `log` and `keys` still know; sets them aside for
   * people. Done for good when it returns true; false if there is no room.
   */
  cut(length: number, log: Log, keys: KeyIndex): boolean;
  /**
   * Notes that the log begins at `start` from now on. What was before may go once that is durable. False if there is no
   * room: then nothing was written.
   */
  trim(start: number): boolean;
  /**
   * Notes for how long the log has been open up to now, in ms, so that its messages do not count as new after a restart.
   * Nothing is lost without it, so it may fail.
   */
  noteTime(openMs: number): void;
  /** Keeps the newest ballot this node has seen. Done for good, or false if there is no room. */
  promise(ballot: Ballot): boolean;
  /**
   * Keeps that this node is complete, once the entries and the mark that make it so are durable. Done for
   * good, or false if there is no room.
   */
  complete(): boolean;
}

/** Memory alone: what is held is as safe as it will ever be. */
export const MEMORY: Journal = {
  isDurableAtOnce: true,
  durableLength: Number.POSITIVE_INFINITY,
  durableStart: Number.POSITIVE_INFINITY,
  begin: () => true,
  beginEpoch: () => true,
  append: () => true,
  cut: () => true,
  trim: () => true,
  noteTime: () => {},
  promise: () => true,
  complete: () => true,
};
